package dev.cetera.lab.workload;

import java.time.Duration;
import java.util.Random;

/// A range of durations. Immutable.
///
/// @param minNanos the minimum in nanoseconds, at least 0
/// @param maxNanos the maximum in nanoseconds, inclusive
public record DurationRange(long minNanos, long maxNanos) {
    public DurationRange {
        if (minNanos < 0 || maxNanos < minNanos) {
            throw new IllegalArgumentException("invalid duration range: " + minNanos + " to " + maxNanos);
        }
    }

    public static DurationRange of(Duration min, Duration max) {
        return new DurationRange(min.toNanos(), max.toNanos());
    }

    public static DurationRange ofMillis(long minMillis, long maxMillis) {
        return of(Duration.ofMillis(minMillis), Duration.ofMillis(maxMillis));
    }

    /// Returns a random duration in the range, skewed toward short ones.
    long sample(Random random) {
        double skewed = random.nextDouble();
        return minNanos + (long) ((maxNanos - minNanos) * skewed * skewed);
    }
}
