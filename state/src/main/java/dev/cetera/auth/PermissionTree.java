package dev.cetera.auth;

import dev.cetera.api.authpb.Permission;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Decides whether etcd permits an inverted range: one whose end is not after its key.
///
/// etcd keeps a user's permissions in a red-black interval tree. For an inverted range it searches for a permission
/// that contains the key, but skips the subtree of every permission that lies between the end and the key. The result
/// therefore depends on the shape of the tree, and this class builds the same shape: that of the textbook insertion
/// (Cormen et al., chapter 13), in the order of the user's roles and their permissions.
///
/// Immutable once built.
final class PermissionTree {
    private static final int LEFT = 0;
    private static final int RIGHT = 1;

    /// As in etcd, the empty key sorts above all others.
    private static final Comparator<byte[]> KEY_ORDER =
            Comparator.<byte[], Boolean>comparing(key -> key.length == 0).thenComparing(Arrays::compareUnsigned);

    private static final class Node {
        final byte[] begin;
        final byte[] end;
        final @Nullable Node[] children = new Node[2];
        boolean red = true;

        Node(byte[] begin, byte[] end) {
            this.begin = begin;
            this.end = end;
        }
    }

    private final Comparator<Node> order;
    private @Nullable Node root;

    /// @param ordersEnds whether permissions with equal keys are ordered by their ends, and not by insertion
    PermissionTree(List<Permission> permissions, boolean ordersEnds) {
        var byBegin = Comparator.<Node, byte[]>comparing(node -> node.begin, KEY_ORDER);
        order = ordersEnds ? byBegin.thenComparing(node -> node.end, KEY_ORDER) : byBegin;
        for (var permission : permissions) {
            var key = permission.getKey().toByteArray();
            var end = permission.getRangeEnd().toByteArray();
            var limit = end.length == 0 ? KeyRangeSet.successor(key) : KeyRangeSet.isUnbounded(end) ? new byte[0] : end;
            root = insert(root, new Node(key, limit));
            root.red = false;
        }
    }

    /// @param end as in a request
    static boolean isInverted(byte[] key, byte[] end) {
        return end.length > 0 && !KeyRangeSet.isUnbounded(end) && Arrays.compareUnsigned(end, key) <= 0;
    }

    boolean permitsInverted(byte[] key, byte[] end) {
        return search(root, key, end);
    }

    private static boolean search(@Nullable Node node, byte[] key, byte[] end) {
        if (node == null) {
            return false;
        }
        if (KEY_ORDER.compare(key, node.begin) < 0) {
            return search(node.children[LEFT], key, end);
        }
        return KEY_ORDER.compare(key, node.end) < 0
                || (KEY_ORDER.compare(node.begin, end) < 0
                        && (search(node.children[LEFT], key, end) || search(node.children[RIGHT], key, end)));
    }

    /// Returns the new root of the subtree. A red child with a red child of its own is repaired at the grandparent.
    private Node insert(@Nullable Node node, Node added) {
        if (node == null) {
            return added;
        }
        int side = order.compare(added, node) < 0 ? LEFT : RIGHT;
        var child = insert(node.children[side], added);
        node.children[side] = child;
        var inner = child.children[1 - side];
        if (!child.red || !(isRed(child.children[side]) || isRed(inner))) {
            return node;
        }
        node.red = true;
        var uncle = node.children[1 - side];
        if (uncle != null && uncle.red) {
            child.red = false;
            uncle.red = false;
            return node;
        }
        if (inner != null && inner.red) {
            child = rotate(child, inner, 1 - side);
        }
        child.red = false;
        return rotate(node, child, side);
    }

    /// Makes `child`, which is on that side of `parent`, the root of their subtree.
    private static Node rotate(Node parent, Node child, int side) {
        parent.children[side] = child.children[1 - side];
        child.children[1 - side] = parent;
        return child;
    }

    private static boolean isRed(@Nullable Node node) {
        return node != null && node.red;
    }
}
