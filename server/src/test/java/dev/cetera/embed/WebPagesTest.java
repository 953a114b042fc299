package dev.cetera.embed;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.testkit.LoopbackPorts;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// With the default flags, each port of a member refuses the pages of other sites and serves programs.
final class WebPagesTest {
    private static final String PAGE = "Host: page.example:2379\r\n";
    private static final String BROWSER = "User-Agent: Mozilla/5.0\r\n";
    private static final String FOREIGN_ORIGIN = "Host: 127.0.0.1\r\nOrigin: https://page.example\r\n";
    private static final String UPGRADE = """
            Connection: Upgrade\r
            Upgrade: websocket\r
            Sec-WebSocket-Version: 13\r
            Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r
            """;

    private static final int PEER_PORT = LoopbackPorts.freePort();
    private static final int METRICS_PORT = LoopbackPorts.freePort();

    private static RunningMember member;

    @BeforeAll
    static void start(@TempDir Path dir) throws Exception {
        member = new RunningMember(
                dir,
                "--unsafe-no-fsync",
                "--enable-pprof",
                "--listen-peer-urls=http://127.0.0.1:" + PEER_PORT,
                "--listen-metrics-urls=http://127.0.0.1:" + METRICS_PORT);
    }

    @AfterAll
    static void stop() {
        member.close();
    }

    private static Socket connect(String listener) throws IOException {
        int port = switch (listener) {
            case "peer" -> PEER_PORT;
            case "metrics" -> METRICS_PORT;
            default -> member.address().getPort();
        };
        var socket = new Socket(InetAddress.getLoopbackAddress(), port);
        socket.setSoTimeout(20_000);
        return socket;
    }

    /// Returns all responses to the requests, the last of which must lack the empty line after its headers.
    private static String responses(String listener, String requests) throws IOException {
        try (var socket = connect(listener)) {
            socket.getOutputStream().write((requests + "Connection: close\r\n\r\n").getBytes(ISO_8859_1));
            return new String(socket.getInputStream().readAllBytes(), ISO_8859_1);
        }
    }

    private static int status(String listener, String request, String headers) throws IOException {
        var body = request.startsWith("P") ? "{}" : "";
        try (var socket = connect(listener)) {
            var text = request + " HTTP/1.1\r\n" + headers + "Content-Length: " + body.length() + "\r\n\r\n" + body;
            socket.getOutputStream().write(text.getBytes(ISO_8859_1));
            var line = new BufferedReader(new InputStreamReader(socket.getInputStream(), ISO_8859_1)).readLine();
            return Integer.parseInt(String.valueOf(line).split(" ", -1)[1]);
        }
    }

    /// A browser sends no `Origin` with a same-origin GET.
    @ParameterizedTest
    @CsvSource({
        "client, POST /v3/kv/txn, 200, 421",
        "client, POST /v3%62eta/kv/txn, 200, 421",
        "client, GET /v2/keys, 200, 421",
        "client, HEAD /v%32/keys, 200, 421",
        "client, PUT /v2/keys/a, 201, 421",
        "client, DELETE /v2/keys/absent, 404, 421",
        "client, PUT /config/local/log, 400, 421",
        "client, GET /debug/vars, 200, 421",
        "client, GET /debug/pprof/, 200, 421",
        "client, OPTIONS /v3/kv/put, 200, 421",
        "client, GET /health, 200, 200",
        "client, GET /version, 200, 200",
        "client, GET /metrics, 200, 200",
        "metrics, GET /metrics, 200, 200",
        "metrics, GET /livez, 200, 200",
        "peer, POST /members/join, 400, 403",
        "peer, POST /leases, 400, 403",
        "peer, POST /raft, 412, 403",
        "peer, GET /members, 200, 421",
        "peer, GET /raft/probing, 200, 421",
        "peer, GET /version, 200, 200"
    })
    void cve20181099PagesAreRefusedAndProgramsServedUnderAnyName(
            String listener, String request, int ofProgram, int ofReboundPage) throws IOException {
        var origin = request.matches("(GET|HEAD) .*") ? "" : "Origin: http://page.example:2379\r\n";

        assertThat(status(listener, request, FOREIGN_ORIGIN)).isEqualTo(403);
        assertThat(status(listener, request, PAGE + BROWSER + origin)).isEqualTo(ofReboundPage);
        assertThat(status(listener, request, PAGE)).isEqualTo(ofProgram);
    }

    @ParameterizedTest
    @CsvSource({"client, /health", "metrics, /health", "peer, /members"})
    void aRefusalDoesNotOvertakeAnEarlierResponse(String listener, String path) throws IOException {
        var line = "GET " + path + " HTTP/1.1\r\n";

        assertThat(responses(listener, line + PAGE + "\r\n" + line + FOREIGN_ORIGIN))
                .startsWith("HTTP/1.1 200 ")
                .containsOnlyOnce("HTTP/1.1 403 ");
    }

    @ParameterizedTest
    @CsvSource({"client, GET, true", "client, OPTIONS, true", "metrics, GET, false", "metrics, OPTIONS, false"})
    void onlyTheClientPortHasCors(String listener, String method, boolean hasCors) throws IOException {
        var response = responses(listener, method + " /health HTTP/1.1\r\nHost: etcd\r\nOrigin: http://localhost\r\n");

        assertThat(response.contains("Access-Control-Allow-Origin: http://localhost"))
                .as(response)
                .isEqualTo(hasCors);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "Mozilla/5.0 (Windows NT 10.0; Microsoft Windows 10.0.26100; en-US) PowerShell/7.6.0",
                "Mozilla/5.0 (Windows NT; Windows NT 10.0; en-US) WindowsPowerShell/5.1.26100.1"
            })
    void powerShellIsServedUnderAnyNameButAPageThatPosesAsItCannotWrite(String agent) throws IOException {
        var headers = PAGE + "User-Agent: " + agent + "\r\n";

        assertThat(status("client", "GET /v2/keys", headers)).isEqualTo(200);
        assertThat(status("client", "GET /debug/vars", headers)).isEqualTo(200);
        assertThat(status("peer", "GET /members", headers)).isEqualTo(200);

        assertThat(status("client", "POST /v3/kv/txn", headers + "Origin: http://page.example:2379\r\n"))
                .isEqualTo(421);
        assertThat(status("peer", "GET /members", headers + "Accept-Language: en\r\n"))
                .isEqualTo(421);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "Mozilla/5.0 (Windows NT 10.0; Win64; x64) AppleWebKit/537.36 (KHTML, like Gecko) Chrome/140.0.0.0",
                "Mozilla/5.0 (X11; Linux x86_64; rv:140.0) Gecko/20100101 Firefox/140.0"
            })
    void aReboundPageCannotReadKeys(String agent) throws IOException {
        assertThat(status("client", "GET /v2/keys", PAGE + "User-Agent: " + agent + "\r\n"))
                .isEqualTo(421);
    }

    @Test
    void aWebSocketIsOpenToLibrariesButNotToPages() throws IOException {
        var sameOrigin = UPGRADE + PAGE + "Origin: http://page.example:2379\r\n";

        assertThat(status("client", "GET /v3/watch", sameOrigin)).isEqualTo(101);
        assertThat(status("client", "GET /v3/watch", sameOrigin + BROWSER)).isEqualTo(421);
        assertThat(status("client", "GET /v3/watch", UPGRADE + FOREIGN_ORIGIN + BROWSER))
                .isEqualTo(403);
    }

    @ParameterizedTest
    @CsvSource({
        "etcd.example, https://etcd.example:8443, Accept: */*, 101",
        "etcd.example:2379, etcd.example, Accept: */*, 101",
        "10.0.0.1:2379, ws://10.0.0.1/, Accept: */*, 101",
        "10.0.0.1:2379, https://etcd.example, X-Forwarded-For: 10.0.0.9, 101",
        "10.0.0.1:2379, https://page.example, Accept: */*, 403"
    })
    void aWebSocketLibraryMayDeriveItsOriginFromItsUrl(String host, String origin, String header, int expected)
            throws IOException {
        var headers = UPGRADE + "Host: " + host + "\r\nOrigin: " + origin + "\r\n" + header + "\r\n";

        assertThat(status("client", "GET /v3/watch", headers)).isEqualTo(expected);
        assertThat(status("client", "GET /v3/watch", headers + BROWSER)).isIn(403, 421);
    }

    @Test
    void thePeerPortRefusesEveryOriginAndABrowserWithAnotherAgent() throws IOException {
        assertThat(status("peer", "GET /members", "Host: localhost\r\nOrigin: http://localhost\r\n"))
                .isEqualTo(403);
        assertThat(status("peer", "GET /raft/stream/message/1", PAGE + "User-Agent: x\r\nAccept-Language: en\r\n"))
                .isEqualTo(421);
    }

    /// Without TLS, a browser sends `Sec-Fetch-Site` only to loopback. To read a response, a script has to send its
    /// `Origin`, or be given a CORS header.
    @ParameterizedTest
    @ValueSource(strings = {"/v2/keys", "/debug/vars"})
    void aForeignLinkWithoutFetchMetadataIsServedButNotReadableByItsPage(String path) throws IOException {
        var link = "GET " + path + " HTTP/1.1\r\nHost: etcd:2379\r\nReferer: http://page.example/\r\n" + BROWSER;
        var allowedPage = "GET /version HTTP/1.1\r\nHost: etcd:2379\r\nOrigin: http://localhost\r\n\r\n";

        assertThat(responses("client", link)).startsWith("HTTP/1.1 200 ").doesNotContainIgnoringCase("Access-Control-");
        assertThat(responses("client", link + "Origin: http://page.example\r\n"))
                .startsWith("HTTP/1.1 403 ")
                .doesNotContainIgnoringCase("Access-Control-");
        assertThat(responses("client", allowedPage + link))
                .as("on a connection that an allowed page has used")
                .containsOnlyOnce("Access-Control-Allow-Origin");
    }

    @Test
    void aPageCannotStartAProfileThroughAnImage() throws IOException {
        var browser = "Host: localhost\r\n" + BROWSER + "Sec-Fetch-Site: ";

        assertThat(status("client", "GET /debug/pprof/", browser + "cross-site\r\n"))
                .isEqualTo(403);
        assertThat(status("client", "GET /debug/pprof/", browser + "none\r\n")).isEqualTo(200);
        assertThat(status("client", "GET /metrics", browser + "cross-site\r\n")).isEqualTo(200);
    }
}
