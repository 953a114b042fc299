package dev.cetera.bolt;

import dev.cetera.disk.CorruptionException;
import org.jspecify.annotations.Nullable;

/// The sorted elements of a page or node: keys and values in a leaf, or keys and children in a branch. A branch key is
/// at most the first key of its subtree.
sealed interface Elements permits Page, Node {
    /// The depth limit. A valid tree of this depth would need more pages than a file can hold, even with a fanout
    /// of two.
    int MAX_DEPTH = 48;

    boolean isLeaf();

    int count();

    /// Returns the i-th key. A page returns a copy, and a node returns its own array.
    byte[] key(int i) throws CorruptionException;

    /// Returns the i-th value of a leaf. A node returns the array that was put, and any other value is a copy.
    byte[] value(int i) throws CorruptionException;

    /// Returns whether the i-th value is a bucket header.
    boolean isBucket(int i) throws CorruptionException;

    /// Returns the i-th child of a branch.
    Elements child(int i, Pages pages) throws CorruptionException;

    /// Returns the key's index, or `-(insertion point) - 1` if it is absent, like [java.util.Arrays#binarySearch].
    int find(byte[] key) throws CorruptionException;

    /// Returns whether the key is between the first and the last key, inclusive.
    boolean coversKey(byte[] key) throws CorruptionException;

    /// Returns the index of the child whose subtree covers the key.
    default int childIndexFor(byte[] key) throws CorruptionException {
        int index = find(key);
        return index >= 0 ? index : Math.max(0, -index - 2);
    }

    /// Returns the key's value in the tree at `root`, or null if the key is absent or is a bucket.
    static byte @Nullable [] get(Elements root, Pages pages, byte[] key) throws CorruptionException {
        var node = findLeaf(root, pages, key);
        int i = node.find(key);
        return i < 0 || node.isBucket(i) ? null : node.value(i);
    }

    /// Returns the leaf that holds the key or its insertion point.
    static Elements findLeaf(Elements root, Pages pages, byte[] key) throws CorruptionException {
        var node = root;
        for (int depth = 0; !node.isLeaf(); depth++) {
            pages.checkDepth(depth);
            node = node.child(node.childIndexFor(key), pages);
        }
        return node;
    }
}
