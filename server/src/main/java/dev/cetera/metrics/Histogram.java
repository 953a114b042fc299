package dev.cetera.metrics;

import java.util.Arrays;
import java.util.Locale;
import java.util.concurrent.atomic.DoubleAdder;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.DoubleStream;
import java.util.stream.Stream;

/// A distribution of durations over buckets, most of which double in size. Thread-safe and contention-free.
public final class Histogram {
    private final double[] bounds;
    private final long[] boundNanos;
    private final LongAdder[] buckets;

    /// A double, because the summed lifetimes of streams would overflow a long.
    private final DoubleAdder sumNanos = new DoubleAdder();

    private final double unitsPerNano;

    private Histogram(double[] bounds, double unitsPerNano) {
        this.bounds = bounds;
        this.boundNanos = Arrays.stream(bounds)
                .mapToLong(bound -> Math.round(bound / unitsPerNano))
                .toArray();
        this.buckets = Stream.generate(LongAdder::new).limit(bounds.length + 1).toArray(LongAdder[]::new);
        this.unitsPerNano = unitsPerNano;
    }

    private static double[] exponentialBounds(double first, int count) {
        return DoubleStream.iterate(first, bound -> bound * 2).limit(count).toArray();
    }

    /// Returns a histogram with bucket bounds of `first`, `2 * first`, ... seconds.
    static Histogram seconds(double first, int count) {
        return new Histogram(exponentialBounds(first, count), 1e-9);
    }

    /// Returns a histogram with bucket bounds of `first`, `2 * first`, ... milliseconds.
    static Histogram milliseconds(double first, int count) {
        return new Histogram(exponentialBounds(first, count), 1e-6);
    }

    /// Returns a histogram with the default buckets of the Prometheus client libraries, in seconds.
    static Histogram withDefaultBuckets() {
        return new Histogram(new double[] {0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10}, 1e-9);
    }

    public void observeNanos(long nanos) {
        observeNanos(nanos, 1);
    }

    /// Records the same duration several times.
    void observeNanos(long nanos, int times) {
        if (times == 0) {
            return;
        }
        int i = 0;
        while (i < boundNanos.length && nanos > boundNanos[i]) {
            i++;
        }
        buckets[i].add(times);
        sumNanos.add((double) nanos * times);
    }

    /// Writes `name_bucket`, `name_sum` and `name_count`.
    ///
    /// @param labels the formatted labels with a trailing comma, such as `a="b",`; may be empty
    void write(StringBuilder out, String name, String labels) {
        long cumulative = 0;
        for (int i = 0; i < bounds.length; i++) {
            cumulative += buckets[i].sum();
            writeBucket(out, name, labels, formatBound(bounds[i]), cumulative);
        }
        cumulative += buckets[bounds.length].sum();
        writeBucket(out, name, labels, "+Inf", cumulative);
        var labelSet = labels.isEmpty() ? "" : "{" + labels.substring(0, labels.length() - 1) + "}";
        out.append(name).append("_sum").append(labelSet).append(' ');
        out.append(Registry.formatNumber(sumNanos.sum() * unitsPerNano)).append('\n');
        out.append(name)
                .append("_count")
                .append(labelSet)
                .append(' ')
                .append(cumulative)
                .append('\n');
    }

    /// Formats a bound as Go does, with an exponent from a million on, because queries match the label as text.
    private static String formatBound(double bound) {
        return bound < 1e6
                ? Registry.formatNumber(bound)
                : String.format(Locale.ROOT, "%.14e", bound).replaceFirst("\\.?0*e", "e");
    }

    private static void writeBucket(StringBuilder out, String name, String labels, String bound, long count) {
        out.append(name)
                .append("_bucket{")
                .append(labels)
                .append("le=\"")
                .append(bound)
                .append("\"} ");
        out.append(count).append('\n');
    }
}
