package dev.cetera.schema;

import org.jspecify.annotations.Nullable;

/// An uncommitted put or delete of one key. Immutable; compared by identity.
///
/// @see PendingChanges
final class Change {
    /// The heap overhead of a change, excluding its key and value: objects, and entries in lists and maps.
    private static final long OBJECT_BYTES = 128;

    final Bucket bucket;
    final byte[] key;
    /// Null to remove the key.
    final byte @Nullable [] value;

    Change(Bucket bucket, byte[] key, byte @Nullable [] value) {
        this.bucket = bucket;
        this.key = key;
        this.value = value;
    }

    /// Returns the estimated heap usage.
    long bytes() {
        return OBJECT_BYTES + key.length + (value == null ? 0 : value.length);
    }
}
