package dev.cetera.watch;

import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// An interval tree that finds the items whose range contains a key. It is a treap ordered by (from, to). Each node
/// stores the maximum end in its subtree, so a search skips every subtree that ends before the key. Not thread-safe.
final class RangeTree<T> {
    /// Must be unpredictable: clients choose the ranges and their order, and could otherwise degrade the tree to a
    /// list.
    private final SplittableRandom priorities = new SplittableRandom();
    private @Nullable Node<T> root;

    private static final class Node<T> {
        final KeyRange range;
        final int priority;
        List<T> items;

        @Nullable
        Node<T> left;

        @Nullable
        Node<T> right;
        /// The maximum end in this subtree; null if unbounded.
        byte @Nullable [] maxEnd;

        Node(KeyRange range, int priority, List<T> items) {
            this.items = items;
            this.range = range;
            this.priority = priority;
            this.maxEnd = range.to();
        }

        void update() {
            var end = range.to();
            if (left != null) {
                end = laterEnd(end, left.maxEnd);
            }
            if (right != null) {
                end = laterEnd(end, right.maxEnd);
            }
            maxEnd = end;
        }
    }

    /// Returns the items of exactly this range.
    List<T> get(KeyRange range) {
        for (var node = root; node != null; ) {
            int order = range.compareTo(node.range);
            if (order == 0) {
                return node.items;
            }
            node = order < 0 ? node.left : node.right;
        }
        return List.of();
    }

    /// Replaces the items of a range.
    void put(KeyRange range, List<T> items) {
        root = items.isEmpty() ? remove(root, range) : add(root, range, items);
    }

    void match(byte[] key, Consumer<T> consumer) {
        match(root, key, consumer);
    }

    private Node<T> add(@Nullable Node<T> node, KeyRange range, List<T> items) {
        if (node == null) {
            return new Node<>(range, priorities.nextInt(), items);
        }
        int order = range.compareTo(node.range);
        var newRoot = node;
        if (order == 0) {
            node.items = items;
        } else if (order < 0) {
            var child = add(node.left, range, items);
            node.left = child;
            if (child.priority > node.priority) {
                node.left = child.right;
                child.right = node;
                newRoot = child;
            }
        } else {
            var child = add(node.right, range, items);
            node.right = child;
            if (child.priority > node.priority) {
                node.right = child.left;
                child.left = node;
                newRoot = child;
            }
        }
        node.update();
        newRoot.update();
        return newRoot;
    }

    private @Nullable Node<T> remove(@Nullable Node<T> node, KeyRange range) {
        if (node == null) {
            return null;
        }
        int order = range.compareTo(node.range);
        if (order == 0) {
            return merge(node.left, node.right);
        }
        if (order < 0) {
            node.left = remove(node.left, range);
        } else {
            node.right = remove(node.right, range);
        }
        node.update();
        return node;
    }

    private static <T> @Nullable Node<T> merge(@Nullable Node<T> left, @Nullable Node<T> right) {
        if (left == null) {
            return right;
        }
        if (right == null) {
            return left;
        }
        if (left.priority > right.priority) {
            left.right = merge(left.right, right);
            left.update();
            return left;
        }
        right.left = merge(left, right.left);
        right.update();
        return right;
    }

    private static <T> void match(@Nullable Node<T> start, byte[] key, Consumer<T> consumer) {
        var node = start;
        while (node != null && KeyRange.isBeforeEnd(key, node.maxEnd)) {
            match(node.left, key, consumer);
            if (Arrays.compareUnsigned(node.range.from(), key) > 0) {
                return; // this range and all to its right start after the key
            }
            if (KeyRange.isBeforeEnd(key, node.range.to())) {
                node.items.forEach(consumer);
            }
            node = node.right;
        }
    }

    private static byte @Nullable [] laterEnd(byte @Nullable [] a, byte @Nullable [] b) {
        return a == null || b == null ? null : Arrays.compareUnsigned(a, b) >= 0 ? a : b;
    }
}
