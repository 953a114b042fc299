package dev.cetera.testkit;

import java.util.stream.LongStream;

/// Supplies the seeds of a randomized test: its fixed ones, preceded by the one in the system property
/// `test.seed`, if that is set. `bin/lab test` sets it to a fresh seed, and finds the tests by their import of
/// this class.
///
/// The fixed seeds always run, so a test may assert that they reached enough cases together.
public final class Seeds {
    private Seeds() {}

    /// The body of a test for one seed.
    @FunctionalInterface
    public interface Body {
        void run(long seed) throws Exception;
    }

    /// Returns the seeds for a test whose fixed seeds are `fixed`.
    public static long[] of(long... fixed) {
        String value = System.getProperty("test.seed");
        if (value == null) {
            return fixed.clone();
        }
        long extra = Long.parseLong(value);
        return LongStream.concat(LongStream.of(extra), LongStream.of(fixed).filter(seed -> seed != extra))
                .toArray();
    }

    /// Returns the seeds for a test whose fixed seeds are `from` to `to` - 1.
    public static long[] range(long from, long to) {
        return of(LongStream.range(from, to).toArray());
    }

    /// Runs `body` with each seed of `range(0, count)`. A failure reports its seed.
    public static void forEach(long count, Body body) {
        for (long seed : range(0, count)) {
            try {
                body.run(seed);
            } catch (Exception | AssertionError e) {
                throw new AssertionError("seed " + seed + " (replay: -Dtest.seed=" + seed + "): " + e.getMessage(), e);
            }
        }
    }
}
