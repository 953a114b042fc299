package dev.cetera.testkit;

import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/// Waits, with a deadline, for a condition that another thread or process brings about.
public final class Await {
    private static final long MIN_POLL_NANOS = 5_000_000;
    private static final long MAX_POLL_NANOS = 100_000_000;

    /// The pause is this fraction of the time waited so far. Many conditions are requests to a process that is
    /// starting, and frequent polls take its CPU.
    private static final int POLL_DIVISOR = 25;

    private Await() {}

    /// Polls until `condition` is true. An exception from the condition counts as false, and becomes the cause of the
    /// [AssertionError] if the timeout expires.
    public static void await(String description, Duration timeout, Callable<Boolean> condition) {
        long startNanos = System.nanoTime();
        @Nullable Exception lastError = null;
        do {
            try {
                if (condition.call()) {
                    return;
                }
                lastError = null;
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new AssertionError(description + ": interrupted while waiting", e);
            } catch (Exception e) {
                lastError = e;
            }
            LockSupport.parkNanos(Math.min(
                    Math.max((System.nanoTime() - startNanos) / POLL_DIVISOR, MIN_POLL_NANOS), MAX_POLL_NANOS));
        } while (System.nanoTime() - startNanos < timeout.toNanos());
        throw new AssertionError(description + ": not within " + timeout, lastError);
    }
}
