package dev.cetera.client.concurrency;

import java.time.Duration;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;

/// The pauses of an optimistic transaction between its conflicts. They are random multiples of an attempt's duration,
/// so they suit a near cluster and a distant one. The first conflict has none, because its response brings the current
/// values. Used by one thread at a time.
final class ConflictBackoff {
    private static final int MAX_DOUBLINGS = 6;
    private static final long MAX_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);

    private long attemptNanos;
    private int conflicts;

    void onAttempt() {
        attemptNanos = System.nanoTime();
    }

    /// Like [#onConflict], for a caller that reads only through its conflicts. What it has read is outdated after a
    /// pause, so every other attempt follows at once.
    Duration onConflictWithCurrentValues() {
        var pause = onConflict();
        return conflicts % 2 == 1 ? Duration.ZERO : pause;
    }

    /// Returns the pause before the next attempt.
    Duration onConflict() {
        if (conflicts++ == 0) {
            return Duration.ZERO;
        }
        long duration = Math.min(System.nanoTime() - attemptNanos, MAX_PAUSE_NANOS);
        long bound = Math.min(duration << Math.min(conflicts, MAX_DOUBLINGS), MAX_PAUSE_NANOS);
        return Duration.ofNanos(1 + ThreadLocalRandom.current().nextLong(bound + 1));
    }
}
