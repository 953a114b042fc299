package dev.cetera.console.service;

import dev.cetera.prometheus.MemberMetrics.Sample;
import java.util.Iterator;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// The series that the console charts, from one response of a member's `/metrics`. Immutable once parsed.
final class MetricsSample {
    static final String UNKNOWN_PROGRAM = "unknown";

    private static final Pattern BOUND = Pattern.compile("le=\"(\\+Inf|[-+.\\deE]+)\"");
    private static final int MAX_BUCKETS = 200;
    private static final double QUANTILE = 0.99;

    private final long timeMillis;
    private final NavigableMap<Double, Double> latency = new TreeMap<>();
    private final NavigableMap<Double, Double> fsync = new TreeMap<>();
    private double requests;
    private double leaderChanges;
    private long quota;
    private String program = UNKNOWN_PROGRAM;

    /// A member's request rate and latency quantiles between two samples. A quantile is null if there were no
    /// observations.
    record Rates(
            @Nullable Double requestsPerSecond,
            @Nullable Double latencySeconds,
            @Nullable Double fsyncSeconds) {}

    /// Parses Prometheus' text format.
    MetricsSample(long timeMillis, Iterator<String> lines) {
        this.timeMillis = timeMillis;
        lines.forEachRemaining(
                line -> Sample.parse(line).ifPresent(sample -> add(sample.name(), sample.labels(), sample.value())));
    }

    private void add(String name, String labels, double value) {
        switch (name) {
            case "grpc_server_started_total" -> requests += value;
            case "etcd_server_leader_changes_seen_total" -> leaderChanges = value;
            case "etcd_server_quota_backend_bytes" -> quota = (long) value;
            case "etcd_server_go_version" ->
                program = labels.contains("=\"java") ? "cetera" : labels.contains("=\"go") ? "etcd" : UNKNOWN_PROGRAM;
            case "etcd_disk_wal_fsync_duration_seconds_bucket" -> addBucket(fsync, labels, value);
            case "grpc_server_handling_seconds_bucket" -> {
                if (labels.contains("grpc_type=\"unary\"")) {
                    addBucket(latency, labels, value);
                }
            }
            default -> {}
        }
    }

    private static void addBucket(NavigableMap<Double, Double> histogram, String labels, double count) {
        var bound = BOUND.matcher(labels);
        if (bound.find() && histogram.size() < MAX_BUCKETS) {
            histogram.merge(Double.valueOf(bound.group(1).replace("+Inf", "Infinity")), count, Double::sum);
        }
    }

    /// Returns `cetera`, `etcd` or `unknown`, by the runtime that the member names.
    String program() {
        return program;
    }

    long quota() {
        return quota;
    }

    double leaderChanges() {
        return leaderChanges;
    }

    /// Returns whether the member exports request durations, which etcd does only with `--metrics=extensive`.
    boolean hasLatency() {
        return !latency.isEmpty();
    }

    Rates since(@Nullable MetricsSample earlier) {
        // Counters reset when a member restarts.
        if (earlier == null || requests < earlier.requests || timeMillis <= earlier.timeMillis) {
            return new Rates(null, null, null);
        }
        return new Rates(
                (requests - earlier.requests) * 1000 / (timeMillis - earlier.timeMillis),
                quantile(latency, earlier.latency),
                quantile(fsync, earlier.fsync));
    }

    /// Interpolates within a bucket, as Prometheus' `histogram_quantile` does.
    private static @Nullable Double quantile(
            NavigableMap<Double, Double> current, NavigableMap<Double, Double> earlier) {
        double infinity = Double.POSITIVE_INFINITY;
        double rank = QUANTILE * (current.getOrDefault(infinity, 0.0) - earlier.getOrDefault(infinity, 0.0));
        if (rank <= 0) {
            return null;
        }
        double lowerBound = 0;
        double countBelow = 0;
        for (var bucket : current.headMap(infinity, false).entrySet()) {
            double count = bucket.getValue() - earlier.getOrDefault(bucket.getKey(), 0.0);
            if (count >= rank) {
                return lowerBound + (bucket.getKey() - lowerBound) * (rank - countBelow) / (count - countBelow);
            }
            lowerBound = bucket.getKey();
            countBelow = count;
        }
        return lowerBound;
    }
}
