package dev.cetera.ctl.rpc;

import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import dev.cetera.endpoint.EndpointAddress;
import dev.cetera.endpoint.Ipv6Zones;
import java.io.ByteArrayOutputStream;
import java.net.InetSocketAddress;
import java.net.ProxySelector;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;

/// Sends HTTP requests to the client ports of members, with a timeout and a response size limit. Thread-safe.
///
/// `/health` must never be requested: older releases serve it by proposing a v2 entry, which crashes etcd 3.6.
public final class MemberHttp implements AutoCloseable {
    private static final int MAX_BODY_BYTES = 4 << 20;
    private static final String PAGE_ORIGIN = "http://doctor.invalid";

    /// That of Go's default HTTP client, with which etcdctl reads metrics.
    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(30);

    private final boolean secure;
    private final Duration timeout;
    private final int maxBodyBytes;
    private final HttpClient http;

    /// An HTTP response.
    ///
    /// @param status 0 if there was no response
    /// @param body truncated at the size limit
    /// @param failure why there was no response; empty otherwise
    public record Response(int status, String body, String failure) {
        private static Response noResponse(String failure) {
            return new Response(0, "", failure);
        }

        /// Returns an empty object unless the request succeeded and the body is a JSON object.
        public JsonObject json() {
            try {
                return status == 200 && JsonParser.parseString(body) instanceof JsonObject object
                        ? object
                        : new JsonObject();
            } catch (JsonParseException _) {
                return new JsonObject();
            }
        }
    }

    public MemberHttp(Target target, Duration timeout) {
        this(target, HttpClient.newBuilder(), timeout, MAX_BODY_BYTES);
    }

    /// Returns a client that limits only the time to connect.
    public static MemberHttp withConnectTimeoutOnly(Target target) {
        var builder = HttpClient.newBuilder().connectTimeout(CONNECT_TIMEOUT);
        return new MemberHttp(target, builder, Duration.ofNanos(Long.MAX_VALUE), Integer.MAX_VALUE);
    }

    private MemberHttp(Target target, HttpClient.Builder builder, Duration timeout, int maxBodyBytes) {
        this.timeout = timeout;
        this.maxBodyBytes = maxBodyBytes;
        var context = target.sslContext();
        if (context != null) {
            builder.sslContext(context);
        }
        this.http = builder.version(HttpClient.Version.HTTP_1_1).build();
        this.secure = context != null;
    }

    /// Whether an endpoint is a TCP port with TLS.
    public boolean isSecure(String endpoint) {
        var address = EndpointAddress.parse(endpoint);
        return secure && !address.cleartext() && !address.isSocketFile();
    }

    public Response get(String endpoint, String path) throws InterruptedException {
        return send(endpoint, path, HttpRequest.newBuilder());
    }

    /// Sends a cross-origin POST of the kind that browsers allow without a CORS preflight.
    public Response postFromForeignOrigin(String endpoint, String path, String body) throws InterruptedException {
        return send(endpoint, path, postFromPage(body));
    }

    /// Sends the POST of a page whose own name has come to resolve to the endpoint, which must not use TLS.
    public Response postFromReboundName(String endpoint, String path, String body) throws InterruptedException {
        var address = EndpointAddress.parse(endpoint);
        if (address.isSocketFile()) {
            return socketFileResponse(endpoint);
        }
        // The JDK's client sends another Host only to a proxy, so the endpoint is named as one.
        var member = ProxySelector.of(new InetSocketAddress(address.host(), address.port()));
        var client = HttpClient.newBuilder()
                .version(HttpClient.Version.HTTP_1_1)
                .proxy(member)
                .build();
        try {
            return send(client, PAGE_ORIGIN + path, postFromPage(body));
        } finally {
            client.shutdownNow();
        }
    }

    private static HttpRequest.Builder postFromPage(String body) {
        return HttpRequest.newBuilder()
                .header("Origin", PAGE_ORIGIN)
                .header("Content-Type", "text/plain")
                .POST(HttpRequest.BodyPublishers.ofString(body));
    }

    private static Response socketFileResponse(String endpoint) {
        return Response.noResponse("fetch error: " + endpoint + " is a socket file");
    }

    private Response send(String endpoint, String path, HttpRequest.Builder builder) throws InterruptedException {
        var address = EndpointAddress.parse(endpoint);
        return address.isSocketFile()
                ? socketFileResponse(endpoint)
                : send(http, (isSecure(endpoint) ? "https://" : "http://") + address.urlAuthority() + path, builder);
    }

    private Response send(HttpClient client, String url, HttpRequest.Builder builder) throws InterruptedException {
        HttpRequest request;
        try {
            request = builder.uri(Ipv6Zones.toUri(url)).build();
        } catch (IllegalArgumentException e) {
            // Java's URIs do not allow all host names, such as those with an underscore.
            return Response.noResponse("fetch error: " + e.getMessage());
        }
        var result = new CompletableFuture<Response>();
        var pending = client.sendAsync(request, info -> {
            var body = new ByteArrayOutputStream();
            return HttpResponse.BodySubscribers.ofByteArrayConsumer(chunk -> {
                if (!result.isDone()) {
                    chunk.ifPresent(body::writeBytes);
                    if (chunk.isEmpty() || body.size() >= maxBodyBytes) {
                        result.complete(new Response(info.statusCode(), body.toString(StandardCharsets.UTF_8), ""));
                    }
                }
            });
        });
        var _ = pending.exceptionally(failure -> {
            var cause = failure.getCause();
            var message = cause == null ? failure.getMessage() : cause.getMessage();
            result.complete(Response.noResponse(
                    message == null ? "fetch error: Get " + url + ": connection refused" : message));
            return null;
        });
        try {
            return new Countdown(timeout).await(result);
        } catch (ExecutionException | TimeoutException _) {
            return Response.noResponse("fetch error: Get " + url + ": timed out");
        } finally {
            pending.cancel(true);
        }
    }

    @Override
    public void close() {
        http.shutdownNow();
    }
}
