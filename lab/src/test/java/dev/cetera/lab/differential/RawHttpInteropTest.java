package dev.cetera.lab.differential;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.tier.Variants;
import dev.cetera.testkit.Await;
import dev.cetera.testkit.TestScope;
import java.io.BufferedInputStream;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;

/// Compares HTTP/1.x responses with etcd's on the wire: status line, headers, framing, trailers, the shape of the body,
/// and whether the connection serves another request.
@Tag("interop")
class RawHttpInteropTest {
    /// Patterns for the differences in `minor-differences.md`, as `REQUEST -> PART: CETERA, etcd: ETCD`.
    private static final List<String> EXPECTED = List.of(
            "HEAD /(health|version) .* -> (status: HTTP/1.1 200 OK|allow|content-type|x-content-type-options).*",
            "POST /v3alpha/.*",
            ".* -> body: .*\"code\":3.*, etcd: .*\"code\":3.*proto:.*",
            "POST /v3/kv/put \\S+  (\\[]|.*\\?.*) -> body: .*\"code\":3.*, etcd: .*\"code\":3.*json:cannotunmarshal.*",
            ".*(/metrics|/debug/vars|/range .*TE: trailers).* -> (content-length: N|transfer-encoding: ), etcd: .*",
            ".* /metrics .* -> content-type: (.*), etcd: \\1; escaping=underscores",
            ".* HTTP/1.0 .* -> connection: close, etcd: ",
            "GET /metrics HTTP/1.0 Connection: keep-alive.* -> (connection: keep-alive|reusable: true), etcd: .*");

    private static final String SINGLE_REQUESTS = """
            POST /v3/kv/put {"key":"YQ==","value":"Yg=="}
            POST /v3/kv/put
            POST /v3/kv/put {
            POST /v3/kv/put []
            POST /v3/kv/put {"key":2}
            POST /v3/kv/put {"key":"?"}
            POST /v3/kv/put {"key":"YQ==","unknown":2}
            POST /v3/kv/put {"key":"YQ=="}{"key":"Yg=="}
            POST /v3/kv/deleterange {"key":"Yg=="}
            POST /v3/kv/txn {}
            POST /v3/kv/compaction {"revision":1000}
            POST /v3/lease/grant {"ID":1,"TTL":600}
            POST /v3/lease/keepalive {"ID":1}
            POST /v3/lease/timetolive {"ID":2}
            POST /v3/lease/revoke {"ID":2}
            POST /v3/lease/leases {}
            POST /v3/cluster/member/list {}
            POST /v3/cluster/member/remove {"ID":2}
            POST /v3/maintenance/status {}
            POST /v3/maintenance/alarm {}
            POST /v3/auth/status {}
            POST /v3/auth/user/get {"name":"a"}
            POST /v3/auth/authenticate {"name":"a","password":"b"}
            POST /v3/election/leader {"name":"Yg=="}
            POST /v3/lock/unlock {"key":"Yg=="}
            POST /v3/watch {"create_request":{"key":"YQ=="}}
            POST /v3/absent {}
            POST /v3alpha/kv/range {"key":"YQ=="}
            POST /v3beta/kv/range {"key":"YQ=="}
            OPTIONS /v3beta/kv/range
            GET /v3/kv/range
            GET /
            GET /health?serializable=true
            GET /health?exclude=NOSPACE
            GET /livez
            GET /livez/serializable_read
            GET /readyz
            GET /readyz?verbose
            GET /readyz/absent
            GET /debug/vars
            GET /debug/pprof/
            GET /v2/keys
            GET /v2/members
            GET //version
            GET /version/
            GET /a/../version
            """;

    /// Each is also sent with each of [#HEADERS], with other methods, and as HTTP/1.0.
    private static final List<String> VARIED_REQUESTS = List.of(
            "POST /v3/kv/range {\"key\":\"YQ==\"}",
            "POST /v3/kv/put {}",
            "GET /health",
            "GET /metrics",
            "GET /version");

    private static final String CHUNKED = "Transfer-Encoding: chunked";
    private static final List<String> HEADERS = List.of(
            "",
            "Accept: text/html",
            "Accept-Encoding: gzip",
            "Accept-Encoding: deflate, gzip;q=0.5",
            "Accept-Encoding: identity",
            "Authorization: invalid",
            "Connection: close",
            "Connection: Upgrade, HTTP2-Settings\r\nUpgrade: h2c\r\nHTTP2-Settings: AAMAAABk",
            "Content-Type: text/plain",
            "Expect: 100-continue",
            "Grpc-Metadata-Hasleader: true",
            "Grpc-Timeout: 60S",
            "Origin: http://other.test",
            "TE: trailers");

    @RegisterExtension
    final TestScope scope = new TestScope();

    private record Request(String method, String path, String version, String header, String body) {
        static Request of(String line, String version, String header) {
            var words = line.split(" ", 3);
            return new Request(words[0], words[1], "HTTP/" + version, header, words.length > 2 ? words[2] : "");
        }

        byte[] bytes() {
            var head = method + " " + path + " " + version + "\r\nHost: 127.0.0.1\r\n"
                    + (header.isEmpty() ? "" : header + "\r\n");
            var content = header.equals(CHUNKED)
                    ? "\r\n%x\r\n%s\r\n0\r\n\r\n".formatted(body.length(), body)
                    : "Content-Length: " + body.length() + "\r\n\r\n" + body;
            return (head + content).getBytes(ISO_8859_1);
        }

        @Override
        public String toString() {
            return String.join(" ", method, path, version, header.replace("\r\n", " "), body);
        }
    }

    @ParameterizedTest
    @Variants(
            eachChange = "3.7",
            daily = {"3.5", "3.6"})
    void responsesDifferOnlyAsDocumented(String release) throws Exception {
        var cetera = scope.closing(Member.create(scope.directory(), "m1"));
        var etcd = scope.closing(Member.create(scope.directory(), "m2"));
        etcd.launch(Program.etcd(release));
        cetera.start(Program.underTest(), "--initial-cluster-release=" + release, "--cors=*");
        etcd.awaitHealthy(Cluster.WAIT_TIMEOUT);
        for (var member : List.of(cetera, etcd)) {
            Await.await(
                    "the versions are decided",
                    Cluster.WAIT_TIMEOUT,
                    () -> member.get("/version").body().matches("\\{(\"\\w+\":\"" + release + "\\.\\d+\",?)+}"));
        }

        var differences = new ArrayList<String>();
        for (var request : requests()) {
            var actual = exchange(cetera, request);
            var expected = exchange(etcd, request);
            var parts = new TreeSet<>(actual.keySet());
            parts.addAll(expected.keySet());
            for (var part : parts) {
                var ours = actual.getOrDefault(part, "");
                var theirs = expected.getOrDefault(part, "");
                if (!ours.equals(theirs)) {
                    differences.add(request + " -> " + part + ": " + ours + ", etcd: " + theirs);
                }
            }
        }

        differences.removeIf(difference -> EXPECTED.stream().anyMatch(difference::matches));
        assertThat(differences).isEmpty();
    }

    private static List<Request> requests() {
        var requests = new ArrayList<Request>();
        SINGLE_REQUESTS.lines().forEach(line -> requests.add(Request.of(line, "1.1", "")));
        requests.add(Request.of(VARIED_REQUESTS.getFirst(), "1.1", CHUNKED));
        requests.add(Request.of("POST /v3/lease/keepalive {\"ID\":1}", "1.0", "Connection: keep-alive"));
        for (var line : VARIED_REQUESTS) {
            HEADERS.forEach(header -> requests.add(Request.of(line, "1.1", header)));
            requests.add(Request.of(line, "1.0", ""));
            requests.add(Request.of(line, "1.0", "Connection: keep-alive"));
            for (var method : List.of("HEAD", "PUT", "OPTIONS", "DELETE")) {
                requests.add(Request.of(line.replaceFirst("\\w+", method), "1.1", ""));
            }
        }
        return requests;
    }

    /// Returns the parts of the response by name. Of a watch, only the first chunk is read.
    private static Map<String, String> exchange(Member member, Request request) throws IOException {
        try (var socket = new Socket(InetAddress.getLoopbackAddress(), member.advertisedClientPort())) {
            socket.setSoTimeout((int) Cluster.WAIT_TIMEOUT.toMillis());
            socket.getOutputStream().write(request.bytes());
            var in = new BufferedInputStream(socket.getInputStream());
            String status;
            Map<String, String> parts;
            do {
                status = readLine(in);
                parts = readHeaders(in);
            } while (status.endsWith(" 100 Continue"));
            parts.put("status", status);
            if (request.path().equals("/v3/watch")) {
                parts.put("body", shape(request, readChunk(in)));
            } else {
                parts.put("body", request.method().equals("HEAD") ? "" : shape(request, readBody(in, parts)));
                parts.put("reusable", String.valueOf(servesAnotherRequest(socket, in)));
            }
            parts.replace("date", "N");
            parts.replace("content-length", "N");
            return parts;
        }
    }

    private static boolean servesAnotherRequest(Socket socket, InputStream in) throws IOException {
        try {
            socket.getOutputStream().write(Request.of("GET /version", "1.1", "").bytes());
            assertThat(readLine(in)).isEqualTo("HTTP/1.1 200 OK");
            return true;
        } catch (EOFException | SocketException _) {
            return false;
        }
    }

    /// Returns the decoded body, and adds the trailers to `parts`.
    private static byte[] readBody(InputStream in, Map<String, String> parts) throws IOException {
        var body = new ByteArrayOutputStream();
        if (parts.containsKey("transfer-encoding")) {
            for (var chunk = readChunk(in); chunk.length > 0; chunk = readChunk(in)) {
                body.writeBytes(chunk);
                assertThat(readLine(in)).isEmpty();
            }
            readHeaders(in).forEach((name, value) -> parts.put("trailer " + name, value));
        } else {
            var length = parts.get("content-length");
            body.writeBytes(length == null ? in.readAllBytes() : in.readNBytes(Integer.parseInt(length)));
        }
        var bytes = new ByteArrayInputStream(body.toByteArray());
        try (InputStream decoded = parts.containsKey("content-encoding") ? new GZIPInputStream(bytes) : bytes) {
            return decoded.readAllBytes();
        }
    }

    /// Omits what varies between two etcd processes: numbers other than error codes, spaces and the order of lines.
    private static String shape(Request request, byte[] body) {
        var text = new String(body, ISO_8859_1);
        return switch (request.path()) {
            case "/metrics" -> String.valueOf(text.contains("\netcd_server_has_leader 1\n"));
            case "/debug/vars" -> String.valueOf(text.contains("\"cmdline\""));
            default ->
                text.replaceAll(" |\\xc2\\xa0", "")
                        .replaceAll("(?<!\"code\":\\d?)\\d+", "N")
                        .lines()
                        .sorted()
                        .collect(Collectors.joining("|"));
        };
    }

    private static byte[] readChunk(InputStream in) throws IOException {
        return in.readNBytes(Integer.parseInt(readLine(in), 16));
    }

    private static Map<String, String> readHeaders(InputStream in) throws IOException {
        var headers = new TreeMap<String, String>();
        for (var line = readLine(in); !line.isEmpty(); line = readLine(in)) {
            var field = line.split(": ", 2);
            headers.merge(field[0].toLowerCase(Locale.ROOT), field[1], (first, second) -> first + "|" + second);
        }
        return headers;
    }

    private static String readLine(InputStream in) throws IOException {
        var line = new StringBuilder();
        for (int next = in.read(); next != '\n'; next = in.read()) {
            if (next < 0) {
                throw new EOFException("the response ends after \"" + line + "\"");
            }
            line.append((char) next);
        }
        return line.substring(0, line.lastIndexOf("\r"));
    }
}
