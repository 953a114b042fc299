package dev.cetera.console;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import dev.cetera.client.Client;
import dev.cetera.client.EtcdException;
import dev.cetera.console.service.ConsoleException;
import dev.cetera.console.service.ConsoleException.Reason;
import dev.cetera.console.service.ExportFile;
import dev.cetera.console.service.MetricsClient;
import dev.cetera.console.service.Outages;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/// Serves the web console on 127.0.0.1. Every request passes the [RequestGuard], and the number of requests that reach
/// the cluster at once is limited. Thread-safe; each request has a virtual thread.
public final class ConsoleServer implements AutoCloseable {
    /// The largest response that the console's client should accept from the cluster.
    public static final int MAX_RECEIVE_BYTES = 32 << 20;

    private static final String API_PREFIX = "/api/";
    private static final int MAX_BODY_BYTES = 8 << 20;
    private static final int MAX_REQUESTS = 8;
    private static final int MAX_STREAMS = 4;

    /// System properties that the JDK's HTTP server reads once, when its first instance is created.
    private static final Map<String, String> SERVER_PROPERTIES = Map.of(
            "sun.net.httpserver.nodelay", "true",
            "sun.net.httpserver.maxReqTime", "60",
            "jdk.httpserver.maxConnections", "128");

    private final RequestGuard guard = new RequestGuard();
    private final Semaphore requestPermits = new Semaphore(MAX_REQUESTS, true);
    private final Semaphore streamPermits = new Semaphore(MAX_STREAMS, true);
    private final ExecutorService executor = Executors.newVirtualThreadPerTaskExecutor();
    private final String contentSecurityPolicy = Assets.contentSecurityPolicy();
    private final ConsoleOptions options;
    private final HttpServer http;
    private final MetricsClient metrics;
    private final Routes routes;
    private final Outages outages;

    private ConsoleServer(Client client, ConsoleOptions options) throws IOException {
        this.options = options;
        var loopback = InetAddress.getByAddress(new byte[] {127, 0, 0, 1});
        this.http = HttpServer.create(new InetSocketAddress(loopback, options.port()), 0);
        this.metrics = new MetricsClient(options.tls());
        this.routes = new Routes(client, metrics, options);
        this.outages = new Outages(client, options.diagnosis());
    }

    /// Starts a console for the cluster of `client`. The caller remains responsible for closing the client.
    ///
    /// @throws java.net.BindException if the port is in use
    public static ConsoleServer start(Client client, ConsoleOptions options) throws IOException {
        SERVER_PROPERTIES.forEach(System.getProperties()::putIfAbsent);
        var server = new ConsoleServer(client, options);
        server.http.setExecutor(server.executor);
        server.http.createContext("/", server::handle);
        server.http.start();
        return server;
    }

    /// Returns the URL to open. The token is in the fragment, which browsers do not send in requests.
    public String url() {
        var address = http.getAddress();
        return "http://" + address.getAddress().getHostAddress() + ":" + address.getPort() + "/#token=" + guard.token();
    }

    /// Sends one request to the cluster, and returns the cause if the cluster is unavailable or needs a user.
    public Optional<String> checkCluster() {
        try {
            var _ = routes.permissions().scope();
            return Optional.empty();
        } catch (ConsoleException | EtcdException e) {
            return Optional.of(outages.explain(e).message());
        }
    }

    private void handle(HttpExchange exchange) throws IOException {
        try (exchange) {
            var headers = exchange.getResponseHeaders();
            headers.set("Content-Security-Policy", contentSecurityPolicy);
            headers.set("X-Content-Type-Options", "nosniff");
            headers.set("Referrer-Policy", "no-referrer");
            headers.set("Cross-Origin-Resource-Policy", "same-origin");
            headers.set("Cross-Origin-Opener-Policy", "same-origin");
            headers.set("Cache-Control", "no-store");
            var response = new JsonResponse(exchange);
            try {
                guard.checkOrigin(exchange.getRequestHeaders());
                var path = String.valueOf(exchange.getRequestURI().getRawPath());
                if (path.startsWith(API_PREFIX)) {
                    guard.checkToken(exchange.getRequestHeaders());
                    call(path.substring(API_PREFIX.length()), exchange, response);
                } else {
                    sendAsset(path, exchange);
                }
            } catch (RuntimeException e) {
                response.fail(outages.explain(e));
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }
    }

    private static void sendAsset(String path, HttpExchange exchange) throws IOException {
        requireMethod(exchange, "GET");
        var asset = Assets.find(path);
        if (asset == null) {
            throw new ConsoleException(Reason.NOT_FOUND, "no such file");
        }
        exchange.getResponseHeaders().set("Content-Type", asset.contentType());
        exchange.sendResponseHeaders(200, asset.content().length);
        exchange.getResponseBody().write(asset.content());
    }

    private void call(String name, HttpExchange exchange, JsonResponse response)
            throws IOException, InterruptedException {
        var route = routes.find(name);
        if (route == null) {
            throw new ConsoleException(Reason.NOT_FOUND, "no such operation");
        }
        boolean isWrite = route.kind() == Routes.Kind.CHANGE || route.kind() == Routes.Kind.UPLOAD;
        if (isWrite && !options.allowWrites()) {
            throw new ConsoleException(Reason.FORBIDDEN, "the console is read-only; start it with --allow-writes");
        }
        requireMethod(exchange, isWrite ? "POST" : "GET");
        var permits = route.kind() == Routes.Kind.STREAM || route.kind() == Routes.Kind.UPLOAD
                ? streamPermits
                : requestPermits;
        if (!permits.tryAcquire(options.timeout().toMillis(), TimeUnit.MILLISECONDS)) {
            throw new ConsoleException(Reason.BUSY, "too many requests are in progress; close another console page");
        }
        try {
            route.handler().handle(parameters(route.kind(), exchange), response);
        } finally {
            permits.release();
        }
    }

    private static Parameters parameters(Routes.Kind kind, HttpExchange exchange) throws IOException {
        var query = exchange.getRequestURI().getRawQuery();
        return switch (kind) {
            case READ, STREAM -> new Parameters(query);
            case CHANGE -> new Parameters(new String(readBody(exchange, MAX_BODY_BYTES), UTF_8));
            case UPLOAD -> new Parameters(query, readBody(exchange, ExportFile.MAX_BYTES));
        };
    }

    private static byte[] readBody(HttpExchange exchange, int maxBytes) throws IOException {
        var body = exchange.getRequestBody().readNBytes(maxBytes + 1);
        if (body.length > maxBytes) {
            throw new ConsoleException(Reason.TOO_LARGE, "the request is larger than " + (maxBytes >> 20) + " MiB");
        }
        return body;
    }

    private static void requireMethod(HttpExchange exchange, String method) {
        if (!exchange.getRequestMethod().equals(method)) {
            throw new ConsoleException(Reason.BAD_REQUEST, "the method must be " + method);
        }
    }

    @Override
    public void close() {
        http.stop(0);
        var _ = executor.shutdownNow();
        metrics.close();
    }
}
