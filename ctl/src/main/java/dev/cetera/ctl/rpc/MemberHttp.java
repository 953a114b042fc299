package dev.cetera.ctl.rpc;

import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import dev.cetera.console.service.ClientPortHttp;
import dev.cetera.endpoint.EndpointAddress;
import java.net.InetSocketAddress;
import java.net.ProxySelector;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.time.Duration;
import java.util.Objects;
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

    private final Duration timeout;
    private final ClientPortHttp http;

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
        this.http = new ClientPortHttp(builder, target.sslContext(), maxBodyBytes);
    }

    /// Whether an endpoint is a TCP port with TLS.
    public boolean isSecure(String endpoint) {
        return http.isSecure(endpoint);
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
            return Response.noResponse("fetch error: " + endpoint + " is a socket file");
        }
        // The JDK's client sends another Host only to a proxy, so the endpoint is named as one.
        var member = ProxySelector.of(new InetSocketAddress(address.host(), address.port()));
        try (var client = new ClientPortHttp(HttpClient.newBuilder().proxy(member), null, MAX_BODY_BYTES)) {
            return send(client, postFromPage(body).uri(URI.create(PAGE_ORIGIN + path)));
        }
    }

    private static HttpRequest.Builder postFromPage(String body) {
        return HttpRequest.newBuilder()
                .header("Origin", PAGE_ORIGIN)
                .header("Content-Type", "text/plain")
                .POST(HttpRequest.BodyPublishers.ofString(body));
    }

    private Response send(String endpoint, String path, HttpRequest.Builder builder) throws InterruptedException {
        try {
            builder.uri(http.uri(endpoint, path));
        } catch (IllegalArgumentException e) {
            // Java's URIs do not allow all host names, such as those with an underscore.
            return Response.noResponse("fetch error: " + e.getMessage());
        }
        return send(http, builder);
    }

    private Response send(ClientPortHttp client, HttpRequest.Builder builder) throws InterruptedException {
        var request = builder.build();
        var pending = client.send(request);
        var prefix = "fetch error: Get " + request.uri() + ": ";
        try {
            var response = new Countdown(timeout).await(pending);
            return new Response(response.status(), response.body(), "");
        } catch (ExecutionException e) {
            var message = Objects.requireNonNullElse(e.getCause(), e).getMessage();
            return Response.noResponse(message == null ? prefix + "connection refused" : message);
        } catch (TimeoutException _) {
            return Response.noResponse(prefix + "timed out");
        } finally {
            pending.cancel(true);
        }
    }

    @Override
    public void close() {
        http.close();
    }
}
