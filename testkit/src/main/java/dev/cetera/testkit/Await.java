package dev.cetera.testkit;

import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/// Waits, with a deadline, for a condition that another thread or process brings about.
public final class Await {
    private static final long POLL_NANOS = 5_000_000;

    private Await() {}

    /// Polls until `condition` is true. An exception from the condition counts as false, and becomes the cause of
    /// the [AssertionError] if `deadline` passes.
    public static void await(String what, Duration deadline, Callable<Boolean> condition) {
        long start = System.nanoTime();
        @Nullable Exception last = null;
        do {
            try {
                if (condition.call()) {
                    return;
                }
                last = null;
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new AssertionError(what + ": interrupted while waiting", e);
            } catch (Exception e) {
                last = e;
            }
            LockSupport.parkNanos(POLL_NANOS);
        } while (System.nanoTime() - start < deadline.toNanos());
        throw new AssertionError(what + ": not within " + deadline, last);
    }
}
