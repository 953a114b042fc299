package dev.cetera.lease;

/// Settings for lease checkpoints, and for spreading out expiries after a new leader has refreshed all leases at once.
/// Immutable.
///
/// @param spreadThreshold the number of leases from which expiries are spread; fewer than can be revoked in a second
///     cause no pileup
/// @param maxExpiriesPerSecond the maximum number of expiries scheduled within one second
/// @param checkpointIntervalSeconds the interval between checkpoints; shorter leases get none
/// @param persistCheckpoints whether checkpoints are stored in the backend at every cluster version
public record LeaseLimits(
        int spreadThreshold, int maxExpiriesPerSecond, long checkpointIntervalSeconds, boolean persistCheckpoints) {
    /// As in etcd.
    private static final long CHECKPOINT_SECONDS = 300;

    /// Schedules expiries at three quarters of the leader's revoke rate, so that other expiring leases are not
    /// delayed by a pileup.
    public static final LeaseLimits DEFAULTS = new LeaseLimits(1000, 750);

    public LeaseLimits {
        if (maxExpiriesPerSecond < 1) {
            throw new IllegalArgumentException("lease limits would prevent all expiry");
        }
    }

    /// Uses etcd's checkpoint settings.
    public LeaseLimits(int spreadThreshold, int maxExpiriesPerSecond) {
        this(spreadThreshold, maxExpiriesPerSecond, CHECKPOINT_SECONDS, false);
    }

    public LeaseLimits withCheckpointIntervalSeconds(long seconds) {
        return new LeaseLimits(spreadThreshold, maxExpiriesPerSecond, seconds, persistCheckpoints);
    }

    public LeaseLimits withPersistCheckpoints(boolean persist) {
        return new LeaseLimits(spreadThreshold, maxExpiriesPerSecond, checkpointIntervalSeconds, persist);
    }
}
