package dev.cetera.lease;

import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/// One lease. Guarded by the lock of the [Lessor] it belongs to.
final class Lease {
    /// The deadline of every lease on a member that is not the primary.
    static final long FOREVER = Long.MAX_VALUE;

    static final long NOT_HELD = Long.MIN_VALUE;

    static final int NOT_QUEUED = -1;

    final long id;
    final long ttlSeconds;

    /// The expiry time on the primary's monotonic clock; [#FOREVER] on other members.
    long deadlineNanos = FOREVER;

    /// Expiry is deferred until this time for a pending renewal that arrived before the deadline; [#NOT_HELD] if
    /// there is none.
    long heldUntilNanos = NOT_HELD;

    /// The remaining TTL according to the last applied checkpoint; 0 for none.
    long checkpointSeconds;

    /// Whether its row in the backend holds a checkpoint.
    boolean checkpointStored;

    /// The primary's last checkpoint round that included this lease; reset to 0 when a later clearing entry is applied.
    long checkpointRound;

    /// Whether its revocation is in flight.
    boolean ended;

    /// Position in [LeaseExpiryHeap], which alone writes it.
    int slot = NOT_QUEUED;

    /// The attached keys. Null if empty, to save memory: most leases in a large cluster have few keys or none.
    private @Nullable TreeSet<Key> keys;

    Lease(long id, long ttlSeconds) {
        this.id = id;
        this.ttlSeconds = ttlSeconds;
    }

    /// Returns the TTL from which a new primary counts down.
    long startSeconds() {
        return checkpointSeconds > 0 ? Math.min(checkpointSeconds, ttlSeconds) : ttlSeconds;
    }

    /// Returns whether the deadline has passed.
    boolean due(long nowNanos) {
        return deadlineNanos != FOREVER && deadlineNanos <= nowNanos;
    }

    /// Returns whether the lease must be revoked and can no longer be renewed.
    boolean expired(long nowNanos) {
        return ended || (due(nowNanos) && heldUntilNanos <= nowNanos);
    }

    void attach(Key key) {
        if (keys == null) {
            keys = new TreeSet<>();
        }
        keys.add(key);
    }

    void detach(Key key) {
        if (keys != null && keys.remove(key) && keys.isEmpty()) {
            keys = null;
        }
    }

    /// Returns the first attached key at or after `from`, or null.
    byte @Nullable [] nextKey(byte[] from) {
        var next = keys == null ? null : keys.ceiling(new Key(from));
        return next == null ? null : next.bytes();
    }

    int size() {
        return keys == null ? 0 : keys.size();
    }

    /// Returns a sorted copy of the attached keys.
    List<byte[]> keys() {
        if (keys == null) {
            return List.of();
        }
        var sorted = new ArrayList<byte[]>(keys.size());
        keys.forEach(key -> sorted.add(key.bytes()));
        return sorted;
    }
}
