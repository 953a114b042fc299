package dev.cetera.index;

import dev.cetera.heap.HeapSize;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The recent entries of the index: a copy-on-write B-tree that maps keys to their [VersionList]s. Confined to the
/// applier; the [Root]s that it returns are immutable and can be read from any thread.
///
/// Each node records the epoch in which it was created. Nodes of the current epoch are unpublished and are modified in
/// place; all others are copied first. [#root] starts a new epoch, so the tree that it returns never changes.
final class MemTable {
    /// A [KeyVersion], its list element, and its share of the nodes.
    private static final long ENTRY_BYTES = 120;

    private final int fanout;

    private long epoch;
    private long bytes;
    private long minRevision = Long.MAX_VALUE;
    private Node rootNode = new Leaf(0, SortedKeys.NONE, new VersionList[0]);

    /// The right half of the node that the last insertion split. The next field is its separator key.
    private @Nullable Node splitRight;

    private byte[] splitSeparator = {};

    MemTable(int fanout) {
        this.fanout = fanout;
    }

    /// Returns an immutable snapshot.
    Root root() {
        epoch++;
        return peek();
    }

    /// Returns the current contents without taking a snapshot. Valid until the next change.
    Root peek() {
        return new Root(rootNode, minRevision, bytes);
    }

    /// Returns the estimated heap usage, which is 0 only if there is no entry.
    long bytes() {
        return bytes;
    }

    /// Adds a version that is newer than all others of the key. The key must not be modified afterward.
    void add(byte[] key, KeyVersion version) {
        bytes += ENTRY_BYTES;
        minRevision = Math.min(minRevision, version.main());
        rootNode = add(rootNode, key, version);
        if (splitRight != null) {
            rootNode =
                    new Branch(epoch, SortedKeys.of(splitSeparator), new Node[] {rootNode, splitRight}).computeSums();
            splitRight = null;
        }
    }

    private Node add(Node node, byte[] key, KeyVersion version) {
        var writable = node.epoch == epoch ? node : node.copy(epoch);
        writable.addToSums(version.liveKeyDelta(), (long) version.liveKeyDelta() * key.length, version.main());
        switch (writable) {
            case Leaf leaf -> addTo(leaf, key, version);
            case Branch branch -> {
                int i = branch.childFor(key);
                branch.children[i] = add(branch.children[i], key, version);
                if (splitRight != null) {
                    insertChild(branch, i + 1, splitRight);
                }
            }
        }
        return writable;
    }

    private void addTo(Leaf leaf, byte[] key, KeyVersion version) {
        int i = leaf.keys.search(key);
        if (i >= 0) {
            leaf.lists[i] = new VersionList(version, leaf.lists[i]);
            return;
        }
        bytes += HeapSize.ofArray(key.length);
        leaf.keys = leaf.keys.withKey(~i, key);
        leaf.lists = copyInserting(leaf.lists, ~i, new VersionList(version, null));
        int size = leaf.lists.length;
        if (size > fanout) {
            int half = size / 2;
            splitRight = new Leaf(epoch, leaf.keys.slice(half, size), Arrays.copyOfRange(leaf.lists, half, size))
                    .computeSums();
            splitSeparator = leaf.keys.get(half);
            leaf.keys = leaf.keys.slice(0, half);
            leaf.lists = Arrays.copyOf(leaf.lists, half);
            leaf.subtract(splitRight);
        }
    }

    private void insertChild(Branch branch, int index, Node child) {
        splitRight = null;
        branch.children = copyInserting(branch.children, index, child);
        branch.keys = branch.keys.withKey(index - 1, splitSeparator);
        int size = branch.children.length;
        if (size > fanout) {
            int half = size / 2;
            var rightChildren = Arrays.copyOfRange(branch.children, half, size);
            splitRight = new Branch(epoch, branch.keys.slice(half, size - 1), rightChildren).computeSums();
            splitSeparator = branch.keys.get(half - 1);
            branch.keys = branch.keys.slice(0, half - 1);
            branch.children = Arrays.copyOf(branch.children, half);
            branch.subtract(splitRight);
        }
    }

    private static <T> T[] copyInserting(T[] array, int index, T item) {
        var grown = Arrays.copyOf(array, array.length + 1);
        System.arraycopy(array, index, grown, index + 1, array.length - index);
        grown[index] = item;
        return grown;
    }

    /// A point-in-time snapshot of a memtable. Immutable.
    static final class Root implements Layer {
        private final Node rootNode;
        private final long minRevision;

        /// See [MemTable#bytes].
        final long bytes;

        private Root(Node rootNode, long minRevision, long bytes) {
            this.bytes = bytes;
            this.rootNode = rootNode;
            this.minRevision = minRevision;
        }

        /// Returns an upper bound on the number of keys.
        long maxKeys() {
            return bytes / ENTRY_BYTES;
        }

        @Override
        public long minRevision() {
            return minRevision;
        }

        @Override
        public long maxRevision() {
            return rootNode.maxRevision;
        }

        @Override
        public @Nullable KeyVersion floor(byte[] key, long main, int sub) {
            var node = rootNode;
            while (node instanceof Branch branch) {
                node = branch.children[branch.childFor(key)];
            }
            int i = node.keys.search(key);
            var list = i < 0 ? null : ((Leaf) node).lists[i].floor(main, sub);
            return list == null ? null : list.version;
        }

        @Override
        public void count(byte @Nullable [] first, byte @Nullable [] end, long revision, KeyCount total) {
            count(rootNode, first, end, revision, total);
        }

        /// Returns a key in `[first, end)` that this table has created and not deleted, or null. It is the
        /// first one, unless deletions of older keys offset it in the sums of a subtree.
        byte @Nullable [] firstCreated(byte[] first, byte[] end) {
            return firstCreated(rootNode, first, end);
        }

        private static byte @Nullable [] firstCreated(Node node, byte @Nullable [] first, byte @Nullable [] end) {
            if (first == null && end == null && node.delta <= 0) {
                return null;
            }
            switch (node) {
                case Leaf leaf -> {
                    int endIndex = end == null ? leaf.lists.length : leaf.position(end);
                    for (int i = first == null ? 0 : leaf.position(first); i < endIndex; i++) {
                        if (leaf.lists[i].delta > 0) {
                            return leaf.keys.get(i);
                        }
                    }
                }
                case Branch branch -> {
                    int start = first == null ? 0 : branch.childFor(first);
                    int endIndex = end == null ? branch.children.length - 1 : branch.childFor(end);
                    for (int i = start; i <= endIndex; i++) {
                        var key =
                                firstCreated(branch.children[i], i == start ? first : null, i == endIndex ? end : null);
                        if (key != null) {
                            return key;
                        }
                    }
                }
            }
            return null;
        }

        private static void count(
                Node node, byte @Nullable [] first, byte @Nullable [] end, long revision, KeyCount total) {
            if (first == null && end == null && node.maxRevision <= revision) {
                total.add(node.delta, node.deltaBytes);
                return;
            }
            switch (node) {
                case Leaf leaf -> {
                    int endIndex = end == null ? leaf.lists.length : leaf.position(end);
                    for (int i = first == null ? 0 : leaf.position(first); i < endIndex; i++) {
                        var list = leaf.lists[i].floor(revision, Integer.MAX_VALUE);
                        if (list != null) {
                            total.add(list.delta, (long) list.delta * leaf.keys.get(i).length);
                        }
                    }
                }
                case Branch branch -> {
                    int start = first == null ? 0 : branch.childFor(first);
                    int endIndex = end == null ? branch.children.length - 1 : branch.childFor(end);
                    for (int i = start; i <= endIndex; i++) {
                        count(
                                branch.children[i],
                                i == start ? first : null,
                                i == endIndex ? end : null,
                                revision,
                                total);
                    }
                }
            }
        }

        @Override
        public LayerCursor cursor(long revision) {
            return new Cursor(rootNode);
        }
    }

    private static final class Cursor extends LayerCursor {
        private record Step(Branch branch, int child) {}

        private final Node rootNode;

        /// The branches above the current leaf.
        private final List<Step> path = new ArrayList<>();

        private VersionList[] lists = {};
        private SortedKeys keys = SortedKeys.NONE;
        private int position;
        private @Nullable VersionList list;

        Cursor(Node rootNode) {
            this.rootNode = rootNode;
        }

        @Override
        boolean isInMemory() {
            return true;
        }

        @Override
        void seek(byte[] target, long main, int sub) {
            path.clear();
            descend(rootNode, target);
            int index = keys.search(target);
            position = index >= 0 ? index : ~index - 1;
            moveToList(index >= 0 ? lists[index].floor(main, sub) : null);
        }

        @Override
        void next() {
            moveToList(list == null ? null : list.older);
        }

        @Override
        boolean nextKey() {
            moveToList(null);
            return false;
        }

        @Override
        void seekBefore(byte[] end) {
            path.clear();
            descend(rootNode, end);
            int index = keys.search(end);
            position = index >= 0 ? index : ~index;
            previousKey();
        }

        @Override
        void previousKey() {
            position--;
            while (position < 0 && !path.isEmpty()) {
                var last = path.removeLast();
                if (last.child > 0) {
                    path.add(new Step(last.branch, last.child - 1));
                    descendToLast(last.branch.children[last.child - 1]);
                }
            }
            if (position < 0) {
                invalidate();
            } else {
                moveToList(lists[position]);
            }
        }

        /// Descends to the last key of a subtree.
        private void descendToLast(Node from) {
            var node = from;
            while (node instanceof Branch branch) {
                path.add(new Step(branch, branch.children.length - 1));
                node = branch.children[branch.children.length - 1];
            }
            descend(node, null);
            position = lists.length - 1;
        }

        /// Moves to the head of a list of the current key, or to the next key if the list is null.
        private void moveToList(@Nullable VersionList versions) {
            list = versions == null ? nextList() : versions;
            if (list == null) {
                invalidate();
            } else {
                moveTo(EntryKey.of(keys.get(position)), list.version);
            }
        }

        private @Nullable VersionList nextList() {
            position++;
            while (position >= lists.length && !path.isEmpty()) {
                var last = path.removeLast();
                if (last.child + 1 < last.branch.children.length) {
                    path.add(new Step(last.branch, last.child + 1));
                    descend(last.branch.children[last.child + 1], null);
                    position = 0;
                }
            }
            return position < lists.length ? lists[position] : null;
        }

        /// Descends to the leaf for a key, or to the first leaf if the key is null.
        private void descend(Node from, byte @Nullable [] target) {
            var node = from;
            while (node instanceof Branch branch) {
                int child = target == null ? 0 : branch.childFor(target);
                path.add(new Step(branch, child));
                node = branch.children[child];
            }
            keys = node.keys;
            lists = ((Leaf) node).lists;
        }
    }

    private abstract static sealed class Node permits Leaf, Branch {
        final long epoch;

        /// A leaf's keys, or a branch's separators. Separator i is greater than all keys of child i, and at most the
        /// smallest key of child i + 1.
        SortedKeys keys;

        /// The sum of [KeyVersion#liveKeyDelta] over this subtree. The next field weights it by key length.
        int delta;

        long deltaBytes;

        /// An upper bound on the main revisions in this subtree, which is exact for the root.
        long maxRevision = -1;

        Node(long epoch, SortedKeys keys) {
            this.epoch = epoch;
            this.keys = keys;
        }

        final void addToSums(int addedDelta, long addedDeltaBytes, long revision) {
            delta += addedDelta;
            deltaBytes += addedDeltaBytes;
            maxRevision = Math.max(maxRevision, revision);
        }

        final void subtract(Node part) {
            delta -= part.delta;
            deltaBytes -= part.deltaBytes;
        }

        final Node copy(long newEpoch) {
            var copy = switch (this) {
                case Leaf leaf -> new Leaf(newEpoch, keys, leaf.lists.clone());
                case Branch branch -> new Branch(newEpoch, keys, branch.children.clone());
            };
            copy.addToSums(delta, deltaBytes, maxRevision);
            return copy;
        }
    }

    private static final class Leaf extends Node {
        VersionList[] lists;

        Leaf(long epoch, SortedKeys keys, VersionList[] lists) {
            super(epoch, keys);
            this.lists = lists;
        }

        /// Computes the sums of a new leaf.
        Leaf computeSums() {
            for (int i = 0; i < lists.length; i++) {
                addToSums(lists[i].delta, (long) lists[i].delta * keys.get(i).length, lists[i].version.main());
            }
            return this;
        }

        /// Returns the position of the first key at or after `key`.
        int position(byte[] key) {
            int i = keys.search(key);
            return i < 0 ? ~i : i;
        }
    }

    private static final class Branch extends Node {
        Node[] children;

        Branch(long epoch, SortedKeys separators, Node[] children) {
            super(epoch, separators);
            this.children = children;
        }

        /// Computes the sums of a new branch.
        Branch computeSums() {
            for (var child : children) {
                addToSums(child.delta, child.deltaBytes, child.maxRevision);
            }
            return this;
        }

        int childFor(byte[] key) {
            int i = keys.search(key);
            return i < 0 ? ~i : i + 1;
        }
    }
}
