package dev.cetera.discovery;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNullElse;

import com.google.gson.Gson;
import com.google.gson.JsonParseException;
import dev.cetera.golang.GoStrconv;
import dev.cetera.logs.Log;
import dev.cetera.tls.ClientTls;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ProxySelector;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The service behind `--discovery`: a directory of etcd's v2 keys API, with one key per member and the hidden key
/// `_config/size`. Confined to one thread.
final class V2Registry implements Registry {
    private static final Log LOG = Log.of("discovery");
    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(5);
    private static final int NODE_EXISTS = 105;
    private static final int HISTORY_CLEARED = 401;

    record Node(
            @Nullable String key,
            @Nullable String value,
            long createdIndex,
            @Nullable List<@Nullable Node> nodes) {}

    /// A response body, with a node on success and an error code on failure.
    record Body(
            @Nullable Node node,
            int errorCode,
            @Nullable String message,
            @Nullable String cause,
            long index) {}

    private final String url;
    private final HttpClient client;

    /// Creates a registry for a discovery URL.
    ///
    /// @param proxy the value of `--discovery-proxy`; may be empty
    V2Registry(String url, String proxy) throws IOException {
        var _ = parse(url)
                .filter(parsed -> parsed.getRawQuery() == null && parsed.getRawFragment() == null)
                .orElseThrow(() -> new IOException(
                        "invalid discovery URL " + GoStrconv.quote(url) + ", expected http[s]://HOST[:PORT]/PATH"));
        this.url = url.replaceFirst("/+$", "");
        client = HttpClient.newBuilder()
                .version(HttpClient.Version.HTTP_1_1)
                .followRedirects(HttpClient.Redirect.NORMAL)
                .proxy(proxy.isEmpty() ? HttpClient.Builder.NO_PROXY : proxy(proxy))
                .sslContext(ClientTls.withoutFiles().forJdk())
                .build();
    }

    private static Optional<URI> parse(String url) {
        try {
            return Optional.of(new URI(url))
                    .filter(uri -> uri.getHost() != null && uri.getPort() <= 0xffff)
                    .filter(uri -> "http".equals(uri.getScheme()) || "https".equals(uri.getScheme()));
        } catch (URISyntaxException _) {
            return Optional.empty();
        }
    }

    private static ProxySelector proxy(String address) throws IOException {
        var uri = parse(address.contains("://") ? address : "http://" + address)
                .filter(parsed -> parsed.getScheme().equals("http") && parsed.getRawUserInfo() == null)
                .orElseThrow(() -> new IOException("invalid --discovery-proxy, expected [http://]HOST[:PORT]"));
        LOG.info("using proxy " + GoStrconv.quote(uri.toString()));
        return ProxySelector.of(
                InetSocketAddress.createUnresolved(uri.getHost(), uri.getPort() < 0 ? 80 : uri.getPort()));
    }

    @Override
    public String address() {
        return url.replaceFirst("(://[^/]*.*/)[^/]+/*$", "$1[hidden]"); // the token lets its holder register
    }

    @Override
    public boolean allowsRepeatedRegistration() {
        return false;
    }

    @Override
    public String size() throws IOException, InterruptedException {
        return requireNonNullElse(node(body(call(request("/_config/size")))).value(), "");
    }

    @Override
    public Listing list() throws IOException, InterruptedException {
        var response = call(request(""));
        var children = node(body(response)).nodes();
        var index = response.headers().firstValue("X-Etcd-Index").filter(text -> text.matches("[0-9]{1,18}"));
        var registrations = children == null
                ? List.<Registration>of()
                : children.stream()
                        .<Node>flatMap(Stream::ofNullable)
                        .sorted(Comparator.comparingLong(Node::createdIndex))
                        .map(V2Registry::registration)
                        .filter(registration -> !registration.id().equals("_config"))
                        .toList();
        return new Listing(registrations, Long.parseLong(index.orElseThrow(V2Registry::badEndpoint)));
    }

    private static Registration registration(Node node) {
        var key = requireNonNullElse(node.key(), "");
        return new Registration(key.substring(key.lastIndexOf('/') + 1), requireNonNullElse(node.value(), ""));
    }

    @Override
    public void register(Registration registration) throws IOException, InterruptedException {
        var form = "value=" + URLEncoder.encode(registration.urls(), UTF_8);
        var body = body(call(request("/" + registration.id() + "?prevExist=false")
                .header("Content-Type", "application/x-www-form-urlencoded")
                .PUT(HttpRequest.BodyPublishers.ofString(form))));
        // The key was absent from the listing, so if it exists now, an earlier attempt that timed out created it.
        if (body.errorCode() != NODE_EXISTS) {
            var _ = node(body);
        }
    }

    @Override
    public void awaitChange(long revision) throws IOException, InterruptedException {
        var response = send(request("?wait=true&recursive=true&waitIndex=" + (revision + 1)), WATCH_TIMEOUT);
        if (response.isEmpty()) {
            return;
        }
        if (response.get().body().isBlank()) {
            throw new UnavailableException("the discovery service ended the watch");
        }
        var body = body(response.get());
        if (body.errorCode() != HISTORY_CLEARED) {
            var _ = node(body);
        }
    }

    private HttpRequest.Builder request(String suffix) {
        return HttpRequest.newBuilder(URI.create(url + suffix));
    }

    private HttpResponse<String> call(HttpRequest.Builder request) throws IOException, InterruptedException {
        return send(request, REQUEST_TIMEOUT)
                .orElseThrow(() -> new UnavailableException("the request to the discovery service timed out"));
    }

    /// Sends a request and returns empty if it times out. The timeout includes reading the body.
    private Optional<HttpResponse<String>> send(HttpRequest.Builder request, Duration timeout)
            throws IOException, InterruptedException {
        var future =
                client.sendAsync(request.build(), BodyHandlers.limiting(BodyHandlers.ofString(), MAX_RESPONSE_BYTES));
        try {
            var response = future.get(timeout.toNanos(), TimeUnit.NANOSECONDS);
            if (response.statusCode() >= 500) {
                throw new UnavailableException("the discovery service returned status " + response.statusCode());
            }
            return Optional.of(response);
        } catch (TimeoutException _) {
            return Optional.empty();
        } catch (ExecutionException e) {
            throw new UnavailableException("the request to the discovery service failed: " + e.getCause());
        } finally {
            future.cancel(true);
        }
    }

    private static Body body(HttpResponse<String> response) throws IOException {
        try {
            return Optional.ofNullable(new Gson().fromJson(response.body(), Body.class))
                    .orElseThrow(V2Registry::badEndpoint);
        } catch (JsonParseException _) {
            throw badEndpoint();
        }
    }

    private static Node node(Body body) throws IOException {
        if (body.errorCode() != 0) {
            throw new IOException(Log.sanitize(
                    body.errorCode() + ": " + body.message() + " (" + body.cause() + ") [" + body.index() + "]"));
        }
        return Optional.ofNullable(body.node()).orElseThrow(V2Registry::badEndpoint);
    }

    private static IOException badEndpoint() {
        return new IOException("discovery: bad discovery endpoint");
    }

    @Override
    public void close() {
        client.shutdownNow();
    }
}
