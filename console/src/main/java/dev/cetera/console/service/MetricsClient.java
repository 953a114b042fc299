package dev.cetera.console.service;

import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/// Fetches `/metrics` from members. Thread-safe.
public final class MetricsClient implements AutoCloseable {
    private static final int MAX_BYTES = 8 << 20;

    private final ClientPortHttp http;

    /// Creates a client.
    ///
    /// @param tls null if the cluster is reached in cleartext
    public MetricsClient(@Nullable SSLContext tls) {
        this.http = new ClientPortHttp(HttpClient.newBuilder(), tls, MAX_BYTES);
    }

    CompletableFuture<MetricsSample> fetch(String endpoint, Duration timeout) {
        HttpRequest request;
        try {
            request = HttpRequest.newBuilder(http.uri(endpoint, "/metrics")).build();
        } catch (IllegalArgumentException e) {
            return CompletableFuture.failedFuture(e);
        }
        return http.send(request)
                .orTimeout(timeout.toMillis(), TimeUnit.MILLISECONDS)
                .thenApply(response -> {
                    if (response.status() != 200) {
                        throw new IllegalStateException("/metrics returned HTTP " + response.status());
                    }
                    if (response.isCut()) {
                        throw new IllegalStateException("/metrics exceeds " + MAX_BYTES + " bytes");
                    }
                    return new MetricsSample(
                            System.currentTimeMillis(), response.body().lines().iterator());
                });
    }

    @Override
    public void close() {
        http.close();
    }
}
