package dev.cetera.lab.sim;

/// The lasting condition of the disk under a member's WAL or backend.
public enum DiskCondition {
    FAST(0),
    SYNC_400_MS(400),
    SYNC_2_S(2_000),
    SYNC_6_S(6_000),
    HUNG(1_000_000),
    FULL(0);

    final long syncNanos;

    DiskCondition(long syncMillis) {
        syncNanos = syncMillis * EventQueue.MILLISECOND;
    }
}
