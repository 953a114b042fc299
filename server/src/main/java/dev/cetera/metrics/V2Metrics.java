package dev.cetera.metrics;

import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.DoubleSupplier;
import java.util.function.Supplier;

/// The metric families of the v2 store and of `/v2/keys`. Thread-safe.
public final class V2Metrics {
    public final AppendStats appends = new AppendStats(System::nanoTime);
    public final Counter watchRequests;

    private final Registry registry;
    private final Map<String, Counter> received = new ConcurrentHashMap<>();
    private final Map<String, Counter> failed = new ConcurrentHashMap<>();
    private final Map<String, Histogram> durations = new ConcurrentHashMap<>();
    private volatile Supplier<Map<String, Long>> storeStats = Map::of;

    V2Metrics(Registry registry) {
        this.registry = registry;
        var prefix = "etcd_debugging_store_";
        watchRequests = registry.counter(prefix + "watch_requests_total", "Watch requests to the v2 store.");
        registry.gauge(prefix + "watchers", "Watchers of the v2 store.").bind(sum("watchers"));
        registry.counter(prefix + "expires_total", "Expired keys of the v2 store.", sum("expireCount"));
        registry.counter(
                prefix + "reads_total",
                "Reads of the v2 store.",
                sum("getsSuccess", "getsFail"),
                "action",
                "getRecursive");
        for (var action : List.of("set", "create", "update", "delete", "compareAndSwap", "compareAndDelete")) {
            var stat = action.equals("set") ? "sets" : action;
            registry.counter(
                    prefix + "writes_total",
                    "Writes to the v2 store.",
                    sum(stat + "Success", stat + "Fail"),
                    "action",
                    action);
        }
    }

    private DoubleSupplier sum(String... names) {
        return () -> {
            var stats = storeStats.get();
            return List.of(names).stream()
                    .mapToDouble(name -> stats.getOrDefault(name, 0L))
                    .sum();
        };
    }

    /// Sets the source of the counts of `/v2/stats/store`.
    public void bindStoreStats(Supplier<Map<String, Long>> stats) {
        storeStats = stats;
    }

    /// Counts a request by one of the five HTTP methods of `/v2/keys`, or `QGET`.
    public void recordReceived(String method) {
        received.computeIfAbsent(
                        method,
                        _ -> registry.counter(
                                "etcd_http_received_total",
                                "Authorized v2 key requests, without watches.",
                                "method",
                                method))
                .increment();
    }

    public void recordCompleted(String method, int status, long nanos) {
        if (status >= 400) {
            failed.computeIfAbsent(
                            method + status,
                            _ -> registry.counter(
                                    "etcd_http_failed_total",
                                    "Failed v2 key requests, without watches.",
                                    "code",
                                    Integer.toString(status),
                                    "method",
                                    method))
                    .increment();
        } else {
            durations
                    .computeIfAbsent(
                            method,
                            _ -> registry.histogram(
                                    "etcd_http_successful_duration_seconds",
                                    "Duration of successful v2 key requests, without watches.",
                                    Histogram.seconds(0.0005, 13),
                                    "method",
                                    method))
                    .observeNanos(nanos);
        }
    }
}
