package dev.cetera.metrics;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiFunction;

/// The durations of requests by operation and result, and the lease counters. A series with labels appears with its
/// first observation. Thread-safe.
public final class RequestMetrics {
    public final Counter leasesGranted;
    public final Counter leasesRenewed;
    public final Counter leasesRevoked;

    /// The TTLs of granted leases.
    public final Histogram leaseTtl;

    private final Durations applies;
    private final Durations requests;
    private final Durations ranges;

    /// One histogram per operation and result.
    private static final class Durations {
        private final Map<String, Histogram> succeeded = new ConcurrentHashMap<>();
        private final Map<String, Histogram> failed = new ConcurrentHashMap<>();
        private final BiFunction<String, String, Histogram> histogramFactory;

        Durations(BiFunction<String, String, Histogram> histogramFactory) {
            this.histogramFactory = histogramFactory;
        }

        void observe(String operation, boolean success, long nanos) {
            var series = success ? succeeded : failed;
            var histogram = series.get(operation);
            if (histogram == null) {
                histogram = series.computeIfAbsent(
                        operation, _ -> histogramFactory.apply(operation, String.valueOf(success)));
            }
            histogram.observeNanos(nanos);
        }
    }

    RequestMetrics(Registry registry) {
        leasesGranted = registry.counter("etcd_debugging_lease_granted_total", "Leases granted.");
        leasesRenewed =
                registry.counter("etcd_debugging_lease_renewed_total", "Leases renewed by this member as leader.");
        leasesRevoked = registry.counter("etcd_debugging_lease_revoked_total", "Leases revoked.");
        leaseTtl = registry.histogram(
                "etcd_debugging_lease_ttl_total", "TTLs of granted leases.", Histogram.seconds(1, 24));
        applies = new Durations((operation, success) -> registry.histogram(
                "etcd_server_apply_duration_seconds",
                "Durations of applying entries.",
                Histogram.seconds(0.0001, 20),
                "op",
                operation,
                "success",
                success,
                "version",
                "v3"));
        requests = new Durations((operation, success) -> registry.histogram(
                "etcd_server_request_duration_seconds",
                "Durations of requests, including consensus.",
                Histogram.seconds(0.001, 14),
                "success",
                success,
                "type",
                operation));
        ranges = new Durations((_, success) -> registry.histogram(
                "etcd_server_range_duration_seconds",
                "Durations of reading ranges from the store.",
                Histogram.seconds(0.0001, 20),
                "success",
                success));
    }

    public void recordApply(String operation, boolean success, long nanos) {
        applies.observe(operation, success, nanos);
    }

    public void recordRequest(String operation, boolean success, long nanos) {
        requests.observe(operation, success, nanos);
    }

    public void recordRange(boolean success, long nanos) {
        ranges.observe("", success, nanos);
    }
}
