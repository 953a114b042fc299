package dev.cetera.console.service;

import dev.cetera.endpoint.EndpointAddress;
import dev.cetera.endpoint.Ipv6Zones;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/// Fetches `/metrics` from members' client ports, with the certificates of the gRPC connections. Thread-safe.
public final class MetricsClient implements AutoCloseable {
    private static final long MAX_BYTES = 8 << 20;

    private final HttpClient http;
    private final String defaultScheme;

    /// Creates a client.
    ///
    /// @param tls null if the cluster is reached in cleartext
    public MetricsClient(@Nullable SSLContext tls) {
        var builder = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1);
        this.http = (tls == null ? builder : builder.sslContext(tls)).build();
        this.defaultScheme = tls == null ? "http://" : "https://";
    }

    CompletableFuture<MetricsSample> fetch(String endpoint, Duration timeout) {
        HttpRequest request;
        try {
            request = HttpRequest.newBuilder(uri(endpoint)).timeout(timeout).build();
        } catch (IllegalArgumentException e) {
            return CompletableFuture.failedFuture(e);
        }
        return http.sendAsync(request, BodyHandlers.limiting(BodyHandlers.ofString(), MAX_BYTES))
                .thenApply(response -> {
                    if (response.statusCode() != 200) {
                        throw new IllegalStateException("/metrics returned HTTP " + response.statusCode());
                    }
                    return new MetricsSample(
                            System.currentTimeMillis(), response.body().lines().iterator());
                })
                .orTimeout(timeout.toMillis(), TimeUnit.MILLISECONDS);
    }

    /// Returns the URI of an endpoint's metrics.
    ///
    /// @throws IllegalArgumentException if the endpoint is malformed or a Unix socket
    URI uri(String endpoint) {
        var address = EndpointAddress.parse(endpoint);
        if (address.isSocketFile()) {
            throw new IllegalArgumentException(endpoint + " is a socket file");
        }
        var scheme = address.secure() ? "https://" : address.cleartext() ? "http://" : defaultScheme;
        return Ipv6Zones.toUri(scheme + address.urlAuthority() + "/metrics");
    }

    @Override
    public void close() {
        http.shutdownNow();
    }
}
