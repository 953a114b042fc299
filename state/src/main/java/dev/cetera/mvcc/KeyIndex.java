package dev.cetera.mvcc;

import java.util.Arrays;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/// The key index: a copy-on-write B-tree that maps every key to its history. Confined to the applier; the [Root]s that
/// it returns are immutable and can be read from any thread.
///
/// Each node records the epoch in which it was created. Nodes of the current epoch are unpublished and are modified in
/// place; all others are copied first. [#root] starts a new epoch, so the tree that it returns never changes.
final class KeyIndex {
    private final int fanout;

    /// A node with fewer entries than this is merged with a sibling if both fit in one node.
    private final int mergeThreshold;

    private long epoch;
    private long bytes;
    private Node top = new Leaf(0, SortedKeys.NONE, new KeyVersion[0], 0);

    /// The right half of the node that the last step of [#compute] split. The next field is its separator key.
    private @Nullable Node splitRight;

    private byte[] splitSeparator = {};

    /// @param fanout see [StoreLimits]
    KeyIndex(int fanout) {
        this.fanout = fanout;
        this.mergeThreshold = fanout / 3;
    }

    /// Returns an immutable snapshot of the index.
    Root root() {
        epoch++;
        return new Root(top);
    }

    @Nullable
    KeyVersion get(byte[] key) {
        return find(top, key);
    }

    /// Returns the estimated heap usage; see [IndexSize].
    long bytes() {
        return bytes;
    }

    /// Returns the current contents without taking a snapshot. Valid until the next change.
    Root peek() {
        return new Root(top);
    }

    void put(byte[] key, KeyVersion version) {
        compute(key, _ -> version);
    }

    /// Replaces the history of a key with the result of `change`, which receives the old history or null. Returning
    /// null or the old history changes nothing.
    void compute(byte[] key, UnaryOperator<@Nullable KeyVersion> change) {
        top = compute(top, key, change, true);
        if (splitRight != null) {
            var children = new Node[] {top, splitRight};
            top = new Branch(epoch, SortedKeys.of(splitSeparator), children, top.live + splitRight.live);
            splitRight = null;
        }
    }

    /// Removes a key and its history.
    void remove(byte[] key) {
        top = remove(top, key);
        while (top instanceof Branch branch && branch.children.length <= 1) {
            top = branch.children.length == 1
                    ? branch.children[0]
                    : new Leaf(epoch, SortedKeys.NONE, new KeyVersion[0], 0);
        }
    }

    private Node compute(Node node, byte[] key, UnaryOperator<@Nullable KeyVersion> change, boolean last) {
        return switch (node) {
            case Leaf leaf -> computeIn(leaf, key, change, last);
            case Branch branch -> {
                var i = branch.childFor(key);
                var before = branch.children[i];
                var liveBefore = before.live;
                var after = compute(before, key, change, last && i == branch.children.length - 1);
                if (after == before && after.live == liveBefore && splitRight == null) {
                    yield branch;
                }
                var owned = mutable(branch);
                owned.children[i] = after;
                owned.live += after.live - liveBefore;
                if (splitRight != null) {
                    insertChild(owned, i + 1, splitRight, splitSeparator, last);
                }
                yield owned;
            }
        };
    }

    private Leaf computeIn(Leaf leaf, byte[] key, UnaryOperator<@Nullable KeyVersion> change, boolean last) {
        var i = leaf.keys.search(key);
        var before = i < 0 ? null : leaf.versions[i];
        var after = change.apply(before);
        if (after == null || after == before) {
            return leaf;
        }
        var owned = mutable(leaf);
        owned.live += liveCount(after) - liveCount(before);
        bytes += IndexSize.of(key, after) - IndexSize.of(key, before);
        if (i >= 0) {
            owned.versions[i] = after;
            return owned;
        }
        var at = ~i;
        owned.keys = owned.keys.with(at, key);
        owned.versions = inserted(owned.versions, at, after);
        if (owned.size() > fanout) {
            // Sequential inserts would leave every leaf half empty, so a split at the right edge keeps the old leaf
            // full.
            var half = last && at == fanout ? fanout : owned.size() / 2;
            var right = new Leaf(epoch, owned.keys.between(half, owned.size()), suffix(owned.versions, half), 0);
            for (var version : right.versions) {
                right.live += liveCount(version);
            }
            owned.keys = owned.keys.between(0, half);
            owned.versions = Arrays.copyOf(owned.versions, half);
            owned.live -= right.live;
            splitRight = right;
            splitSeparator = right.keys.get(0);
            bytes += IndexSize.ofSeparator(splitSeparator);
        }
        return owned;
    }

    private void insertChild(Branch owned, int at, Node child, byte[] from, boolean last) {
        splitRight = null;
        owned.children = inserted(owned.children, at, child);
        owned.from = owned.from.with(at - 1, from);
        owned.live += child.live;
        if (owned.children.length > fanout) {
            var half = last && at == fanout ? fanout : owned.children.length / 2;
            var right = new Branch(epoch, owned.from.between(half, owned.from.size()), suffix(owned.children, half), 0);
            for (var moved : right.children) {
                right.live += moved.live;
            }
            splitSeparator = owned.from.get(half - 1);
            owned.from = owned.from.between(0, half - 1);
            owned.children = Arrays.copyOf(owned.children, half);
            owned.live -= right.live;
            splitRight = right;
        }
    }

    private Node remove(Node node, byte[] key) {
        return switch (node) {
            case Leaf leaf -> removeFrom(leaf, key);
            case Branch branch -> removeBelow(branch, key);
        };
    }

    private Leaf removeFrom(Leaf leaf, byte[] key) {
        var i = leaf.keys.search(key);
        if (i < 0) {
            return leaf;
        }
        var owned = mutable(leaf);
        owned.live -= liveCount(owned.versions[i]);
        bytes -= IndexSize.of(key, owned.versions[i]);
        owned.keys = owned.keys.without(i);
        owned.versions = without(owned.versions, i);
        return owned;
    }

    private Branch removeBelow(Branch branch, byte[] key) {
        var i = branch.childFor(key);
        var liveBefore = branch.children[i].live;
        var owned = mutable(branch);
        var child = remove(branch.children[i], key);
        owned.children[i] = child;
        owned.live += child.live - liveBefore;
        if (child.size() == 0) {
            owned.children = without(owned.children, i);
            if (owned.from.size() > 0) {
                var separator = Math.max(0, i - 1);
                bytes -= IndexSize.ofSeparator(owned.from.get(separator));
                owned.from = owned.from.without(separator);
            }
        } else if (child.size() < mergeThreshold && owned.children.length > 1) {
            mergeWithSibling(owned, i == 0 ? 0 : i - 1);
        }
        return owned;
    }

    private void mergeWithSibling(Branch owned, int left) {
        var a = owned.children[left];
        var b = owned.children[left + 1];
        if (a.size() + b.size() > fanout) {
            return;
        }
        owned.children = without(owned.children, left + 1);
        if (a instanceof Leaf one && b instanceof Leaf two) {
            bytes -= IndexSize.ofSeparator(owned.from.get(left));
            owned.children[left] =
                    new Leaf(epoch, one.keys.and(two.keys), concat(one.versions, two.versions), a.live + b.live);
        } else if (a instanceof Branch one && b instanceof Branch two) {
            var from = one.from.with(one.from.size(), owned.from.get(left)).and(two.from);
            owned.children[left] = new Branch(epoch, from, concat(one.children, two.children), a.live + b.live);
        }
        owned.from = owned.from.without(left);
    }

    private Leaf mutable(Leaf leaf) {
        return leaf.epoch == epoch ? leaf : new Leaf(epoch, leaf.keys, leaf.versions.clone(), leaf.live);
    }

    private Branch mutable(Branch branch) {
        return branch.epoch == epoch ? branch : new Branch(epoch, branch.from, branch.children.clone(), branch.live);
    }

    private static @Nullable KeyVersion find(Node top, byte[] key) {
        var node = top;
        while (node instanceof Branch branch) {
            node = branch.children[branch.childFor(key)];
        }
        var leaf = (Leaf) node;
        var i = leaf.keys.search(key);
        return i < 0 ? null : leaf.versions[i];
    }

    private static int liveCount(@Nullable KeyVersion version) {
        return version == null || version.isTombstone() ? 0 : 1;
    }

    private static <T> T[] inserted(T[] old, int at, T item) {
        var grown = Arrays.copyOf(old, old.length + 1);
        System.arraycopy(old, at, grown, at + 1, old.length - at);
        grown[at] = item;
        return grown;
    }

    private static <T> T[] without(T[] old, int at) {
        var shrunk = Arrays.copyOf(old, old.length - 1);
        System.arraycopy(old, at + 1, shrunk, at, shrunk.length - at);
        return shrunk;
    }

    private static <T> T[] suffix(T[] old, int first) {
        return Arrays.copyOfRange(old, first, old.length);
    }

    private static <T> T[] concat(T[] one, T[] two) {
        var both = Arrays.copyOf(one, one.length + two.length);
        System.arraycopy(two, 0, both, one.length, two.length);
        return both;
    }

    /// Visits keys in order. Returning false ends the walk.
    @FunctionalInterface
    interface Visitor {
        boolean visit(byte[] key, KeyVersion newest);
    }

    /// A point-in-time snapshot of the index. Immutable.
    static final class Root {
        private final Node top;

        private Root(Node top) {
            this.top = top;
        }

        @Nullable
        KeyVersion get(byte[] key) {
            return find(top, key);
        }

        /// Walks the keys in `[first, end)`. A null `end` means no upper bound.
        void walk(byte[] first, byte @Nullable [] end, Visitor visitor) {
            walk(top, first, end, 0, visitor);
        }

        /// Like `walk`, but skips nodes without live keys, so the first live key is found quickly however many
        /// deleted keys precede it. Some deleted keys are still visited.
        void walkLive(byte[] first, byte @Nullable [] end, Visitor visitor) {
            walk(top, first, end, 1, visitor);
        }

        /// Counts the keys in a range whose newest revision is not a tombstone, in O(log n).
        long countLive(byte[] first, byte @Nullable [] end) {
            return end != null && Arrays.compareUnsigned(first, end) >= 0 ? 0 : count(top, first, end);
        }

        /// Walks a subtree, skipping nodes with fewer live keys than the given minimum. Returns false if the
        /// walk has ended.
        private static boolean walk(
                Node node, byte @Nullable [] first, byte @Nullable [] end, int minLive, Visitor visitor) {
            if (node.live < minLive) {
                return true;
            }
            switch (node) {
                case Leaf leaf -> {
                    for (var i = first == null ? 0 : leaf.position(first); i < leaf.size(); i++) {
                        if ((end != null && Arrays.compareUnsigned(leaf.keys.get(i), end) >= 0)
                                || !visitor.visit(leaf.keys.get(i), leaf.versions[i])) {
                            return false;
                        }
                    }
                }
                case Branch branch -> {
                    var start = first == null ? 0 : branch.childFor(first);
                    for (var i = start; i < branch.children.length; i++) {
                        if (!walk(branch.children[i], i == start ? first : null, end, minLive, visitor)) {
                            return false;
                        }
                    }
                }
            }
            return true;
        }

        private static long count(Node node, byte @Nullable [] first, byte @Nullable [] end) {
            if (first == null && end == null) {
                return node.live;
            }
            var sum = 0L;
            switch (node) {
                case Leaf leaf -> {
                    var stop = end == null ? leaf.size() : leaf.position(end);
                    for (var i = first == null ? 0 : leaf.position(first); i < stop; i++) {
                        sum += liveCount(leaf.versions[i]);
                    }
                }
                case Branch branch -> {
                    var start = first == null ? 0 : branch.childFor(first);
                    var stop = end == null ? branch.children.length - 1 : branch.childFor(end);
                    for (var i = start; i <= stop; i++) {
                        sum += count(branch.children[i], i == start ? first : null, i == stop ? end : null);
                    }
                }
            }
            return sum;
        }
    }

    private abstract static sealed class Node permits Leaf, Branch {
        final long epoch;
        /// The number of keys in this subtree whose newest revision is not a tombstone.
        int live;

        Node(long epoch, int live) {
            this.epoch = epoch;
            this.live = live;
        }

        abstract int size();
    }

    private static final class Leaf extends Node {
        SortedKeys keys;
        KeyVersion[] versions;

        Leaf(long epoch, SortedKeys keys, KeyVersion[] versions, int live) {
            super(epoch, live);
            this.keys = keys;
            this.versions = versions;
        }

        /// Returns the position of the first key at or after `key`.
        int position(byte[] key) {
            var i = keys.search(key);
            return i < 0 ? ~i : i;
        }

        @Override
        int size() {
            return keys.size();
        }
    }

    private static final class Branch extends Node {
        /// The separators. Separator i is greater than all keys of child i, and at most the smallest key of
        /// child i + 1.
        SortedKeys from;

        Node[] children;

        Branch(long epoch, SortedKeys from, Node[] children, int live) {
            super(epoch, live);
            this.from = from;
            this.children = children;
        }

        int childFor(byte[] key) {
            var i = from.search(key);
            return i < 0 ? ~i : i + 1;
        }

        @Override
        int size() {
            return children.length;
        }
    }
}
