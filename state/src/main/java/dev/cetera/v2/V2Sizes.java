package dev.cetera.v2;

import com.google.protobuf.ByteString;
import dev.cetera.golang.RawText;
import java.util.ArrayDeque;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/// The sizes of the v2 keys at one store index, including directories and hidden keys. A key is a path without its
/// namespace, and its size is its length plus that of its value. Immutable.
public final class V2Sizes {
    private final TreeNode root;
    private final long index;

    V2Sizes(TreeNode root, long index) {
        this.root = root;
        this.index = index;
    }

    /// Returns the normalized key of a path below [V2Store#KEYS_PREFIX], which is empty for that directory itself.
    public static ByteString key(String path) {
        var normalized = V2Path.of(path).toString();
        return RawText.bytes(
                normalized.startsWith(V2Store.KEYS_PREFIX)
                        ? normalized.substring(V2Store.KEYS_PREFIX.length())
                        : normalized);
    }

    public static long of(V2Node node) {
        return size(node.key(), node.value());
    }

    private static long size(String path, @Nullable String value) {
        return (long) key(path).size()
                + (value == null ? 0 : RawText.bytes(value).size());
    }

    public long index() {
        return index;
    }

    /// Returns the size of a key, or 0 if it does not exist.
    public long sizeOf(ByteString key) {
        var node = root;
        for (var name : V2Path.of(V2Store.KEYS_PREFIX + RawText.of(key)).segments()) {
            node = node.child(name);
            if (node == null) {
                return 0;
            }
        }
        return size(node.path, node.value);
    }

    /// Passes the size of each key with a prefix to `consumer`.
    public void scan(ByteString prefix, LongConsumer consumer) {
        var directories = new ArrayDeque<TreeNode>();
        var keysRoot = root.child(V2Store.KEYS_PREFIX.substring(1));
        if (keysRoot != null) {
            directories.push(keysRoot);
        }
        while (!directories.isEmpty()) {
            var children = directories.pop().children;
            if (children == null) {
                continue;
            }
            for (var node : children) {
                var key = key(node.path);
                if (key.startsWith(prefix)) {
                    consumer.accept(size(node.path, node.value));
                }
                if (node.isDirectory() && (key.startsWith(prefix) || prefix.startsWith(key))) {
                    directories.push(node);
                }
            }
        }
    }
}
