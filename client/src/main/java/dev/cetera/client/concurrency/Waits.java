package dev.cetera.client.concurrency;

import dev.cetera.client.CanceledException;
import dev.cetera.client.EtcdException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/// Blocks a caller for background work. An interrupt ends a wait but not the work, and the flag stays set. Stateless.
final class Waits {
    static final Duration FOREVER = Duration.ofNanos(Long.MAX_VALUE);

    /// Long enough for a healthy cluster to respond, because the caller may close its client next.
    private static final long INTERRUPTED_RELEASE_NANOS = TimeUnit.SECONDS.toNanos(1);

    private Waits() {}

    /// Converts a timeout, and saturates where [Duration#toNanos] would throw.
    static long nanos(Duration timeout) {
        return TimeUnit.NANOSECONDS.convert(timeout);
    }

    /// Returns whether the work has completed in time, or throws its failure.
    ///
    /// @throws CanceledException after an interrupt
    static boolean await(Future<?> work, Duration timeout) {
        try {
            work.get(nanos(timeout), TimeUnit.NANOSECONDS);
            return true;
        } catch (TimeoutException e) {
            return false;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw CanceledException.of(EtcdException.Fate.NOT_APPLIED);
        } catch (ExecutionException e) {
            throw e.getCause() instanceof RuntimeException cause ? cause : new IllegalStateException(e.getCause());
        }
    }

    /// Sleeps, or throws a [CanceledException] after an interrupt.
    static void sleep(Duration duration) {
        var unused = await(new CompletableFuture<>(), duration);
    }

    /// Like [#await], for the release of a resource. An interrupt only shortens the wait.
    static boolean awaitRelease(Future<?> release, Duration timeout) {
        try {
            return await(release, timeout);
        } catch (CanceledException e) {
            Thread.interrupted();
            try {
                return await(release, Duration.ofNanos(Math.min(nanos(timeout), INTERRUPTED_RELEASE_NANOS)));
            } catch (CanceledException again) {
                return false;
            } finally {
                Thread.currentThread().interrupt();
            }
        }
    }
}
