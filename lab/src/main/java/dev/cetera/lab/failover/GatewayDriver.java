package dev.cetera.lab.failover;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.Gson;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.cetera.config.Settings;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpTimeoutException;
import java.time.Duration;
import java.util.Base64;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// A simple client of the JSON gateway over HTTP/1.1. It moves to its next endpoint when a connection fails, logs in
/// again when its token is rejected, repeats no other request, and resumes no watch. Thread-safe.
final class GatewayDriver implements Driver {
    private static final Gson GSON = new Gson();
    private static final Duration NO_TIMEOUT = Duration.ofHours(1);

    private final ExecutorService tasks = Executors.newVirtualThreadPerTaskExecutor();
    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private final Settings settings;
    private final AtomicInteger endpoint = new AtomicInteger();
    private volatile String token = "";

    GatewayDriver(Settings settings) {
        this.settings = settings;
    }

    @Override
    public void put(String key, Duration timeout) throws Exception {
        call("kv/put", Map.of("key", base64(key)), timeout);
    }

    @Override
    public void get(String key, Duration timeout) throws Exception {
        call("kv/range", Map.of("key", base64(key)), timeout);
    }

    @Override
    public void watch(String key, StreamLog log) throws Exception {
        var lines = send("watch", Map.of("create_request", Map.of("key", base64(key))), NO_TIMEOUT)
                .body()
                .iterator();
        var _ = watchResult(lines.next());
        tasks.execute(() -> {
            try {
                while (lines.hasNext()) {
                    var events = watchResult(lines.next()).getAsJsonArray("events");
                    if (events == null) {
                        log.onProgress();
                    } else {
                        events.forEach(event -> log.onEvent(event.getAsJsonObject()
                                .getAsJsonObject("kv")
                                .get("version")
                                .getAsLong()));
                    }
                }
                log.onEnd("the response has ended");
            } catch (IOException | UncheckedIOException e) {
                log.onEnd(Outcomes.describe(e));
            }
        });
    }

    private static JsonObject watchResult(String line) throws IOException {
        var result = JsonParser.parseString(line).getAsJsonObject().getAsJsonObject("result");
        if (result == null || result.has("canceled")) {
            throw new IOException(line);
        }
        return result;
    }

    @Override
    public void lock(String name, Duration ttl, StreamLog log) throws Exception {
        call("lock/lock", Map.of("name", base64(name), "lease", renewedLease(ttl)), NO_TIMEOUT);
    }

    @Override
    public void campaign(String name, Duration ttl) throws Exception {
        call("election/campaign", Map.of("name", base64(name), "lease", renewedLease(ttl)), NO_TIMEOUT);
    }

    private JsonElement renewedLease(Duration ttl) throws Exception {
        var lease =
                call("lease/grant", Map.of("TTL", ttl.toSeconds()), NO_TIMEOUT).get("ID");
        var _ = tasks.submit(() -> {
            while (true) {
                Thread.sleep(ttl.dividedBy(5));
                // The next renewal makes up for one that fails.
                var _ = tasks.submit(() -> call("lease/keepalive", Map.of("ID", lease), ttl.dividedBy(3)));
            }
        });
        return lease;
    }

    private JsonObject call(String method, Map<String, ?> body, Duration timeout) throws Exception {
        if (settings.logsIn() && token.isEmpty()) {
            logIn(timeout);
        }
        var response = send(method, body, timeout);
        if (response.statusCode() == 401) {
            // Closing an unread body would close the connection too.
            response.body().forEach(_ -> {});
            logIn(timeout);
            response = send(method, body, timeout);
        }
        return parse(response);
    }

    private void logIn(Duration timeout) throws Exception {
        var body = Map.of("name", Settings.USER, "password", Settings.PASSWORD);
        token = parse(send("auth/authenticate", body, timeout)).get("token").getAsString();
    }

    private static JsonObject parse(HttpResponse<Stream<String>> response) throws IOException {
        var text = response.body().collect(Collectors.joining());
        if (response.statusCode() != 200) {
            throw new IOException(response.statusCode() + " " + text);
        }
        return JsonParser.parseString(text).getAsJsonObject();
    }

    private HttpResponse<Stream<String>> send(String method, Map<String, ?> body, Duration timeout) throws Exception {
        int index = endpoint.get();
        var request = HttpRequest.newBuilder(URI.create(settings.endpoints().get(index) + "/v3/" + method))
                .timeout(timeout)
                .POST(HttpRequest.BodyPublishers.ofString(GSON.toJson(body)));
        if (!token.isEmpty() && !method.startsWith("auth/")) {
            request.header("Authorization", token);
        }
        if (settings.requireLeader()) {
            request.header("Grpc-Metadata-hasleader", "true");
        }
        try {
            return http.send(request.build(), HttpResponse.BodyHandlers.ofLines());
        } catch (IOException e) {
            if (!(e instanceof HttpTimeoutException)) {
                endpoint.compareAndSet(index, (index + 1) % settings.endpoints().size());
            }
            throw e;
        }
    }

    private static String base64(String text) {
        return Base64.getEncoder().encodeToString(text.getBytes(UTF_8));
    }

    @Override
    public void close() {
        tasks.shutdownNow();
        http.shutdownNow();
    }
}
