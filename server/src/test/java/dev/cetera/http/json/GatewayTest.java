package dev.cetera.http.json;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import com.google.gson.JsonParser;
import dev.cetera.embed.RunningMember;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// The gateway of a real member, byte by byte. The expected responses are those of etcd 3.3.27. The
/// tests share the member; each has keys of its own.
final class GatewayTest {
    private static RunningMember member;

    @BeforeAll
    static void start(@TempDir Path dir) throws Exception {
        member = new RunningMember(dir, "--cors=http://good.example");
    }

    @AfterAll
    static void stop() {
        member.close();
    }

    private static String request(String line, String headers, String body) {
        return line + " HTTP/1.1\r\nHost: localhost\r\n" + headers + "Content-Length: " + body.length() + "\r\n\r\n"
                + body;
    }

    private static String send(String line, String headers, String body) throws IOException {
        var response = member.sendRaw(request(line, "Connection: close\r\n" + headers, body));
        return response.replaceFirst("Date: .*\r\n", "")
                .replaceFirst("Connection: close\r\n", "")
                .replaceAll("\"(cluster_id|member_id|raft_term|revision)\":\"\\d+\",?", "")
                .replace("\r\n", "\n");
    }

    private static String post(String path, String body) throws IOException {
        return send("POST " + path, "", body);
    }

    private static String body(String response) {
        return response.substring(response.indexOf("\n\n") + 2);
    }

    private static String base64(String text) {
        return Base64.getEncoder().encodeToString(text.getBytes(StandardCharsets.UTF_8));
    }

    @Test
    void putAndRangeReturnJsonObjects() throws IOException {
        assertThat(post("/v3beta/kv/put", "{\"key\":\"YQ==\",\"value\":\"PD4=\"}"))
                .matches("""
                        HTTP/1.1 200 OK
                        Content-Type: application/json
                        Grpc-Metadata-Content-Type: application/grpc
                        Content-Length: \\d+

                        \\{"header":\\{}}""");
        assertThat(body(post("/v3alpha/kv/range", "{\"key\":\"YQ==\"}")))
                .matches("\\{\"header\":\\{},\"kvs\":\\[\\{\"key\":\"YQ==\",\"create_revision\":\"\\d+\","
                        + "\"mod_revision\":\"\\d+\",\"version\":\"1\",\"value\":\"PD4=\"}],\"count\":\"1\"}");
    }

    @Test
    void serviceErrorIsChunkedAndHasATrailer() throws IOException {
        assertThat(post("/v3beta/kv/range", "{}")).isEqualTo("""
                        HTTP/1.1 400 Bad Request
                        Content-Type: application/json
                        Trailer: Grpc-Trailer-Content-Type
                        Transfer-Encoding: chunked

                        34
                        {"error":"etcdserver: key is not provided","code":3}
                        0
                        Grpc-Trailer-Content-Type: application/grpc

                        """);
        assertThat(body(post("/v3/kv/range", "{}")))
                .contains("{\"error\":\"etcdserver: key is not provided\",\"message\":"
                        + "\"etcdserver: key is not provided\",\"code\":3}");
    }

    @Test
    void fromRelease35AServiceErrorHasATrailerOnlyOnRequest(@TempDir Path dir) throws Exception {
        try (var newer = new RunningMember(dir, "--initial-cluster-release=3.5")) {
            assertThat(newer.sendRaw(request("POST /v3/kv/range", "Connection: close\r\n", "{}")))
                    .contains("Content-Length: ")
                    .doesNotContain("Trailer")
                    .endsWith("key is not provided\"}");
            assertThat(newer.sendRaw(
                            request("POST /v3/kv/range", "Connection: close\r\nTE: gzip, Trailers;q=1\r\n", "{}")))
                    .endsWith("\r\n0\r\nGrpc-Trailer-Content-Type: application/grpc\r\n\r\n");
        }
    }

    @Test
    void malformedRequestIsRejectedBeforeTheGrpcCall() throws IOException {
        assertThat(post("/v3beta/kv/range", "{\"key\":\"Zm9\"}")).isEqualTo("""
                        HTTP/1.1 400 Bad Request
                        Content-Type: application/json
                        Content-Length: 56

                        {"error":"illegal base64 data at input byte 0","code":3}""");
        assertThat(body(post("/v3beta/kv/range", ""))).isEqualTo("{\"error\":\"EOF\",\"code\":3}");
        assertThat(body(post("/v3/kv/range", ""))).contains("etcdserver: key is not provided");
        assertThat(post("/v3beta/watch", "abc"))
                .startsWith("HTTP/1.1 500 ")
                .endsWith("{\"error\":\"invalid character 'a' looking for beginning of value\",\"code\":2}");
    }

    @Test
    void aRequestWithAMisspelledFieldChangesNothing() throws IOException {
        var key = "\"key\":\"" + base64("misspelled") + "\"";
        var txn = "{\"success\":[{\"request_put\":{" + key + "}}],\"compares\":[{" + key + "}]}";

        assertThat(post("/v3beta/kv/txn", txn))
                .startsWith("HTTP/1.1 400 ")
                .endsWith("{\"error\":\"unknown field \\\"compares\\\" in etcdserverpb.TxnRequest;"
                        + " did you mean \\\"compare\\\"?\",\"code\":3}");
        assertThat(post("/v3beta/kv/range", "{" + key + "}")).doesNotContain("kvs");

        assertThat(post("/v3beta/kv/txn", txn.replace("compares", "compare"))).contains("\"succeeded\":true");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '~', textBlock = """
            lease/keepalive ~ {"ID":1} ~ {"id":1} ~ ID
            watch ~ {"create_request":{"key":"dw=="}} ~ {"create_request":{"key":"dw==","PrevKv":true}} ~ prev_kv
            """)
    void aMisspelledFieldEndsAStreamWithAnError(String path, String right, String wrong, String field)
            throws IOException {
        var hint = "did you mean \\\"" + field + "\\\"?";
        assertThat(post("/v3beta/" + path, wrong + right))
                .startsWith("HTTP/1.1 400 ")
                .endsWith(hint + "\",\"code\":3}");

        try (var socket = member.connect()) {
            var out = socket.getOutputStream();
            var in = new BufferedReader(new InputStreamReader(socket.getInputStream(), StandardCharsets.UTF_8));
            var head = "POST /v3beta/" + path + " HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\nContent-Length: "
                    + (right + wrong).length() + "\r\n\r\n";
            out.write((head + right).getBytes(StandardCharsets.UTF_8));
            assertThat(in.lines().anyMatch(line -> line.startsWith("{\"result\":")))
                    .isTrue();

            out.write(wrong.getBytes(StandardCharsets.UTF_8));
            assertThat(in.lines().filter(line -> line.startsWith("{")))
                    .singleElement()
                    .asString()
                    .startsWith("{\"error\":{\"grpc_code\":3,\"http_code\":400,")
                    .contains(hint);
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '~', textBlock = """
            3.5 ~ {"error":TEXT,"code":3,"message":TEXT}
            3.7 ~ {"code":3,"message":TEXT}
            """)
    void aMisspelledFieldHasTheErrorFormatOfTheRelease(String release, String format, @TempDir Path dir)
            throws Exception {
        var text = "\"unknown field \\\"ttl\\\" in etcdserverpb.LeaseGrantRequest; did you mean \\\"TTL\\\"?\"";
        try (var newer = new RunningMember(dir, "--initial-cluster-release=" + release)) {
            assertThat(newer.sendRaw(request("POST /v3/lease/grant", "Connection: close\r\n", "{\"ttl\":3600}")))
                    .startsWith("HTTP/1.1 400 ")
                    .endsWith(format.replace("TEXT", text));
        }
    }

    @Test
    void onlyKnownPathsAndPostsAreServed() throws IOException {
        var notFound = """
                HTTP/1.1 404 Not Found
                Content-Type: text/plain; charset=utf-8
                X-Content-Type-Options: nosniff
                Content-Length: 10

                Not Found
                """;
        assertThat(post("/v3beta/nix", "{}")).isEqualTo(notFound);
        assertThat(send("GET /v3beta/", "", "")).isEqualTo(notFound);
        assertThat(post("/v3beta/lease/revoke", "{}")).isEqualTo(notFound);
        assertThat(post("/v3/lease/revoke", "{\"ID\":5}")).contains("requested lease not found");
        assertThat(send("GET /v3beta/kv/range", "", ""))
                .startsWith("HTTP/1.1 405 Method Not Allowed\n")
                .endsWith("\n\nMethod Not Allowed\n");
        assertThat(send("GET /v3beta", "", ""))
                .startsWith("HTTP/1.1 301 Moved Permanently\n")
                .contains("Location: /v3beta/\n");
        assertThat(post("/v3beta//kv/range", "{}"))
                .startsWith("HTTP/1.1 301 Moved Permanently\n")
                .contains("Location: /v3beta/kv/range\n");
        assertThat(post("/v3beta/kv/%72ange", "{}")).contains("key is not provided");
        assertThat(post("/v1/keys/a", "value=1")).startsWith("HTTP/1.1 404 ").endsWith("404 page not found\n");
    }

    @Test
    void grpcCodeMapsToTheHttpStatusOfEachRelease() throws IOException {
        post("/v3beta/lease/grant", "{\"ID\":77,\"TTL\":60}");
        assertThat(post("/v3beta/lease/grant", "{\"ID\":77,\"TTL\":60}")).startsWith("HTTP/1.1 412 ");
        assertThat(post("/v3/lease/grant", "{\"ID\":77,\"TTL\":60}")).startsWith("HTTP/1.1 400 ");
    }

    @Test
    void streamHasOneLinePerResponse() throws IOException {
        var response = post("/v3beta/lease/keepalive", "{\"ID\":\"5\"}\n{\"ID\":6}");
        assertThat(response)
                .contains("{\"result\":{\"header\":{},\"ID\":\"5\"}}\n", "{\"result\":{\"header\":{},\"ID\":\"6\"}}\n");
        assertThat(response).startsWith("HTTP/1.1 200 OK\n").endsWith("\n0\n\n");
    }

    /// Patroni does not reauthenticate for a renewal, and steps down when it loses its lease.
    @Test
    void leaseKeepAliveAcceptsAnUnknownAuthToken(@TempDir Path dir) throws Exception {
        try (var authMember = new RunningMember(dir)) {
            assertThat(post(authMember, "/v3beta/lease/grant", "", "{\"ID\":7,\"TTL\":60}"))
                    .startsWith("HTTP/1.1 200 ");
            assertThat(post(authMember, "/v3beta/auth/user/add", "", "{\"name\":\"root\",\"password\":\"pw\"}"))
                    .startsWith("HTTP/1.1 200 ");
            assertThat(post(authMember, "/v3beta/auth/user/grant", "", "{\"user\":\"root\",\"role\":\"root\"}"))
                    .startsWith("HTTP/1.1 200 ");
            assertThat(post(authMember, "/v3beta/auth/enable", "", "{}")).startsWith("HTTP/1.1 200 ");
            for (var version : new String[] {"/v3beta", "/v3alpha", "/v3"}) {
                var path = version + "/lease/keepalive";
                assertThat(post(authMember, path, "Authorization: letters.1\r\n", "{\"ID\":7}"))
                        .contains("\"TTL\":\"60\"");
                assertThat(post(authMember, path, "", "{\"ID\":7}")).contains("etcdserver: user name is empty");
            }
        }
    }

    private static String post(RunningMember target, String path, String headers, String body) throws IOException {
        return target.sendRaw(request("POST " + path, "Connection: close\r\n" + headers, body));
    }

    @Test
    void watchStreamsEventsAfterTheRequestBodyEnds() throws IOException {
        try (var socket = member.connect()) {
            socket.getOutputStream()
                    .write(request(
                                    "POST /v3beta/watch",
                                    "",
                                    "{\"create_request\":{\"key\":\"" + base64("watched") + "\"}}")
                            .getBytes(StandardCharsets.ISO_8859_1));
            var lines = new BufferedReader(new InputStreamReader(socket.getInputStream(), StandardCharsets.ISO_8859_1));
            assertThat(readLineContaining("created", lines)).contains("\"created\":true");
            post("/v3beta/kv/put", "{\"key\":\"" + base64("watched") + "\",\"value\":\"eA==\"}");
            assertThat(readLineContaining("events", lines))
                    .contains("\"events\":[{\"kv\":{\"key\":\"" + base64("watched"));
        }
    }

    private static String readLineContaining(String text, BufferedReader lines) throws IOException {
        for (var line = lines.readLine(); line != null; line = lines.readLine()) {
            if (line.contains(text)) {
                return line;
            }
        }
        return "nothing";
    }

    /// Some clients treat each HTTP chunk as one message.
    @Test
    void aLongEventIsOneChunk() throws IOException {
        var key = base64("chunk");
        post("/v3beta/kv/put", "{\"key\":\"" + key + "\",\"value\":\"" + base64("x".repeat(40_000)) + "\"}");
        try (var socket = member.connect()) {
            var create = "{\"create_request\":{\"key\":\"" + key + "\",\"start_revision\":1}}";
            socket.getOutputStream()
                    .write(request("POST /v3beta/watch", "", create).getBytes(StandardCharsets.ISO_8859_1));
            var in = new BufferedReader(new InputStreamReader(socket.getInputStream(), StandardCharsets.ISO_8859_1));
            while (!Objects.requireNonNull(in.readLine()).isEmpty()) {} // the head
            for (var field : List.of("created", "events")) {
                var message = JsonParser.parseString(readChunk(in)).getAsJsonObject();
                assertThat(message.getAsJsonObject("result").has(field))
                        .as(field)
                        .isTrue();
            }
        }
    }

    /// Reads the next HTTP chunk, including its trailing CRLF.
    private static String readChunk(BufferedReader in) throws IOException {
        int length = Integer.parseInt(Objects.requireNonNull(in.readLine()), 16) + 2;
        var chunk = new StringBuilder();
        while (chunk.length() < length) {
            chunk.append((char) in.read());
        }
        return chunk.toString();
    }

    @Test
    void grpcTimeoutHeaderSetsTheDeadline() throws IOException {
        var create = "{\"create_request\":{\"key\":\"YQ==\"}}";
        assertThat(send("POST /v3beta/watch", "Grpc-Timeout: 50m\r\n", create))
                .contains("{\"error\":{\"grpc_code\":4,\"http_code\":408,\"message\":\"rpc error: code = "
                        + "DeadlineExceeded desc = context deadline exceeded\",\"http_status\":\"Request Timeout\"}}");
        assertThat(send("POST /v3/kv/range", "Grpc-Timeout: -5S\r\n", "{\"key\":\"YQ==\"}"))
                .startsWith("HTTP/1.1 504 ");
        assertThat(body(send("POST /v3beta/kv/range", "Grpc-Timeout: 5\r\n", "{}")))
                .isEqualTo("{\"error\":\"invalid grpc-timeout: 5\",\"code\":3}");
    }

    @Test
    void pipelinedRequestsGetResponsesInOrder() throws IOException {
        var closeHeader = "Connection: close\r\n";
        var responses = member.sendRaw(request("POST /v3beta/kv/put", "", "{\"key\":\"dHVybg==\"}")
                + request("GET /version", "", "")
                + request("POST /v3beta/kv/range", "", "{\"key\":\"dHVybg==\"}")
                + request("POST /v3beta/kv/range", "", "{")
                + request("GET /nix", closeHeader, ""));
        var markers = Pattern.compile("etcdcluster|\"count\":\"1\"|unexpected EOF|page not found|HTTP/1.1 \\d+");
        assertThat(markers.matcher(responses).results().map(match -> match.group()))
                .containsExactly(
                        "HTTP/1.1 200",
                        "HTTP/1.1 200",
                        "etcdcluster",
                        "HTTP/1.1 200",
                        "\"count\":\"1\"",
                        "HTTP/1.1 400",
                        "unexpected EOF",
                        "HTTP/1.1 404",
                        "page not found");
    }

    @Test
    void largeResponseIsChunked() throws IOException {
        var value = "x".repeat(300_000);
        post("/v3beta/kv/put", "{\"key\":\"bGFyZ2U=\",\"value\":\"" + base64(value) + "\"}");
        var response = post("/v3beta/kv/range", "{\"key\":\"bGFyZ2U=\"}");
        assertThat(response).contains("Transfer-Encoding: chunked");
        assertThat(response.replaceAll("\n[0-9a-f]+\n", ""))
                .contains(base64(value).substring(0, 100));
        assertThat(response).hasSizeGreaterThan(400_000);
    }

    /// The connection becomes writable again while the first chunk is written, and the last chunk fills its buffer.
    @Test
    void responseIsCompleteWhenItFillsTheWriteBuffer() throws Exception {
        var lengths = List.of(60_000, 36_000, 20_000);
        for (int i = 0; i < lengths.size(); i++) {
            var value = base64("x".repeat(lengths.get(i)));
            post("/v3beta/kv/put", "{\"key\":\"" + base64("filling" + i) + "\",\"value\":\"" + value + "\"}");
        }
        var range = "{\"key\":\"" + base64("filling") + "\",\"range_end\":\"" + base64("fillinh") + "\"}";
        var uri = URI.create("http://127.0.0.1:" + member.address().getPort() + "/v3beta/kv/range");
        var request = HttpRequest.newBuilder(uri)
                .version(HttpClient.Version.HTTP_1_1)
                .timeout(Duration.ofSeconds(30))
                .POST(BodyPublishers.ofString(range))
                .build();
        try (var http = HttpClient.newHttpClient()) {
            var response = http.send(request, BodyHandlers.ofString()).body();
            assertThat(JsonParser.parseString(response).getAsJsonObject().getAsJsonArray("kvs"))
                    .hasSize(3);
        }
    }

    @Test
    void oversizedRequestIsRejected() throws IOException {
        var tooLong = "{\"key\":\"" + "A".repeat(5_000_000) + "\"}";
        assertThat(body(post("/v3beta/kv/put", tooLong))).contains("grpc: received message larger than max");
    }

    @Test
    void leadingWhitespaceCountsTowardTheSizeLimit() throws IOException {
        assertThat(body(post("/v3beta/kv/put", " ".repeat(4_400_000))))
                .contains("grpc: received message larger than max");
    }

    @Test
    void clientThatKeepsSendingAfterTheResponseIsDisconnected() throws IOException {
        try (var socket = member.connect()) {
            var out = socket.getOutputStream();
            var head = "POST /v3beta/kv/put HTTP/1.1\r\nHost: localhost\r\nTransfer-Encoding: chunked\r\n\r\n";
            out.write(head.getBytes(StandardCharsets.US_ASCII));
            var chunk = ("10000\r\n" + " ".repeat(65_536) + "\r\n").getBytes(StandardCharsets.US_ASCII);
            assertThatIOException().isThrownBy(() -> {
                for (int i = 0; i < 2_000; i++) {
                    out.write(chunk);
                }
            });
        }
    }

    @Test
    void snapshotIsStreamedInBlobsAndEndsWithItsHash() throws IOException {
        var response = post("/v3beta/maintenance/snapshot", "{}");
        assertThat(response).startsWith("HTTP/1.1 200 OK\n");
        assertThat(response.lines()
                        .filter(line -> line.startsWith("{\"result\":{"))
                        .reduce((_, last) -> last)
                        .orElse(""))
                .matches("\\{\"result\":\\{\"blob\":\"[A-Za-z0-9+/]{43}=\"}}");
    }

    @Test
    void everyRouteLeadsToAMethodThatIsServed() throws IOException {
        for (var path : Routes.all().keySet()) {
            var endlessStreams = Map.of("watch", "", "observe", "");
            if (endlessStreams.containsKey(path.substring(path.lastIndexOf('/') + 1)) || path.contains("/auth/")) {
                continue;
            }
            assertThat(post(path, "{\"name\":\"" + base64(path) + "\"}"))
                    .as(path)
                    .doesNotContain("Method not found");
        }
    }

    // Browsers

    @Test
    void cve20181098CrossOriginPostIsForbidden() throws IOException {
        var put = "{\"key\":\"Y3ZlMTA5OA==\"}";
        for (var path : new String[] {"/v3beta/kv/put", "/v3alpha/kv/put", "/v3/kv/put", "/v3%62eta/kv/put"}) {
            assertThat(send("POST " + path, "Origin: http://evil.example\r\nContent-Type: text/plain\r\n", put))
                    .startsWith("HTTP/1.1 403 Forbidden\n");
            assertThat(send("POST " + path, "Origin: null\r\nContent-Type: text/plain\r\n", put))
                    .startsWith("HTTP/1.1 403 Forbidden\n");
        }
        assertThat(body(post("/v3beta/kv/range", put))).doesNotContain("kvs");
        assertThat(send("POST /v3beta/kv/put", "Origin: http://good.example\r\n", put))
                .startsWith("HTTP/1.1 200 ");
        assertThat(send("POST /v3beta/kv/put", "Origin: http://localhost\r\n", put))
                .startsWith("HTTP/1.1 200 ");
    }

    @Test
    void allowedOriginsGetCorsHeaders() throws IOException {
        assertThat(send("GET /version", "Origin: http://good.example\r\n", "")).startsWith("""
                        HTTP/1.1 200 OK
                        Access-Control-Allow-Headers: accept, content-type, authorization
                        Access-Control-Allow-Methods: POST, GET, OPTIONS, PUT, DELETE
                        Access-Control-Allow-Origin: http://good.example
                        Content-Type: application/json
                        """);
        assertThat(send("GET /version", "Origin: http://other.example\r\n", "")).doesNotContain("Access-Control");
        assertThat(send("OPTIONS /nix", "", "")).isEqualTo("HTTP/1.1 200 OK\nContent-Length: 0\n\n");
        assertThat(send("OPTIONS /v3/kv/put", "Origin: http://good.example\r\n", ""))
                .startsWith("HTTP/1.1 200 OK\nAccess-Control-Allow-Headers: ");
        assertThat(send("OPTIONS /v3beta/kv/put", "Origin: http://good.example\r\n", ""))
                .contains("Access-Control-Allow-Origin: http://good.example");
    }
}
