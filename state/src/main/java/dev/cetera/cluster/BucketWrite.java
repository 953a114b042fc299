package dev.cetera.cluster;

import org.jspecify.annotations.Nullable;

/// A row to write to the backend, or to delete if `value` is null.
public record BucketWrite(Table table, byte[] key, byte @Nullable [] value) {
    /// The membership buckets. Only later releases read them; 3.2 to 3.4 never do.
    public enum Table {
        MEMBERS,
        MEMBERS_REMOVED,
        CLUSTER
    }
}
