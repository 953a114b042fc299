package dev.cetera.lab.interop.v2;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.cetera.lab.cluster.Member;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// Runs the lines of `requests.txt`, whose head explains them, and records the responses. It masks only what differs
/// between two runs of etcd: times, raft positions, the ID of an added member, and the order of an unsorted listing.
/// Confined to one thread.
final class Transcript {
    private static final Set<String> FRAMING_HEADERS =
            Set.of("date", "content-length", "transfer-encoding", "connection");

    private final V2Http http;
    private final Member member;
    private final List<String> entries = new ArrayList<>();
    private String authorization = "";
    private String contentType = "";
    private String addedMemberId = "{added}";
    private long index;
    private long markedIndex;
    private @Nullable BufferedReader watch;

    Transcript(V2Http http, Member member) {
        this.http = http;
        this.member = member;
    }

    List<String> entries() {
        return entries;
    }

    void run(String line) throws IOException, InterruptedException {
        var parts = line.split(" ", 2);
        var arguments = parts.length > 1 ? parts[1] : "";
        switch (parts[0]) {
            case "", "#" -> {}
            case "AUTH" -> authorization = arguments;
            case "USER" -> authorization = "Basic " + Base64.getEncoder().encodeToString(arguments.getBytes(UTF_8));
            case "TYPE" -> contentType = arguments;
            case "MARK" -> markedIndex = index;
            case "OPEN" -> {
                if (watch != null) {
                    watch.close();
                }
                var response = http.client.send(request("GET", arguments), BodyHandlers.ofInputStream());
                watch = new BufferedReader(new InputStreamReader(response.body(), UTF_8));
                record(line, formatHead(response));
            }
            case "NEXT" ->
                record(line, String.valueOf(Objects.requireNonNull(watch).readLine()));
            default -> send(line, request(parts[0], arguments));
        }
    }

    private HttpRequest request(String method, String arguments) {
        var parts = arguments
                .replace("{mark}", Long.toString(markedIndex))
                .replace("{index}", Long.toString(index))
                .replace("{added}", addedMemberId)
                .replace("{peer}", member.peerUrl())
                .replace("{3MB}", arguments.contains("{3MB}") ? "x".repeat(3_000_000) : "")
                .replace("{8KB}", "y".repeat(8_000))
                .split(" ", 2);
        var request = V2Http.request(member, method, parts[0], parts.length > 1 ? parts[1] : "");
        if (!authorization.isEmpty()) {
            request.header("Authorization", authorization);
        }
        if (!contentType.isEmpty()) {
            request.setHeader("Content-Type", contentType);
        }
        return request.build();
    }

    private void send(String line, HttpRequest request) throws IOException, InterruptedException {
        var response = http.client.send(request, BodyHandlers.ofString());
        var body = response.body();
        if (line.startsWith("POST /v2/members") && response.statusCode() == 201) {
            addedMemberId =
                    JsonParser.parseString(body).getAsJsonObject().get("id").getAsString();
        }
        if (body.contains("\"nodes\"") && !line.contains("sorted=true")) {
            var event = JsonParser.parseString(body).getAsJsonObject();
            sort(event.getAsJsonObject("node"));
            body = event.toString();
        }
        if (line.contains("/v2/stats/self")) {
            body = body.replaceAll("(\"startTime\"|\"uptime\"):\"[^\"]+\"", "$1:TIME");
        }
        record(line, formatHead(response) + "\n" + body);
    }

    private static void sort(JsonObject node) {
        if (node.get("nodes") instanceof JsonArray children) {
            children.forEach(child -> sort(child.getAsJsonObject()));
            children.asList().sort(Comparator.comparing(Object::toString));
        }
    }

    private String formatHead(HttpResponse<?> response) {
        index = Math.max(
                index, response.headers().firstValueAsLong("X-Etcd-Index").orElse(0));
        var headers = new TreeMap<>(response.headers().map());
        headers.keySet().removeAll(FRAMING_HEADERS);
        headers.replaceAll((name, values) -> name.startsWith("x-raft-") ? List.of("N") : values);
        return response.statusCode() + " " + headers;
    }

    private void record(String line, String response) {
        var masked = response.replace(addedMemberId, "{added}")
                .replaceAll("\"expiration\":\"[-0-9]{10}T[:0-9]{8}(\\.[0-9]+)?Z\"", "\"expiration\":TIME")
                .replaceAll("\"ttl\":(9[0-9][0-9]|1000)\\b", "\"ttl\":1000");
        entries.add("#" + entries.size() + " " + line + "\n"
                + (masked.length() > 100_000 ? masked.length() + " characters, hash " + masked.hashCode() : masked));
    }
}
