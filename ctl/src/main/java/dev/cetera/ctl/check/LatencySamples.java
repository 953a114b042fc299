package dev.cetera.ctl.check;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/// Collects request latencies and errors. Guarded by its own lock.
public final class LatencySamples {
    @GuardedBy("this")
    private final List<Long> nanos = new ArrayList<>();

    @GuardedBy("this")
    private final Map<String, Integer> errors = new TreeMap<>();

    public synchronized void done(long tookNanos) {
        nanos.add(tookNanos);
    }

    public synchronized void failed(String why) {
        errors.merge(why, 1, Integer::sum);
    }

    /// Statistics of the successful requests. Failed requests are counted only in `errors`.
    ///
    /// @param perSecond the throughput, in requests per second
    /// @param slowest the highest latency, in seconds
    /// @param deviation the standard deviation, in seconds
    public record Summary(double perSecond, double slowest, double deviation, Map<String, Integer> errors) {
        public Summary {
            errors = Map.copyOf(errors);
        }
    }

    /// Summarizes all samples.
    ///
    /// @param overNanos the duration of the run
    public synchronized Summary summary(long overNanos) {
        double slowest = nanos.stream().mapToLong(Long::longValue).max().orElse(0) / 1e9;
        double mean = nanos.stream().mapToLong(Long::longValue).average().orElse(0) / 1e9;
        double variance = nanos.stream()
                .mapToDouble(each -> Math.pow(each / 1e9 - mean, 2))
                .average()
                .orElse(0);
        return new Summary(nanos.size() / (overNanos / 1e9), slowest, Math.sqrt(variance), errors);
    }
}
