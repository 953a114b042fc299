package dev.cetera.metrics;

import java.util.List;

/// Metric families that an etcd server always exports although they belong to another program. They
/// are exported as zero for dashboards that query them.
final class PlaceholderMetrics {
    private PlaceholderMetrics() {}

    static void register(Registry registry) {
        registry.counter("etcd_grpc_proxy_events_coalescing_total", "Of the gRPC proxy.");
        for (var name :
                List.of("cache_hits_total", "cache_keys_total", "cache_misses_total", "watchers_coalescing_total")) {
            registry.gauge("etcd_grpc_proxy_" + name, "Of the gRPC proxy.").set(0);
        }
    }
}
