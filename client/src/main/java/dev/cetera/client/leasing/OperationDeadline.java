package dev.cetera.client.leasing;

import dev.cetera.client.AsyncKV;
import dev.cetera.client.DeadlineException;
import dev.cetera.client.EtcdException;
import java.time.Duration;

/// The deadline of an operation, covering all its requests and waits.
///
/// @param nanos the timeout, measured from the start; [#NONE] for none
record OperationDeadline(long beganNanos, long nanos) {
    static final long NONE = Long.MAX_VALUE;

    static OperationDeadline of(long nanos) {
        return new OperationDeadline(System.nanoTime(), nanos);
    }

    long leftNanos() {
        return nanos == NONE ? NONE : nanos - (System.nanoTime() - beganNanos);
    }

    /// Returns a view of a KV whose timeout is the remaining time.
    ///
    /// @throws DeadlineException if the deadline has expired
    AsyncKV in(AsyncKV all) {
        long left = leftNanos();
        if (left <= 0) {
            throw DeadlineException.of(EtcdException.Fate.NOT_APPLIED);
        }
        return left == NONE ? all : all.within(Duration.ofNanos(left));
    }
}
