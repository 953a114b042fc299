package dev.cetera.client.leasing;

import dev.cetera.client.AsyncKV;
import dev.cetera.client.DeadlineException;
import dev.cetera.client.EtcdException;
import java.time.Duration;

/// The deadline of an operation, covering all its requests and waits.
///
/// @param timeoutNanos the timeout, measured from the start; [#NONE] for none
record OperationDeadline(long startNanos, long timeoutNanos) {
    static final long NONE = Long.MAX_VALUE;

    static OperationDeadline of(long timeoutNanos) {
        return new OperationDeadline(System.nanoTime(), timeoutNanos);
    }

    long remainingNanos() {
        return timeoutNanos == NONE ? NONE : timeoutNanos - (System.nanoTime() - startNanos);
    }

    /// Returns a view of a KV whose timeout is the remaining time.
    ///
    /// @throws DeadlineException if the deadline has expired
    AsyncKV applyTo(AsyncKV kv) {
        long remaining = remainingNanos();
        if (remaining <= 0) {
            throw DeadlineException.of(EtcdException.Fate.NOT_APPLIED);
        }
        return remaining == NONE ? kv : kv.within(Duration.ofNanos(remaining));
    }
}
