package dev.cetera.client;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/// A handle to a lease that the client is keeping alive.
public interface KeepAlive extends AutoCloseable {
    /// Returns the lease ID.
    long leaseId();

    /// Returns whether the lease can still be relied on, according to the local clock.
    boolean isAlive();

    /// Returns whether half of the TTL has passed without a renewal, according to the local clock.
    default boolean isAtRisk() {
        return !isAlive();
    }

    /// Returns how long [#isAlive] stays true without another renewal. It is zero if that is unknown.
    default Duration remaining() {
        return Duration.ZERO;
    }

    /// Returns a future that completes with the cause when the lease is lost, no later than the call of
    /// [LeaseListener#onLost]. It never completes if this handle is closed first.
    CompletableFuture<EtcdException> lost();

    /// Stops renewing the lease. The lease itself remains until it expires or is revoked.
    @Override
    void close();
}
