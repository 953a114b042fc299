package dev.cetera.lab.sim.host;

import dev.cetera.lab.sim.event.EventQueue;
/// The lasting condition of the disk under a member's WAL or backend.

public enum DiskCondition {
    FAST(0),
    SYNC_400_MS(400),
    SYNC_1200_MS(1_200),
    SYNC_2500_MS(2_500),
    SYNC_6_S(6_000),
    HUNG(1_000_000),
    FULL(0);

    public final long syncNanos;

    DiskCondition(long syncMillis) {
        syncNanos = syncMillis * EventQueue.MILLISECOND;
    }
}
