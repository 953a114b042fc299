package dev.cetera.client.concurrency;

import dev.cetera.client.CanceledException;
import dev.cetera.client.ClientException;
import dev.cetera.client.DeadlineException;
import dev.cetera.client.EtcdException;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/// Bounds waiting and retries: they continue while the session is alive, up to an optional timeout.
///
/// @param timeoutNanos the timeout, measured from the start; [Long#MAX_VALUE] for none
record SessionDeadline(Session session, long startNanos, long timeoutNanos) {
    /// The timeout of one attempt, which bounds the delay that an unresponsive member causes.
    private static final long ATTEMPT_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(10);

    private static final long BACKOFF_MILLIS = 50;

    static SessionDeadline of(Session session) {
        return new SessionDeadline(session, System.nanoTime(), Long.MAX_VALUE);
    }

    static SessionDeadline of(Session session, Duration timeout) {
        return new SessionDeadline(session, System.nanoTime(), Waits.nanos(timeout));
    }

    /// Returns the remaining time, up to the given maximum.
    ///
    /// @throws ClientException if the session is lost
    /// @throws DeadlineException if the deadline has expired
    Duration remaining(long maxNanos) {
        if (!session.isOwnLeaseAlive()) {
            throw new ClientException(ClientException.Reason.LOCK_LOST);
        }
        long remainingNanos = timeoutNanos - (System.nanoTime() - startNanos);
        if (remainingNanos <= 0) {
            throw DeadlineException.of(EtcdException.Fate.NOT_APPLIED);
        }
        return Duration.ofNanos(Math.min(remainingNanos, maxNanos));
    }

    /// Retries a function until it succeeds or fails permanently. Its argument is the timeout of the attempt.
    <T> T retry(Function<Duration, T> attempt) {
        while (true) {
            var attemptTimeout = remaining(ATTEMPT_TIMEOUT_NANOS);
            try {
                return RecipeRequests.send(() -> attempt.apply(attemptTimeout));
            } catch (EtcdException e) {
                if (!e.mayPass()) {
                    throw e;
                }
                backOff();
            }
        }
    }

    private static void backOff() {
        try {
            Thread.sleep(BACKOFF_MILLIS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw CanceledException.of(EtcdException.Fate.UNKNOWN);
        }
    }
}
