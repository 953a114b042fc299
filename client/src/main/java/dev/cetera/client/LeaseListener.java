package dev.cetera.client;

/// Callbacks for a lease that is being kept alive, invoked on one thread at a time.
@FunctionalInterface
public interface LeaseListener {
    /// Called after each successful renewal.
    default void onRenewed(Lease.KeepAliveResponse renewal) {}

    /// Called when half of the TTL has passed without a renewal. [#onRenewed] or [#onLost] follows.
    default void onAtRisk() {}

    /// Called when renewals continue on a new stream, after the earlier one has failed.
    default void onResumed(long leaseId) {}

    /// Called if the cluster turns out to have been restored with this lease. It is still renewed, but its keys may be
    /// gone.
    default void onHistoryChanged(HistoryChangedException cause) {}

    /// Called when the lease is gone or must be presumed gone. By the local clock, and with a safety margin, this
    /// happens before the cluster can give anything that the lease held to another client. It is called once and is
    /// the last callback. A busy application executor delays it, but does not delay [KeepAlive#lost] or
    /// [KeepAlive#isAlive].
    void onLost(EtcdException cause);
}
