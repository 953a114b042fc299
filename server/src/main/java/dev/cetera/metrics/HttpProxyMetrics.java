package dev.cetera.metrics;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/// The metrics of the v2 proxy, under etcd's names. Thread-safe.
public final class HttpProxyMetrics {
    /// The methods with their own label value. All others share one, because clients can send any method.
    private static final Set<String> METHODS = Set.of("GET", "HEAD", "PUT", "POST", "DELETE");

    public final Registry registry = new Registry();

    private final Map<List<String>, Counter> counters = new ConcurrentHashMap<>();
    private final Map<String, Histogram> durations = new ConcurrentHashMap<>();

    public HttpProxyMetrics() {
        ProcessMetrics.register(registry);
    }

    public void recordReceived(String method) {
        increment("requests_total", "Requests received.", "method", label(method));
    }

    /// Records that a member's response has begun.
    public void recordHandled(String method, int status, long nanos) {
        increment(
                "handled_total",
                "Requests that a member responded to.",
                "code",
                Integer.toString(status),
                "method",
                label(method));
        durations
                .computeIfAbsent(
                        label(method),
                        label -> registry.histogram(
                                "etcd_proxy_handling_duration_seconds",
                                "Time until a member's response began.",
                                Histogram.seconds(0.0005, 13),
                                "method",
                                label))
                .observeNanos(nanos);
    }

    /// Records a failed attempt or request.
    ///
    /// @param error `zero_endpoints`, `failed_sending_request` or `failed_getting_response`
    public void recordDropped(String method, String error) {
        increment(
                "dropped_total",
                "Requests that no member responded to.",
                "method",
                label(method),
                "proxying_error",
                error);
    }

    private static String label(String method) {
        return METHODS.contains(method) ? method : "OTHER";
    }

    private void increment(String name, String help, String... labels) {
        counters.computeIfAbsent(
                        List.of(name, String.join(",", labels)),
                        _ -> registry.counter("etcd_proxy_" + name, help, labels))
                .increment();
    }
}
