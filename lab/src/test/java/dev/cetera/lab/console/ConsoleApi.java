package dev.cetera.lab.console;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.cetera.client.Client;
import dev.cetera.console.ConsoleOptions;
import dev.cetera.console.ConsoleServer;
import dev.cetera.lab.cluster.Cluster;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.StringJoiner;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// A console in this JVM, and an HTTP client that has its token. Parameters are pairs of name and value.
final class ConsoleApi implements AutoCloseable {
    private final ConsoleServer server;
    private final URI url;
    private final HttpClient http = HttpClient.newHttpClient();

    ConsoleApi(Client client, boolean allowWrites) throws IOException {
        this(client, allowWrites, Cluster.WAIT_TIMEOUT);
    }

    ConsoleApi(Client client, boolean allowWrites, Duration timeout) throws IOException {
        server = ConsoleServer.start(
                client,
                new ConsoleOptions(
                        0, allowWrites, timeout, null, List::of, Optional::empty, Optional::empty, List::of, null));
        url = URI.create(server.url());
    }

    URI url() {
        return url;
    }

    Optional<String> checkCluster() {
        return server.checkCluster();
    }

    String authorization() {
        return "Bearer " + url.getFragment().substring("token=".length());
    }

    /// Returns the last message of a successful read.
    JsonObject read(String name, Object... parameters) throws IOException, InterruptedException {
        var response = get(name, parameters);
        assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
        return JsonParser.parseString(response.body().lines().toList().getLast())
                .getAsJsonObject();
    }

    HttpResponse<String> get(String name, Object... parameters) throws IOException, InterruptedException {
        return http.send(request(name + "?" + encode(parameters)).build(), HttpResponse.BodyHandlers.ofString());
    }

    Stream<String> stream(String name, Object... parameters) throws IOException, InterruptedException {
        return http.send(request(name + "?" + encode(parameters)).build(), HttpResponse.BodyHandlers.ofLines())
                .body();
    }

    /// Returns the HTTP status.
    int change(String name, Object... parameters) throws IOException, InterruptedException {
        var request = request(name).POST(HttpRequest.BodyPublishers.ofString(encode(parameters)));
        return http.send(request.build(), HttpResponse.BodyHandlers.ofString()).statusCode();
    }

    /// Returns the last message of a change, whether it succeeds or not.
    String tryChange(String name, Object... parameters) throws IOException, InterruptedException {
        return lastLine(request(name).POST(HttpRequest.BodyPublishers.ofString(encode(parameters))));
    }

    /// Posts a file, and returns the last message.
    String upload(String name, String file, Object... parameters) throws IOException, InterruptedException {
        return lastLine(request(name + "?" + encode(parameters)).POST(HttpRequest.BodyPublishers.ofString(file)));
    }

    /// Returns the file of an export that completes.
    String export(Object... parameters) throws IOException, InterruptedException {
        var parts = get("export", parameters)
                .body()
                .lines()
                .map(line -> JsonParser.parseString(line).getAsJsonObject())
                .toList();
        assertThat(parts.getLast().toString()).endsWith("\"done\":true}");
        return parts.stream().map(part -> part.get("text").getAsString()).collect(Collectors.joining());
    }

    private String lastLine(HttpRequest.Builder request) throws IOException, InterruptedException {
        return http.send(request.build(), HttpResponse.BodyHandlers.ofString())
                .body()
                .lines()
                .toList()
                .getLast();
    }

    /// Sends a request with exactly these headers, and returns the whole response.
    String sendRaw(String methodAndPath, String... headers) throws IOException {
        try (var socket = new Socket(url.getHost(), url.getPort())) {
            var head = new StringJoiner("\r\n", "", "\r\n\r\n").add(methodAndPath + " HTTP/1.0");
            List.of(headers).forEach(head::add);
            socket.getOutputStream().write(head.toString().getBytes(UTF_8));
            return new String(socket.getInputStream().readAllBytes(), UTF_8);
        }
    }

    private HttpRequest.Builder request(String target) {
        return HttpRequest.newBuilder(url.resolve("/api/" + target))
                .header("Authorization", authorization())
                .timeout(Cluster.WAIT_TIMEOUT);
    }

    private static String encode(Object... parameters) {
        var query = new StringJoiner("&");
        for (int i = 0; i < parameters.length; i += 2) {
            query.add(parameters[i] + "=" + URLEncoder.encode(parameters[i + 1].toString(), UTF_8));
        }
        return query.toString();
    }

    @Override
    public void close() {
        http.shutdownNow();
        server.close();
    }
}
