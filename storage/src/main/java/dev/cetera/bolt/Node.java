package dev.cetera.bolt;

import dev.cetera.disk.CorruptionException;
import java.util.Arrays;

/// The in-memory form of a page that a [WriteTx] modifies. It grows without limit until [Spill] splits it into pages.
/// Confined to the transaction.
abstract sealed class Node implements Elements permits LeafNode, BranchNode {
    /// The ID of the page that this node was read from, or 0 for a new or inline node. `run` is that page's length
    /// in pages.
    final long number;

    final int run;

    byte[][] keys;
    int count;

    /// Whether elements were removed, so that the node may need rebalancing.
    boolean unbalanced;

    Node(long number, int run, int capacity) {
        this.number = number;
        this.run = run;
        this.keys = new byte[capacity][];
    }

    /// Returns `from` as a node, copying it if it is a page.
    static Node load(Elements from, PageOrigin origin) throws CorruptionException {
        return switch (from) {
            case Node node -> node;
            case Page page -> {
                long number = origin == PageOrigin.FILE ? page.number() : 0;
                yield page.isLeaf() ? new LeafNode(page, number) : new BranchNode(page, number);
            }
        };
    }

    /// Whether a page is inline or has its own place in the file, which must be freed when the page is replaced.
    enum PageOrigin {
        FILE,
        INLINE
    }

    @Override
    public abstract byte[] value(int i);

    @Override
    public abstract boolean isBucket(int i);

    /// Returns the serialized size of the i-th element.
    abstract long elementBytes(int i);

    /// Returns the element count at or below which the node is underfilled.
    abstract int minKeys();

    /// Appends all elements of the next sibling.
    abstract void append(Node next, Pages pages) throws CorruptionException;

    abstract void remove(int i);

    final long bytes() {
        long bytes = Page.HEADER;
        for (int i = 0; i < count; i++) {
            bytes += elementBytes(i);
        }
        return bytes;
    }

    @Override
    public final int count() {
        return count;
    }

    @Override
    public final byte[] key(int i) {
        return keys[i];
    }

    @Override
    public final int find(byte[] key) {
        // Fast path: most keys are inserted in ascending order.
        if (count == 0 || Arrays.compareUnsigned(keys[count - 1], key) < 0) {
            return -count - 1;
        }
        return Arrays.binarySearch(keys, 0, count, key, Arrays::compareUnsigned);
    }

    @Override
    public final boolean spans(byte[] key) {
        return count > 0
                && Arrays.compareUnsigned(keys[0], key) <= 0
                && Arrays.compareUnsigned(keys[count - 1], key) >= 0;
    }

    final int grownCapacity(int needed) {
        return Math.max(needed, keys.length + (keys.length >> 1) + 8);
    }
}
