package dev.cetera.ctl.check;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/// Collects request latencies and errors. Guarded by its own lock.
public final class LatencySamples {
    @GuardedBy("this")
    private final List<Long> latencies = new ArrayList<>();

    @GuardedBy("this")
    private final Map<String, Integer> errors = new TreeMap<>();

    public synchronized void recordSuccess(long latencyNanos) {
        latencies.add(latencyNanos);
    }

    public synchronized void recordFailure(String reason) {
        errors.merge(reason, 1, Integer::sum);
    }

    /// Statistics of the successful requests. Failed requests are counted only in `errors`.
    ///
    /// @param perSecond the throughput, in requests per second
    /// @param slowestSeconds the highest latency, in seconds
    /// @param stddevSeconds the standard deviation, in seconds
    public record Summary(double perSecond, double slowestSeconds, double stddevSeconds, Map<String, Integer> errors) {
        public Summary {
            errors = Map.copyOf(errors);
        }
    }

    /// Summarizes all samples.
    ///
    /// @param durationNanos the duration of the run
    public synchronized Summary summary(long durationNanos) {
        double slowestSeconds =
                latencies.stream().mapToLong(Long::longValue).max().orElse(0) / 1e9;
        double mean = latencies.stream().mapToLong(Long::longValue).average().orElse(0) / 1e9;
        double variance = latencies.stream()
                .mapToDouble(latencyNanos -> Math.pow(latencyNanos / 1e9 - mean, 2))
                .average()
                .orElse(0);
        return new Summary(latencies.size() / (durationNanos / 1e9), slowestSeconds, Math.sqrt(variance), errors);
    }
}
