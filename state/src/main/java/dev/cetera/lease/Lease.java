package dev.cetera.lease;

/// One lease. Guarded by the lock of the [Lessor] it belongs to.
final class Lease {
    /// The deadline of every lease on a member that is not the primary.
    static final long FOREVER = Long.MAX_VALUE;

    static final long NOT_HELD = Long.MIN_VALUE;

    static final int NOT_QUEUED = -1;

    final long id;
    final long ttlSeconds;

    /// The store's revision at the grant; -1 for a restored lease. An older key with this lease ID belongs to a lease
    /// that was missing from the backend. As in etcd, it stays unattached until the next restart.
    final long grantRevision;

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
    boolean revoking;

    /// Position in [LeaseExpiryHeap], which alone writes it.
    int heapIndex = NOT_QUEUED;

    Lease(long id, long ttlSeconds, long grantRevision) {
        this.id = id;
        this.ttlSeconds = ttlSeconds;
        this.grantRevision = grantRevision;
    }

    /// Returns the TTL from which a new primary counts down.
    long initialTtlSeconds() {
        return checkpointSeconds > 0 ? Math.min(checkpointSeconds, ttlSeconds) : ttlSeconds;
    }

    /// Returns whether the deadline has passed.
    boolean isDue(long nowNanos) {
        return deadlineNanos != FOREVER && deadlineNanos <= nowNanos;
    }

    /// Returns whether the lease must be revoked and can no longer be renewed.
    boolean isExpired(long nowNanos) {
        return revoking || (isDue(nowNanos) && heldUntilNanos <= nowNanos);
    }
}
