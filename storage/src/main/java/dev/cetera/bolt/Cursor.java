package dev.cetera.bolt;

import dev.cetera.disk.CorruptionException;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// Iterates over a bucket's keys in order. It is valid while its transaction is open and the bucket is not modified.
/// Confined to one thread at a time.
public final class Cursor {
    private enum Position {
        BEFORE_FIRST,
        ON_KEY,
        AFTER_LAST
    }

    private enum Direction {
        FORWARD,
        BACKWARD
    }

    /// The page that holds a key.
    ///
    /// @param pageId 0 in an inline bucket
    /// @param bytes its length, including overflow pages
    public record Leaf(long pageId, int keyCount, long bytes) {}

    private final Elements root;
    private final Pages pages;

    /// The pages from the root to the current leaf. `index` holds the position in each.
    private Elements[] path = new Elements[4];

    private int[] index = new int[4];
    private int depth;
    private Position position = Position.BEFORE_FIRST;

    Cursor(Elements root, Pages pages) {
        this.root = root;
        this.pages = pages;
    }

    /// Moves to the first key. Returns false if the bucket is empty.
    public boolean first() throws CorruptionException {
        depth = 0;
        push(root, 0);
        descend(Direction.FORWARD);
        return moveToValidElement(Direction.FORWARD);
    }

    /// Moves to the last key. Returns false if the bucket is empty.
    public boolean last() throws CorruptionException {
        depth = 0;
        push(root, root.count() - 1);
        descend(Direction.BACKWARD);
        return moveToValidElement(Direction.BACKWARD);
    }

    /// Moves to the first key greater than or equal to `key`. Returns false if there is none.
    public boolean seek(byte[] key) throws CorruptionException {
        search(key);
        return moveToValidElement(Direction.FORWARD);
    }

    /// Like [Bucket#get], but also moves the cursor as [#seek] does. A lookup near the previous one searches only a
    /// page or two.
    public byte @Nullable [] get(byte[] key) throws CorruptionException {
        boolean exists = search(key);
        return moveToValidElement(Direction.FORWARD) && exists && !isBucket() ? value() : null;
    }

    /// Positions the path at the key or its insertion point, starting from the deepest current page whose range
    /// contains the key.
    ///
    /// @return whether the key exists
    private boolean search(byte[] key) throws CorruptionException {
        while (depth > 1 && !path[depth - 1].coversKey(key)) {
            depth--;
        }
        var node = depth == 0 ? root : path[--depth];
        while (!node.isLeaf()) {
            int i = node.childIndexFor(key);
            push(node, i);
            node = node.child(i, pages);
        }
        int keyIndex = node.find(key);
        push(node, keyIndex >= 0 ? keyIndex : -keyIndex - 1);
        return keyIndex >= 0;
    }

    /// Moves to the next key, or to the first if the cursor is before it. Returns false at the end of the bucket,
    /// where the cursor has no key.
    public boolean next() throws CorruptionException {
        return switch (position) {
            case BEFORE_FIRST -> first();
            case AFTER_LAST -> false;
            case ON_KEY -> {
                index[depth - 1]++;
                yield moveToValidElement(Direction.FORWARD);
            }
        };
    }

    /// Moves to the previous key, or to the last if the cursor is after it. Returns false at the start of the
    /// bucket, where the cursor has no key.
    public boolean prev() throws CorruptionException {
        return switch (position) {
            case BEFORE_FIRST -> false;
            case AFTER_LAST -> last();
            case ON_KEY -> {
                index[depth - 1]--;
                yield moveToValidElement(Direction.BACKWARD);
            }
        };
    }

    /// Returns a copy of the key. The last move must have returned true.
    public byte[] key() throws CorruptionException {
        return leaf().key(index[depth - 1]);
    }

    /// Returns a copy of the value, or an empty array for a nested bucket.
    public byte[] value() throws CorruptionException {
        return isBucket() ? new byte[0] : leaf().value(index[depth - 1]);
    }

    /// Returns the leaf of the current key.
    public Leaf currentLeaf() {
        return switch (leaf()) {
            case Page page -> new Leaf(page.pageId(), page.count(), (long) page.pageCount() * pages.pageSize());
            case Node node -> new Leaf(node.pageId, node.count, node.bytes());
        };
    }

    /// Estimates the fraction of the bucket that precedes the current key, from its position in the tree.
    public double fraction() {
        double fraction = 0;
        for (int level = depth - 1; level >= 0; level--) {
            fraction = (index[level] + fraction) / path[level].count();
        }
        return fraction;
    }

    /// Verifies the branch keys above the current key, which a scan does not otherwise read. It does so only at
    /// the two ends of a leaf, so a scan can call it for every key.
    public void checkBranchKeys() throws CorruptionException {
        int leafIndex = index[depth - 1];
        if (depth == 1 || (leafIndex > 0 && leafIndex < leaf().count() - 1)) {
            return;
        }
        var key = key();
        var childKey = key;
        for (int level = depth - 2; level >= 0; level--) {
            var branch = path[level];
            int i = index[level];
            var branchKey = branch.key(i);
            if (Arrays.compareUnsigned(branchKey, childKey) > 0
                    || (i + 1 < branch.count() && Arrays.compareUnsigned(key, branch.key(i + 1)) >= 0)) {
                throw pages.corrupt(-1, "a key is outside the range that its branch page gives");
            }
            childKey = branchKey;
        }
    }

    /// Returns whether the current element is a nested bucket.
    boolean isBucket() throws CorruptionException {
        return leaf().isBucket(index[depth - 1]);
    }

    private Elements leaf() {
        if (position != Position.ON_KEY) {
            throw new IllegalStateException("the cursor is on no key");
        }
        return path[depth - 1];
    }

    private void push(Elements elements, int i) throws CorruptionException {
        pages.checkDepth(depth);
        if (depth == path.length) {
            path = Arrays.copyOf(path, depth * 2);
            index = Arrays.copyOf(index, depth * 2);
        }
        path[depth] = elements;
        index[depth] = i;
        depth++;
    }

    /// Descends from the end of the path to a leaf, through the first or last element of each page.
    private void descend(Direction direction) throws CorruptionException {
        while (!path[depth - 1].isLeaf()) {
            var child = path[depth - 1].child(index[depth - 1], pages);
            push(
                    child instanceof Page page && page.isLeaf() ? page.forScan() : child,
                    direction == Direction.FORWARD ? 0 : child.count() - 1);
        }
    }

    /// Moves to the nearest non-empty leaf if the index is outside the current one. Returns false if there is none.
    private boolean moveToValidElement(Direction direction) throws CorruptionException {
        while (isOutOfRange()) {
            depth--;
            if (depth == 0) {
                position = direction == Direction.FORWARD ? Position.AFTER_LAST : Position.BEFORE_FIRST;
                return false;
            }
            index[depth - 1] += direction == Direction.FORWARD ? 1 : -1;
            if (!isOutOfRange()) {
                descend(direction);
            }
        }
        position = Position.ON_KEY;
        return true;
    }

    private boolean isOutOfRange() {
        int i = index[depth - 1];
        return i < 0 || i >= path[depth - 1].count();
    }
}
