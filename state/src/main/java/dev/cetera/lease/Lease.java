package dev.cetera.lease;

import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/// One lease. Guarded by the lock of the [Lessor] it belongs to.
final class Lease {
    /// Deadline of a lease that nobody counts down here.
    static final long FOREVER = Long.MAX_VALUE;

    static final long NOT_HELD = Long.MIN_VALUE;

    static final int NOT_QUEUED = -1;

    final long id;
    final long ttlSeconds;

    /// On the primary's monotonic clock; [#FOREVER] everywhere else.
    long deadlineNanos = FOREVER;

    /// Until then a renewal that came before the deadline may still count; [#NOT_HELD] when there is none.
    long heldUntilNanos = NOT_HELD;

    /// The remaining TTL according to the last applied checkpoint; 0 for none.
    long checkpointSeconds;

    /// Whether its row in the backend holds a checkpoint.
    boolean checkpointStored;

    /// The primary's last round of checkpoints that included it, until a later clearing entry is applied; else 0.
    long checkpointRound;

    /// Its revocation is on its way.
    boolean ended;

    /// Position in [LeaseExpiryHeap], which alone writes it.
    int slot = NOT_QUEUED;

    /// Null instead of empty: most leases of a big cluster hold few keys, many none.
    private @Nullable TreeSet<Key> keys;

    Lease(long id, long ttlSeconds) {
        this.id = id;
        this.ttlSeconds = ttlSeconds;
    }

    /// The TTL from which a new primary counts down.
    long startSeconds() {
        return checkpointSeconds > 0 ? Math.min(checkpointSeconds, ttlSeconds) : ttlSeconds;
    }

    /// Its time is up.
    boolean due(long nowNanos) {
        return deadlineNanos != FOREVER && deadlineNanos <= nowNanos;
    }

    /// It is to be revoked, and no renewal counts any more.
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

    /// The first that is not before another one, null for none.
    byte @Nullable [] nextKey(byte[] from) {
        var next = keys == null ? null : keys.ceiling(new Key(from));
        return next == null ? null : next.bytes();
    }

    int size() {
        return keys == null ? 0 : keys.size();
    }

    /// Sorted; a copy.
    List<byte[]> keys() {
        if (keys == null) {
            return List.of();
        }
        var sorted = new ArrayList<byte[]>(keys.size());
        keys.forEach(key -> sorted.add(key.bytes()));
        return sorted;
    }
}
