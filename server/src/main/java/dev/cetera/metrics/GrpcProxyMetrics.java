package dev.cetera.metrics;

/// The metrics of the gRPC proxy, under etcd's names where etcd has them. Thread-safe.
public final class GrpcProxyMetrics {
    private static final String PREFIX = "etcd_grpc_proxy_";

    public final Registry registry = new Registry();
    public final GrpcMetrics grpc = new GrpcMetrics(registry, Metrics.Detail.BASIC);
    public final Counter receivedBytes =
            registry.counter("etcd_network_client_grpc_received_bytes_total", "Bytes received from gRPC clients.");
    public final Counter sentBytes =
            registry.counter("etcd_network_client_grpc_sent_bytes_total", "Bytes sent to gRPC clients.");
    public final Counter cacheHits =
            registry.gaugeTypedCounter(PREFIX + "cache_hits_total", "Ranges served from the cache.");
    public final Counter cacheMisses =
            registry.gaugeTypedCounter(PREFIX + "cache_misses_total", "Serializable ranges sent to a member.");
    public final Gauge cacheKeys = registry.gauge(PREFIX + "cache_keys_total", "Responses in the cache.");
    public final Gauge watchersCoalescing =
            registry.gauge(PREFIX + "watchers_coalescing_total", "Watchers that need no upstream watch of their own.");
    public final Counter eventsCoalescing = registry.counter(
            PREFIX + "events_coalescing_total", "Events that members did not have to send, because of coalescing.");
    public final Gauge upstreamWatches =
            registry.gauge("cetera_grpc_proxy_upstream_watches", "Watches open at members.");
    public final Gauge watchBufferBytes =
            registry.gauge("cetera_grpc_proxy_watch_buffer_bytes", "Bytes of events that are buffered for watchers.");
    public final Counter upstreamRenewals =
            registry.counter("cetera_grpc_proxy_upstream_renewals_total", "Lease renewals sent to members.");

    public GrpcProxyMetrics() {
        ProcessMetrics.register(registry);
    }
}
