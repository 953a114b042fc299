package dev.cetera.node.failover;

/// Detects a disk that makes progress, but exceeds a limit with every sync. One long sync is not enough.
/// Confined to the "raft" loop.
final class OverdueSyncs {
    private final int limitTicks;
    private final Thresholds thresholds;
    private long syncTicks;
    private long idleTicks;

    /// The ticks for which syncs have followed each other without a pause.
    private long busyTicks;

    private long lastSyncTicks;

    /// The consecutive overdue syncs, possibly including the pending one.
    private long count;

    /// The ticks from the start of the first of them until now, and until a sync was last pending.
    private long elapsedTicks;

    private long totalTicks;

    OverdueSyncs(int limitTicks, Thresholds thresholds) {
        this.limitTicks = limitTicks;
        this.thresholds = thresholds;
    }

    /// Records one tick.
    ///
    /// @param hasCompleted whether a sync has completed since the last tick
    void tick(boolean isPending, boolean hasCompleted) {
        idleTicks = isPending ? 0 : idleTicks + 1;
        // Nothing would show that an idle disk has recovered.
        if ((hasCompleted && syncTicks <= limitTicks) || idleTicks > 2L * thresholds.hung()) {
            count = 0;
            elapsedTicks = 0;
        }
        // A follower that has dropped entries is idle until the next heartbeat.
        busyTicks = idleTicks > 2 ? 0 : busyTicks + 1;
        lastSyncTicks = hasCompleted ? syncTicks : lastSyncTicks;
        if (hasCompleted || !isPending) {
            syncTicks = 0;
        }
        if (isPending || count > 0) {
            elapsedTicks++;
        }
        if (isPending) {
            totalTicks = elapsedTicks;
            count += syncTicks++ == limitTicks ? 1 : 0;
        }
    }

    /// Returns whether all syncs have been overdue for the request timeout.
    boolean isLasting() {
        return count >= 2 && totalTicks >= thresholds.hung();
    }

    /// Returns whether the latest sync was overdue, however long ago. It is all that is known of an idle disk.
    boolean wasLastOverdue() {
        return Math.max(syncTicks, lastSyncTicks) > limitTicks;
    }

    /// Returns whether that [lasts][#isLasting], the disk is never idle, and its last sync took more than
    /// `syncLimitTicks`.
    boolean isSaturated(int syncLimitTicks) {
        return isLasting() && busyTicks >= thresholds.hung() && lastSyncTicks > syncLimitTicks;
    }
}
