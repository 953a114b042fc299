package dev.cetera.ctl.doctor;

import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import dev.cetera.client.transport.EndpointAddress;
import dev.cetera.ctl.rpc.Target;
import java.io.ByteArrayOutputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/// Sends HTTP requests to the client ports of members, with a timeout and a response size limit. Thread-safe.
///
/// `/health` must never be requested: older releases serve it by proposing a v2 entry, which crashes etcd 3.6.
final class MemberHttp implements AutoCloseable {
    private static final int MAX_BODY_BYTES = 4 << 20;

    private final boolean secure;
    private final Duration timeout;
    private final HttpClient http;

    /// An HTTP response.
    ///
    /// @param status 0 if there was no response
    /// @param body truncated at the size limit
    record Response(int status, String body) {
        static final Response NONE = new Response(0, "");

        /// Returns an empty object unless the request succeeded and the body is a JSON object.
        JsonObject json() {
            try {
                return status == 200 && JsonParser.parseString(body) instanceof JsonObject object
                        ? object
                        : new JsonObject();
            } catch (JsonParseException _) {
                return new JsonObject();
            }
        }
    }

    MemberHttp(Target target, Duration timeout) {
        this.timeout = timeout;
        var context = target.security();
        var builder = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1);
        if (context != null) {
            builder.sslContext(context);
        }
        this.http = builder.build();
        this.secure = context != null;
    }

    /// Whether an endpoint is a TCP port with TLS.
    boolean isSecure(String endpoint) {
        var address = EndpointAddress.parse(endpoint);
        return secure && !address.cleartext() && !address.isSocketFile();
    }

    Metrics metrics(String endpoint) throws InterruptedException {
        var response = get(endpoint, "/metrics");
        return response.status() == 200 ? Metrics.parse(response.body()) : Metrics.NONE;
    }

    Response get(String endpoint, String path) throws InterruptedException {
        return send(endpoint, path, HttpRequest.newBuilder());
    }

    /// Sends a cross-origin POST of the kind that browsers allow without a CORS preflight.
    Response postFromForeignOrigin(String endpoint, String path, String body) throws InterruptedException {
        return send(
                endpoint,
                path,
                HttpRequest.newBuilder()
                        .header("Origin", "http://doctor.invalid")
                        .header("Content-Type", "text/plain")
                        .POST(HttpRequest.BodyPublishers.ofString(body)));
    }

    private Response send(String endpoint, String path, HttpRequest.Builder builder) throws InterruptedException {
        var address = EndpointAddress.parse(endpoint);
        if (address.isSocketFile()) {
            return Response.NONE;
        }
        var scheme = isSecure(endpoint) ? "https://" : "http://";
        HttpRequest request;
        try {
            request =
                    builder.uri(URI.create(scheme + address.authority() + path)).build();
        } catch (IllegalArgumentException _) {
            // Java's URIs do not allow all host names, such as those with an underscore.
            return Response.NONE;
        }
        var result = new CompletableFuture<Response>();
        var pending = http.sendAsync(request, info -> {
            var body = new ByteArrayOutputStream();
            return HttpResponse.BodySubscribers.ofByteArrayConsumer(chunk -> {
                if (!result.isDone()) {
                    chunk.ifPresent(body::writeBytes);
                    if (chunk.isEmpty() || body.size() >= MAX_BODY_BYTES) {
                        result.complete(new Response(info.statusCode(), body.toString(StandardCharsets.UTF_8)));
                    }
                }
            });
        });
        var _ = pending.exceptionally(failure -> {
            result.complete(Response.NONE);
            return null;
        });
        try {
            return result.get(timeout.toNanos(), TimeUnit.NANOSECONDS);
        } catch (ExecutionException | TimeoutException _) {
            return Response.NONE;
        } finally {
            pending.cancel(true);
        }
    }

    @Override
    public void close() {
        http.shutdownNow();
    }
}
