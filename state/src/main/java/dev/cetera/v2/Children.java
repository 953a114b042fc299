package dev.cetera.v2;

import dev.cetera.golang.RawText;
import java.util.ArrayDeque;
import java.util.Iterator;
import org.jspecify.annotations.Nullable;

/// The children of a directory, sorted by path in Go's order of strings: a persistent AVL tree. A change copies
/// O(log n) entries and shares the rest with the previous version. Immutable.
final class Children implements Iterable<TreeNode> {
    static final Children NONE = new Children(null);

    private static final class Entry {
        final @Nullable Entry left;
        final TreeNode node;
        final @Nullable Entry right;
        final int height;

        Entry(@Nullable Entry left, TreeNode node, @Nullable Entry right) {
            this.left = left;
            this.node = node;
            this.right = right;
            this.height = 1 + Math.max(height(left), height(right));
        }
    }

    private final @Nullable Entry root;

    private Children(@Nullable Entry root) {
        this.root = root;
    }

    boolean isEmpty() {
        return root == null;
    }

    @Nullable
    TreeNode get(String path) {
        var entry = root;
        while (entry != null) {
            int order = RawText.compare(path, entry.node.path);
            if (order == 0) {
                return entry.node;
            }
            entry = order < 0 ? entry.left : entry.right;
        }
        return null;
    }

    /// Adds a child, or replaces the one with the same path.
    Children with(TreeNode child) {
        return new Children(put(root, child));
    }

    Children without(String path) {
        return new Children(remove(root, path));
    }

    int height() {
        return height(root);
    }

    private static int height(@Nullable Entry entry) {
        return entry == null ? 0 : entry.height;
    }

    private static Entry put(@Nullable Entry entry, TreeNode child) {
        if (entry == null) {
            return new Entry(null, child, null);
        }
        int order = RawText.compare(child.path, entry.node.path);
        if (order == 0) {
            return new Entry(entry.left, child, entry.right);
        }
        return order < 0
                ? balanced(put(entry.left, child), entry.node, entry.right)
                : balanced(entry.left, entry.node, put(entry.right, child));
    }

    private static @Nullable Entry remove(@Nullable Entry entry, String path) {
        if (entry == null) {
            return null;
        }
        int order = RawText.compare(path, entry.node.path);
        if (order != 0) {
            return order < 0
                    ? balanced(remove(entry.left, path), entry.node, entry.right)
                    : balanced(entry.left, entry.node, remove(entry.right, path));
        }
        var successor = entry.right;
        if (successor == null) {
            return entry.left;
        }
        while (successor.left != null) {
            successor = successor.left;
        }
        return balanced(entry.left, successor.node, remove(entry.right, successor.node.path));
    }

    /// Joins two subtrees whose heights differ by at most two.
    private static Entry balanced(@Nullable Entry left, TreeNode node, @Nullable Entry right) {
        if (left != null && left.height > height(right) + 1) {
            var inner = left.right;
            return inner == null || inner.height <= height(left.left)
                    ? new Entry(left.left, left.node, new Entry(inner, node, right))
                    : new Entry(
                            new Entry(left.left, left.node, inner.left),
                            inner.node,
                            new Entry(inner.right, node, right));
        }
        if (right != null && right.height > height(left) + 1) {
            var inner = right.left;
            return inner == null || inner.height <= height(right.right)
                    ? new Entry(new Entry(left, node, inner), right.node, right.right)
                    : new Entry(
                            new Entry(left, node, inner.left),
                            inner.node,
                            new Entry(inner.right, right.node, right.right));
        }
        return new Entry(left, node, right);
    }

    @Override
    public Iterator<TreeNode> iterator() {
        var ancestors = new ArrayDeque<Entry>(height());
        descend(root, ancestors);
        return new Iterator<>() {
            @Override
            public boolean hasNext() {
                return !ancestors.isEmpty();
            }

            @Override
            public TreeNode next() {
                var entry = ancestors.pop();
                descend(entry.right, ancestors);
                return entry.node;
            }
        };
    }

    private static void descend(@Nullable Entry from, ArrayDeque<Entry> ancestors) {
        for (var entry = from; entry != null; entry = entry.left) {
            ancestors.push(entry);
        }
    }
}
