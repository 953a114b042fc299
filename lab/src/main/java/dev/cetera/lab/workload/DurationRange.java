package dev.cetera.lab.workload;

import java.time.Duration;
import java.util.Random;

/// A range of durations. Immutable.
///
/// @param least the minimum in nanoseconds, at least 0
/// @param most the maximum in nanoseconds, inclusive
public record DurationRange(long least, long most) {
    public DurationRange {
        if (least < 0 || most < least) {
            throw new IllegalArgumentException("invalid duration range: " + least + " to " + most);
        }
    }

    public static DurationRange of(Duration least, Duration most) {
        return new DurationRange(least.toNanos(), most.toNanos());
    }

    public static DurationRange ofMillis(long least, long most) {
        return of(Duration.ofMillis(least), Duration.ofMillis(most));
    }

    /// Returns a random duration in the range, skewed toward short ones.
    long any(Random random) {
        double skewed = random.nextDouble();
        return least + (long) ((most - least) * skewed * skewed);
    }
}
