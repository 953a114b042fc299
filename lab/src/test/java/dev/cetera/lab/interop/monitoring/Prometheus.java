package dev.cetera.lab.interop.monitoring;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.cetera.lab.cluster.ReferencePrograms;
import dev.cetera.testkit.LoopbackPorts;
import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/// A real Prometheus on loopback. Confined to its test's thread.
final class Prometheus implements AutoCloseable {
    private final HttpClient http = HttpClient.newHttpClient();
    private final String address;
    private final Process process;

    /// Starts the server, and returns before it responds.
    Prometheus(Path directory, String configuration) throws IOException {
        try (var freePort = LoopbackPorts.reserve()) {
            address = "127.0.0.1:" + freePort.getLocalPort();
        }
        process = new ProcessBuilder(
                        ReferencePrograms.path("prometheus", "prometheus").toString(),
                        "--config.file=" + Files.writeString(directory.resolve("prometheus.yaml"), configuration),
                        "--storage.tsdb.path=" + directory.resolve("tsdb"),
                        "--web.listen-address=" + address)
                .redirectErrorStream(true)
                .redirectOutput(directory.resolve("prometheus.log").toFile())
                .start();
    }

    /// Returns the series of an instant query.
    List<JsonElement> query(String expression) throws IOException, InterruptedException {
        return get("query?query=" + URLEncoder.encode(expression, UTF_8))
                .getAsJsonArray("result")
                .asList();
    }

    /// Returns the loaded rules, each with its `name`, `query` and `health`.
    List<JsonObject> rules() throws IOException, InterruptedException {
        return get("rules").getAsJsonArray("groups").asList().stream()
                .flatMap(group -> group.getAsJsonObject().getAsJsonArray("rules").asList().stream())
                .map(JsonElement::getAsJsonObject)
                .toList();
    }

    private JsonObject get(String path) throws IOException, InterruptedException {
        var request = HttpRequest.newBuilder(URI.create("http://" + address + "/api/v1/" + path));
        var response = http.send(request.build(), BodyHandlers.ofString());
        if (response.statusCode() != 200) {
            throw new IOException(path + ": " + response.body());
        }
        return JsonParser.parseString(response.body()).getAsJsonObject().getAsJsonObject("data");
    }

    @Override
    public void close() {
        http.shutdownNow();
        process.destroyForcibly().onExit().join();
    }
}
