package dev.cetera.lease;

/// How a new leader spreads the ends of many leases, which it lets begin afresh all at once, and how leases are
/// checkpointed. Immutable.
///
/// @param spreadFrom      so many leases; with fewer than are revoked in a second there is no pile to avoid
/// @param endingPerSecond it lets end within one second at most
/// @param checkpointSeconds the interval between checkpoints; shorter leases get none
/// @param persistCheckpoints whether checkpoints are stored in the backend at every cluster version
public record LeaseLimits(int spreadFrom, int endingPerSecond, long checkpointSeconds, boolean persistCheckpoints) {
    /// As in etcd.
    private static final long CHECKPOINT_SECONDS = 300;

    /// Three quarters of what a leader revokes in a second, so that leases which end anyhow are not held up behind a
    /// pile.
    public static final LeaseLimits DEFAULTS = new LeaseLimits(1000, 750);

    public LeaseLimits {
        if (endingPerSecond < 1) {
            throw new IllegalArgumentException("lease limits would prevent all expiry");
        }
    }

    /// With etcd's checkpoint settings.
    public LeaseLimits(int spreadFrom, int endingPerSecond) {
        this(spreadFrom, endingPerSecond, CHECKPOINT_SECONDS, false);
    }

    public LeaseLimits withCheckpointSeconds(long seconds) {
        return new LeaseLimits(spreadFrom, endingPerSecond, seconds, persistCheckpoints);
    }

    public LeaseLimits withPersistCheckpoints(boolean persist) {
        return new LeaseLimits(spreadFrom, endingPerSecond, checkpointSeconds, persist);
    }
}
