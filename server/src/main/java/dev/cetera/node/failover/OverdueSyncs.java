package dev.cetera.node.failover;

/// Detects a disk that makes progress, but exceeds a limit with every sync. One long sync is not enough.
/// Confined to the "raft" loop.
final class OverdueSyncs {
    private final int limitTicks;
    private final Thresholds thresholds;
    private long lastStep;
    private long stepTicks;
    private long idleTicks;

    /// The consecutive overdue syncs, possibly including the pending one, and their total duration.
    private long count;

    private long totalTicks;

    OverdueSyncs(int limitTicks, Thresholds thresholds) {
        this.limitTicks = limitTicks;
        this.thresholds = thresholds;
    }

    /// Records one tick.
    ///
    /// @param step 0 if no sync is pending, and otherwise a number that changes with each completed one
    void tick(long step) {
        idleTicks = step == 0 ? idleTicks + 1 : 0;
        boolean wasPrompt = lastStep != 0 && step != lastStep && stepTicks <= limitTicks;
        // Nothing would show that an idle disk has recovered. Fast syncs also pass between two ticks.
        if (wasPrompt || idleTicks >= limitTicks) {
            count = 0;
            totalTicks = 0;
        }
        stepTicks = step == lastStep ? stepTicks + 1 : 1;
        lastStep = step;
        if (step != 0) {
            totalTicks++;
            count += stepTicks == limitTicks + 1L ? 1 : 0;
        }
    }

    /// Returns whether all syncs have been overdue for the request timeout.
    boolean isLasting() {
        return count >= 2 && totalTicks >= thresholds.hung();
    }
}
