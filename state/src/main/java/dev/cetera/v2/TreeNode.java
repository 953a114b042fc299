package dev.cetera.v2;

import dev.cetera.golang.GoJson;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/// A file or directory of the v2 store. Immutable: a change copies the directories above it, so a reader keeps a
/// consistent version without a lock.
///
/// Users control the depth of the tree, so no method recurses.
final class TreeNode {
    /// The heap overhead of a node's objects, plus its field names in a snapshot.
    private static final long NODE_BYTES = 400;

    /// A path or value exists three times: on the heap, in the JSON of a snapshot, and in the file image of that
    /// snapshot.
    private static final long HEAP_COPIES = 3;

    final String path;
    final long createdIndex;
    final long modifiedIndex;

    /// Empty for a directory.
    final String value;

    /// Null for a permanent node.
    final @Nullable Instant expiration;

    /// Null for a file.
    final @Nullable Children children;

    /// The sum of [#bytes(String, String)] over this node and its descendants.
    final long bytes;

    private TreeNode(
            String path,
            long createdIndex,
            long modifiedIndex,
            String value,
            @Nullable Instant expiration,
            @Nullable Children children,
            long bytes) {
        this.path = path;
        this.createdIndex = createdIndex;
        this.modifiedIndex = modifiedIndex;
        this.value = value;
        this.expiration = expiration;
        this.children = children;
        this.bytes = bytes;
    }

    static TreeNode file(String path, String value, long index) {
        return new TreeNode(path, index, index, value, null, null, bytes(path, value));
    }

    static TreeNode directory(String path, long index) {
        return new TreeNode(path, index, index, "", null, Children.NONE, bytes(path, ""));
    }

    /// Estimates the heap that one node needs while a snapshot is taken.
    static long bytes(String path, String value) {
        return bytes(GoJson.escapedLength(path) + GoJson.escapedLength(value));
    }

    static long bytes(long jsonLength) {
        return NODE_BYTES + HEAP_COPIES * jsonLength;
    }

    boolean isDirectory() {
        return children != null;
    }

    boolean hasChildren() {
        return children != null && !children.isEmpty();
    }

    String name() {
        return path.substring(path.lastIndexOf('/') + 1);
    }

    boolean isHidden() {
        return path.startsWith("_", path.lastIndexOf('/') + 1);
    }

    @Nullable
    TreeNode child(String name) {
        return children == null ? null : children.get(V2Path.child(path, name));
    }

    TreeNode withExpiration(@Nullable Instant newExpiration) {
        return new TreeNode(path, createdIndex, modifiedIndex, value, newExpiration, children, bytes);
    }

    TreeNode withModifiedIndex(long index) {
        return new TreeNode(path, createdIndex, index, value, expiration, children, bytes);
    }

    /// Adds a child to this directory, or replaces the one with the same path.
    TreeNode with(TreeNode child) {
        return withChildren(Objects.requireNonNull(children, path).with(child), child.path, child.bytes);
    }

    TreeNode without(String childPath) {
        return withChildren(Objects.requireNonNull(children, path).without(childPath), childPath, 0);
    }

    private TreeNode withChildren(Children newChildren, String childPath, long childBytes) {
        var oldChild = Objects.requireNonNull(children).get(childPath);
        long totalBytes = bytes + childBytes - (oldChild == null ? 0 : oldChild.bytes);
        return new TreeNode(path, createdIndex, modifiedIndex, value, expiration, newChildren, totalBytes);
    }

    /// Returns a copy of this root with one directory changed.
    ///
    /// @param index the index for any missing directories that are created on the path
    TreeNode update(V2Path directory, long index, UnaryOperator<TreeNode> change) {
        var ancestors = new ArrayDeque<TreeNode>();
        var node = this;
        for (var name : directory.segments()) {
            ancestors.push(node);
            var child = node.child(name);
            node = child != null ? child : directory(V2Path.child(node.path, name), index);
        }
        node = change.apply(node);
        while (!ancestors.isEmpty()) {
            node = ancestors.pop().with(node);
        }
        return node;
    }

    /// Visits this node and its descendants, parents first.
    void walk(Consumer<TreeNode> visitor) {
        var stack = new ArrayDeque<TreeNode>();
        stack.push(this);
        while (!stack.isEmpty()) {
            var node = stack.pop();
            visitor.accept(node);
            if (node.children != null) {
                node.children.forEach(stack::push);
            }
        }
    }

    /// Returns the node as clients see it, without children.
    V2Node toV2Node(Instant now) {
        return new V2Node(
                path,
                isDirectory() ? null : value,
                isDirectory(),
                expiration,
                ttlSeconds(now),
                null,
                modifiedIndex,
                createdIndex);
    }

    /// Returns the remaining TTL in seconds, rounded up.
    private long ttlSeconds(Instant now) {
        if (expiration == null) {
            return 0;
        }
        var remaining = Duration.between(now, expiration);
        return remaining.getSeconds() + (remaining.getNano() > 0 ? 1 : 0);
    }
}
