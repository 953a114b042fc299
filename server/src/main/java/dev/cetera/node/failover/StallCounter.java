package dev.cetera.node.failover;

/// Counts the consecutive ticks at which work was pending and made no progress. Confined to the "raft" loop.
final class StallCounter {
    private long lastProgress;
    private long ticks;

    /// Records one tick.
    ///
    /// @param progress a number that changes whenever the work advances
    void tick(boolean isPending, long progress) {
        ticks = isPending && progress == lastProgress ? ticks + 1 : 0;
        lastProgress = progress;
    }

    long ticks() {
        return ticks;
    }
}
