package dev.cetera.metrics;

import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/// The results of the checks of `/livez` and `/readyz`. A check appears once it has run. Thread-safe.
public final class ProbeMetrics {
    private final Registry registry;
    private final Map<List<String>, Gauge> results = new ConcurrentHashMap<>();
    private final Map<List<String>, Counter> runs = new ConcurrentHashMap<>();

    ProbeMetrics(Registry registry) {
        this.registry = registry;
    }

    /// Records the result of one check.
    ///
    /// @param type `livez` or `readyz`
    public void recordCheck(String type, String name, boolean passed) {
        var status = passed ? "success" : "error";
        results.computeIfAbsent(
                        List.of(type, name),
                        _ -> registry.gauge(
                                "etcd_server_healthcheck",
                                "Whether the check passed last time: 1, else 0.",
                                "name",
                                name,
                                "type",
                                type))
                .set(passed ? 1 : 0);
        runs.computeIfAbsent(
                        List.of(type, name, status),
                        _ -> registry.counter(
                                "etcd_server_healthchecks_total",
                                "Runs of the check.",
                                "name",
                                name,
                                "status",
                                status,
                                "type",
                                type))
                .increment();
    }
}
