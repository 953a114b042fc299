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
    private final int sparse;

    private long edition;
    private long bytes;
    private Node top = new Leaf(0, SortedKeys.NONE, new KeyVersion[0], 0);

    /// The right half of the node that the last step of [#compute] split. The next field is its separator key.
    private @Nullable Node upper;

    private byte[] upperFrom = {};

    /// @param fanout see [StoreLimits]
    KeyIndex(int fanout) {
        this.fanout = fanout;
        this.sparse = fanout / 3;
    }

    /// Returns an immutable snapshot of the index.
    Root root() {
        edition++;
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
        if (upper != null) {
            var children = new Node[] {top, upper};
            top = new Branch(edition, SortedKeys.of(upperFrom), children, top.live + upper.live);
            upper = null;
        }
    }

    /// Removes a key and its history.
    void remove(byte[] key) {
        top = remove(top, key);
        while (top instanceof Branch branch && branch.children.length <= 1) {
            top = branch.children.length == 1
                    ? branch.children[0]
                    : new Leaf(edition, SortedKeys.NONE, new KeyVersion[0], 0);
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
                if (after == before && after.live == liveBefore && upper == null) {
                    yield branch;
                }
                var own = own(branch);
                own.children[i] = after;
                own.live += after.live - liveBefore;
                if (upper != null) {
                    adopt(own, i + 1, upper, upperFrom, last);
                }
                yield own;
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
        var own = own(leaf);
        own.live += alive(after) - alive(before);
        bytes += IndexSize.of(key, after) - IndexSize.of(key, before);
        if (i >= 0) {
            own.versions[i] = after;
            return own;
        }
        var at = ~i;
        own.keys = own.keys.with(at, key);
        own.versions = inserted(own.versions, at, after);
        if (own.size() > fanout) {
            // Sequential inserts would leave every leaf half empty, so a split at the right edge keeps the old leaf
            // full.
            var half = last && at == fanout ? fanout : own.size() / 2;
            var right = new Leaf(edition, own.keys.between(half, own.size()), from(own.versions, half), 0);
            for (var version : right.versions) {
                right.live += alive(version);
            }
            own.keys = own.keys.between(0, half);
            own.versions = Arrays.copyOf(own.versions, half);
            own.live -= right.live;
            upper = right;
            upperFrom = right.keys.get(0);
            bytes += IndexSize.ofSeparator(upperFrom);
        }
        return own;
    }

    private void adopt(Branch own, int at, Node child, byte[] from, boolean last) {
        upper = null;
        own.children = inserted(own.children, at, child);
        own.from = own.from.with(at - 1, from);
        own.live += child.live;
        if (own.children.length > fanout) {
            var half = last && at == fanout ? fanout : own.children.length / 2;
            var right = new Branch(edition, own.from.between(half, own.from.size()), from(own.children, half), 0);
            for (var moved : right.children) {
                right.live += moved.live;
            }
            upperFrom = own.from.get(half - 1);
            own.from = own.from.between(0, half - 1);
            own.children = Arrays.copyOf(own.children, half);
            own.live -= right.live;
            upper = right;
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
        var own = own(leaf);
        own.live -= alive(own.versions[i]);
        bytes -= IndexSize.of(key, own.versions[i]);
        own.keys = own.keys.without(i);
        own.versions = without(own.versions, i);
        return own;
    }

    private Branch removeBelow(Branch branch, byte[] key) {
        var i = branch.childFor(key);
        var liveBefore = branch.children[i].live;
        var own = own(branch);
        var child = remove(branch.children[i], key);
        own.children[i] = child;
        own.live += child.live - liveBefore;
        if (child.size() == 0) {
            own.children = without(own.children, i);
            if (own.from.size() > 0) {
                var separator = Math.max(0, i - 1);
                bytes -= IndexSize.ofSeparator(own.from.get(separator));
                own.from = own.from.without(separator);
            }
        } else if (child.size() < sparse && own.children.length > 1) {
            joinWithNeighbour(own, i == 0 ? 0 : i - 1);
        }
        return own;
    }

    private void joinWithNeighbour(Branch own, int left) {
        var a = own.children[left];
        var b = own.children[left + 1];
        if (a.size() + b.size() > fanout) {
            return;
        }
        own.children = without(own.children, left + 1);
        if (a instanceof Leaf one && b instanceof Leaf two) {
            bytes -= IndexSize.ofSeparator(own.from.get(left));
            own.children[left] =
                    new Leaf(edition, one.keys.and(two.keys), joined(one.versions, two.versions), a.live + b.live);
        } else if (a instanceof Branch one && b instanceof Branch two) {
            var from = one.from.with(one.from.size(), own.from.get(left)).and(two.from);
            own.children[left] = new Branch(edition, from, joined(one.children, two.children), a.live + b.live);
        }
        own.from = own.from.without(left);
    }

    private Leaf own(Leaf leaf) {
        return leaf.edition == edition ? leaf : new Leaf(edition, leaf.keys, leaf.versions.clone(), leaf.live);
    }

    private Branch own(Branch branch) {
        return branch.edition == edition
                ? branch
                : new Branch(edition, branch.from, branch.children.clone(), branch.live);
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

    private static int alive(@Nullable KeyVersion version) {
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

    private static <T> T[] from(T[] old, int first) {
        return Arrays.copyOfRange(old, first, old.length);
    }

    private static <T> T[] joined(T[] one, T[] two) {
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
                Node node, byte @Nullable [] first, byte @Nullable [] end, int fewest, Visitor visitor) {
            if (node.live < fewest) {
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
                        if (!walk(branch.children[i], i == start ? first : null, end, fewest, visitor)) {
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
                        sum += alive(leaf.versions[i]);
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
        final long edition;
        /// The number of keys in this subtree whose newest revision is not a tombstone.
        int live;

        Node(long edition, int live) {
            this.edition = edition;
            this.live = live;
        }

        abstract int size();
    }

    private static final class Leaf extends Node {
        SortedKeys keys;
        KeyVersion[] versions;

        Leaf(long edition, SortedKeys keys, KeyVersion[] versions, int live) {
            super(edition, live);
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

        Branch(long edition, SortedKeys from, Node[] children, int live) {
            super(edition, live);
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
