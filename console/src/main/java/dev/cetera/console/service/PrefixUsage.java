package dev.cetera.console.service;

import dev.cetera.client.Key;
import dev.cetera.console.value.ByteText;
import java.util.ArrayList;
import java.util.List;

/// Sums keys and bytes by prefix, from keys that arrive in order.
///
/// Memory does not grow with the number of keys: [#prune] drops the prefixes that are complete and hold a negligible
/// share of both totals. Their amounts stay in their parents, so every reported number is exact. Confined to one
/// thread.
public final class PrefixUsage {
    private static final int MAX_DEPTH = 6;
    /// A prefix is kept if it holds at least `1 / MIN_SHARE_DIVISOR` of all keys or bytes.
    private static final int MIN_SHARE_DIVISOR = 400;

    private final Key prefix;
    private final List<PrefixUsage> children = new ArrayList<>();
    private long keys;
    private long bytes;

    /// The number of keys with a prefix, and the total size of these keys and their values.
    public record Node(String prefix, long keys, long bytes, List<Node> children) {}

    PrefixUsage(Key prefix) {
        this.prefix = prefix;
    }

    void add(Key key, long size) {
        var node = this;
        for (int depth = 0; ; depth++) {
            node.keys++;
            node.bytes += size;
            if (depth == MAX_DEPTH || key.length() == node.prefix.length()) {
                return;
            }
            var child = RangeCursor.truncateAfterSlash(key, node.prefix.length());
            if (node.children.isEmpty() || !node.children.getLast().prefix.equals(child)) {
                node.children.add(new PrefixUsage(child));
            }
            node = node.children.getLast();
        }
    }

    void prune() {
        prune(this, true);
    }

    /// Prunes this subtree. If the node is `open`, its last child can still receive keys and is kept.
    private void prune(PrefixUsage root, boolean open) {
        var openPrefix = open && !children.isEmpty() ? children.getLast().prefix : Key.EMPTY;
        children.removeIf(child -> !child.prefix.equals(openPrefix)
                && child.keys * MIN_SHARE_DIVISOR < root.keys
                && child.bytes * MIN_SHARE_DIVISOR < root.bytes);
        children.forEach(child -> child.prune(root, child.prefix.equals(openPrefix)));
    }

    Node snapshot() {
        return new Node(
                ByteText.of(prefix),
                keys,
                bytes,
                children.stream().map(PrefixUsage::snapshot).toList());
    }
}
