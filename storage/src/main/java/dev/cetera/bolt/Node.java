package dev.cetera.bolt;

import dev.cetera.disk.CorruptionException;
import java.util.Arrays;

/// The in-memory form of a page that a [WriteTx] modifies. It grows without limit until [Spill] splits it into pages.
/// Confined to the transaction.
abstract sealed class Node implements Elements permits LeafNode, BranchNode {
    /// The ID of the page that this node was read from, or 0 for a new or inline node. `pageCount` is that page's
    /// length in pages.
    final long pageId;

    final int pageCount;

    byte[][] keys;
    int count;

    /// Whether elements were removed, so that the node may need rebalancing.
    boolean unbalanced;

    Node(long pageId, int pageCount, int capacity) {
        this.pageId = pageId;
        this.pageCount = pageCount;
        this.keys = new byte[capacity][];
    }

    /// Returns `source` as a node, copying it if it is a page.
    static Node load(Elements source, PageOrigin origin) throws CorruptionException {
        return switch (source) {
            case Node node -> node;
            case Page page -> {
                long pageId = origin == PageOrigin.FILE ? page.pageId() : 0;
                yield page.isLeaf() ? new LeafNode(page, pageId) : new BranchNode(page, pageId);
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
    abstract void append(Node sibling, Pages pages) throws CorruptionException;

    abstract void remove(int i);

    final long bytes() {
        long bytes = Page.HEADER_BYTES;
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
    public final boolean coversKey(byte[] key) {
        return count > 0
                && Arrays.compareUnsigned(keys[0], key) <= 0
                && Arrays.compareUnsigned(keys[count - 1], key) >= 0;
    }

    final int grownCapacity(int minCapacity) {
        return Math.max(minCapacity, keys.length + (keys.length >> 1) + 8);
    }
}
