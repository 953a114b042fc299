package dev.cetera.console.service;

import dev.cetera.endpoint.EndpointAddress;
import dev.cetera.endpoint.Ipv6Zones;
import java.io.ByteArrayOutputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodySubscribers;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.CompletableFuture;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/// Sends HTTP/1.1 requests to the client ports of members, with the certificates of the gRPC connections. The console
/// and the command line both use it. Thread-safe.
public final class ClientPortHttp implements AutoCloseable {
    private final HttpClient http;
    private final boolean hasTls;
    private final int maxBodyBytes;

    /// A response. A long body is cut, where `BodyHandlers.limiting` would refuse it, because the start of a listing
    /// shows that a member has v2 keys.
    ///
    /// @param isCut whether the body has reached the limit
    public record Response(int status, String body, boolean isCut) {}

    /// Creates a client.
    ///
    /// @param tls null if the cluster is reached in cleartext
    public ClientPortHttp(HttpClient.Builder builder, @Nullable SSLContext tls, int maxBodyBytes) {
        this.http = (tls == null ? builder : builder.sslContext(tls))
                .version(HttpClient.Version.HTTP_1_1)
                .build();
        this.hasTls = tls != null;
        this.maxBodyBytes = maxBodyBytes;
    }

    /// Returns whether an endpoint is a TCP port with TLS.
    public boolean isSecure(String endpoint) {
        var address = EndpointAddress.parse(endpoint);
        return !address.isSocketFile() && (address.secure() || (hasTls && !address.cleartext()));
    }

    /// Returns the URI of a path at an endpoint.
    ///
    /// @throws IllegalArgumentException if the endpoint is malformed or a Unix socket
    public URI uri(String endpoint, String path) {
        var address = EndpointAddress.parse(endpoint);
        if (address.isSocketFile()) {
            throw new IllegalArgumentException(endpoint + " is a socket file");
        }
        return Ipv6Zones.toUri((isSecure(endpoint) ? "https://" : "http://") + address.urlAuthority() + path);
    }

    /// Sends a request. The caller limits the time: completing the result in any way abandons the request.
    public CompletableFuture<Response> send(HttpRequest request) {
        var result = new CompletableFuture<Response>();
        var pending = http.sendAsync(request, info -> {
            var body = new ByteArrayOutputStream();
            return BodySubscribers.ofByteArrayConsumer(chunk -> {
                if (!result.isDone()) {
                    chunk.ifPresent(body::writeBytes);
                    if (chunk.isEmpty() || body.size() >= maxBodyBytes) {
                        var text = body.toString(StandardCharsets.UTF_8);
                        result.complete(new Response(info.statusCode(), text, chunk.isPresent()));
                    }
                }
            });
        });
        var _ = pending.exceptionally(failure -> {
            result.completeExceptionally(failure);
            return null;
        });
        var _ = result.whenComplete((response, _) -> {
            if (response == null || response.isCut()) {
                pending.cancel(true);
            }
        });
        return result;
    }

    @Override
    public void close() {
        http.shutdownNow();
    }
}
