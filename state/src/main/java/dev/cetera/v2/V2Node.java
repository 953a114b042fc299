package dev.cetera.v2;

import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// A v2 store node as clients see it. Immutable.
///
/// @param key the path from the root, including the namespace
/// @param value null for a directory and in a delete event
/// @param expiration null for a permanent node
/// @param ttlSeconds the time until the expiration, rounded up; 0 for a permanent node
/// @param nodes the children sorted by key, without hidden ones; null if they were not requested
public record V2Node(
        String key,
        @Nullable String value,
        boolean dir,
        @Nullable Instant expiration,
        long ttlSeconds,
        @Nullable List<V2Node> nodes,
        long modifiedIndex,
        long createdIndex) {
    public V2Node {
        nodes = nodes == null ? null : List.copyOf(nodes);
    }

    V2Node withNodes(List<V2Node> children) {
        return new V2Node(key, value, dir, expiration, ttlSeconds, children, modifiedIndex, createdIndex);
    }

    V2Node withModifiedIndex(long index) {
        return new V2Node(key, value, dir, expiration, ttlSeconds, nodes, index, createdIndex);
    }
}
