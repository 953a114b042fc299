package dev.cetera.launcher;

import static dev.cetera.testkit.Await.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpHandler;
import com.sun.net.httpserver.HttpServer;
import dev.cetera.config.Config;
import dev.cetera.embed.Cetera;
import dev.cetera.embed.RunningMember;
import dev.cetera.net.EventLoops;
import dev.cetera.proxy.v2.HttpProxy;
import dev.cetera.testkit.DnsServer;
import dev.cetera.tls.AllowedNames;
import dev.cetera.tls.ClientTls;
import dev.cetera.tls.TestCa;
import dev.cetera.tls.TlsPolicy;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The v2 proxy from its flags, in front of scripted members.
class V2ProxyTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();

    @TempDir
    private Path dir;

    private final EventLoops eventLoops = EventLoops.forProxy();
    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private final Deque<AutoCloseable> resources =
            new ArrayDeque<>(List.<AutoCloseable>of(http::shutdownNow, eventLoops));

    /// What the peer URL reports; it fails while there are none.
    private final List<String> clientUrls = new CopyOnWriteArrayList<>();

    private final AtomicInteger refreshes = new AtomicInteger();
    private String peerUrl = "";

    @BeforeEach
    void servePeerUrl() throws IOException {
        peerUrl = serve(exchange -> {
            refreshes.incrementAndGet();
            var urls = clientUrls.stream().collect(Collectors.joining("\",\"", "[\"", "\"]"));
            exchange.getResponseHeaders().add("X-Etcd-Cluster-Id", "1");
            respond(
                    exchange,
                    200,
                    clientUrls.isEmpty()
                            ? "no JSON"
                            : "[{\"id\":1,\"peerURLs\":[\"" + peerUrl + "\"],\"name\":\"m\",\"clientURLs\":" + urls
                                    + "}]");
        });
    }

    @AfterEach
    void closeAll() throws Exception {
        while (!resources.isEmpty()) {
            resources.pop().close();
        }
    }

    private String serve(HttpHandler handler) throws IOException {
        var server = HttpServer.create(new InetSocketAddress(LOOPBACK, 0), 0, "/", handler);
        server.setExecutor(Executors.newVirtualThreadPerTaskExecutor());
        server.start();
        resources.push(() -> server.stop(0));
        return "http://127.0.0.1:" + server.getAddress().getPort();
    }

    private static void respond(HttpExchange exchange, int status, String body) throws IOException {
        try (exchange) {
            var bytes = body.getBytes(UTF_8);
            exchange.sendResponseHeaders(status, bytes.length);
            exchange.getResponseBody().write(bytes);
        }
    }

    private static void echo(HttpExchange exchange) throws IOException {
        var headers = exchange.getRequestHeaders();
        exchange.getResponseHeaders().add("X-Etcd-Index", "7");
        respond(
                exchange,
                201,
                String.join(
                        " ",
                        exchange.getRequestMethod(),
                        exchange.getRequestURI().toString(),
                        headers.getFirst("Authorization"),
                        headers.getFirst("X-Forwarded-For"),
                        "bytes=" + exchange.getRequestBody().readAllBytes().length));
    }

    private Config config(String... flags) {
        var args = new ArrayList<>(List.of(
                "--data-dir=" + dir.resolve("data"),
                "--listen-client-urls=http://127.0.0.1:0",
                "--advertise-client-urls=http://127.0.0.1:0",
                "--proxy-refresh-interval=100"));
        args.addAll(List.of(flags));
        return Config.ofFlags(args.toArray(String[]::new));
    }

    private HttpProxy start(String... flags) throws IOException {
        var proxy = V2ProxyStep.start(config(flags), eventLoops);
        resources.push(proxy);
        return proxy;
    }

    /// Returns once the proxy knows all of [#clientUrls].
    private HttpProxy startAndAwaitEndpoints(String... flags) throws IOException {
        var args = new ArrayList<>(List.of("--proxy=on", "--initial-cluster=m=" + peerUrl));
        args.addAll(List.of(flags));
        return awaitEndpoints(start(args.toArray(String[]::new)));
    }

    private HttpProxy awaitEndpoints(HttpProxy proxy) {
        await(
                "endpoints",
                TIMEOUT,
                () -> clientUrls.stream()
                        .allMatch(send(proxy, "GET", "/v2/config/local/proxy").body()::contains));
        return proxy;
    }

    private static String url(HttpProxy proxy) {
        return "http://127.0.0.1:" + proxy.addresses().getFirst().getPort();
    }

    private static HttpRequest.Builder request(HttpProxy proxy, String path) {
        return HttpRequest.newBuilder(URI.create(url(proxy) + path)).timeout(TIMEOUT);
    }

    private HttpResponse<String> send(HttpProxy proxy, String method, String path) throws Exception {
        return http.send(
                request(proxy, path).method(method, BodyPublishers.noBody()).build(), BodyHandlers.ofString());
    }

    private static Socket connect(HttpProxy proxy, String request) throws IOException {
        var socket = new Socket(LOOPBACK, proxy.addresses().getFirst().getPort());
        socket.setSoTimeout((int) TIMEOUT.toMillis());
        socket.getOutputStream().write(request.getBytes(UTF_8));
        return socket;
    }

    private static String sendRaw(HttpProxy proxy, String request) throws IOException {
        try (var socket = connect(proxy, request)) {
            return new String(socket.getInputStream().readAllBytes(), UTF_8);
        }
    }

    @Test
    void theProxyAloneDecidesOnPagesAndMarksWhatItForwards() throws Exception {
        clientUrls.add(serve(exchange -> {
            var headers = exchange.getRequestHeaders();
            exchange.getResponseHeaders().add("Access-Control-Allow-Origin", "*");
            respond(exchange, 200, headers.getFirst("Origin") + " " + headers.containsKey("Via"));
        }));
        var proxy = startAndAwaitEndpoints("--cors=http://listed.example");
        var read = "GET /v2/keys HTTP/1.1\r\nConnection: close\r\nHost: proxy.example\r\n";

        assertThat(sendRaw(proxy, read + "Origin: http://page.example\r\n\r\n")).startsWith("HTTP/1.1 403 ");
        assertThat(sendRaw(proxy, read + "User-Agent: Mozilla/5.0\r\n\r\n")).startsWith("HTTP/1.1 421 ");
        assertThat(sendRaw(proxy, read + "\r\n")).endsWith("null true");
        assertThat(sendRaw(proxy, read + "User-Agent: Mozilla/5.0\r\nOrigin: http://listed.example\r\n\r\n"))
                .contains("Access-Control-Allow-Origin: http://listed.example")
                .doesNotContain("*")
                .endsWith("null true");
    }

    @Test
    void theMemberDecidesOnASemicolon() throws Exception {
        clientUrls.add(serve(V2ProxyTest::echo));

        assertThat(send(startAndAwaitEndpoints(), "PUT", "/v2/keys/k?value=a;b%3Bc")
                        .body())
                .startsWith("PUT /v2/keys/k?value=a;b%3Bc ");
    }

    @Test
    void forwardsRequestsAndResponsesWithTheirHeaders() throws Exception {
        clientUrls.add(serve(V2ProxyTest::echo));
        var proxy = startAndAwaitEndpoints();
        var put = request(proxy, "/v2/keys/a%20b?prevExist=false")
                .header("Authorization", "Basic x")
                .header("X-Forwarded-For", "192.0.2.1")
                .expectContinue(true)
                .PUT(BodyPublishers.ofByteArray(new byte[1_000_000]));
        var response = http.send(put.build(), BodyHandlers.ofString());
        assertThat(response.statusCode()).isEqualTo(201);
        assertThat(response.headers().firstValue("X-Etcd-Index")).hasValue("7");
        assertThat(response.body())
                .isEqualTo("PUT /v2/keys/a%20b?prevExist=false Basic x 192.0.2.1, 127.0.0.1 bytes=1000000");

        assertThat(
                        sendRaw(
                                proxy,
                                "GET /1 HTTP/1.1\r\nHost: h\r\n\r\nGET /metrics HTTP/1.1\r\nHost: h\r\n\r\nGET /3 HTTP/1.0\r\n\r\n"))
                .containsSubsequence("GET /1", "etcd_proxy_handled_total{code=\"201\",method=\"PUT\"} 1", "GET /3");
        assertThat(sendRaw(proxy, "PUT /k HTTP/1.1\r\nHost: h\r\nContent-Length: 20000000\r\n\r\n"))
                .startsWith("HTTP/1.1 413");
    }

    @Test
    void readonlyRefusesAllButGet() throws Exception {
        clientUrls.add(serve(V2ProxyTest::echo));
        var proxy = startAndAwaitEndpoints("--proxy=readonly");
        assertThat(send(proxy, "DELETE", "/v2/keys/a").statusCode()).isEqualTo(501);
        assertThat(send(proxy, "GET", "/v2/keys/a").statusCode()).isEqualTo(201);
    }

    @Test
    void aWriteSkipsEndpointsThatAreDownOrLeadBackToTheProxy() throws Exception {
        try (var closedPortSocket = new Socket()) {
            closedPortSocket.bind(new InetSocketAddress(LOOPBACK, 0));
            var proxy = start("--proxy=on", "--initial-cluster=m=" + peerUrl, "--proxy-failure-wait=3600000");
            var noEndpointsResponse = send(proxy, "PUT", "/k");
            assertThat(noEndpointsResponse.statusCode()).isEqualTo(503);
            assertThat(noEndpointsResponse.body())
                    .isEqualTo("{\"message\":\"httpproxy: zero endpoints currently available\"}");

            clientUrls.addAll(List.of("http://127.0.0.1:" + closedPortSocket.getLocalPort(), url(proxy)));
            var badGatewayResponse = send(awaitEndpoints(proxy), "PUT", "/k");
            assertThat(badGatewayResponse.statusCode()).isEqualTo(502);
            assertThat(badGatewayResponse.body())
                    .isEqualTo("{\"message\":\"httpproxy: unable to get response from 2 endpoint(s)\"}");

            clientUrls.add(serve(V2ProxyTest::echo));
            assertThat(send(awaitEndpoints(proxy), "PUT", "/k").statusCode()).isEqualTo(201);
        }
    }

    @Test
    void onlyReadsAreRetriedAfterRequestMayHaveArrived() throws Exception {
        var receivedMethods = new CopyOnWriteArrayList<String>();
        HttpHandler droppingHandler = exchange -> {
            receivedMethods.add(exchange.getRequestMethod());
            exchange.close();
        };
        clientUrls.addAll(List.of(serve(droppingHandler), serve(droppingHandler)));
        var proxy = startAndAwaitEndpoints();
        assertThat(send(proxy, "POST", "/v2/keys/queue").statusCode()).isEqualTo(502);
        assertThat(send(proxy, "GET", "/v2/keys/queue").statusCode()).isEqualTo(502);
        assertThat(receivedMethods).containsExactly("POST", "GET", "GET");
    }

    private ServerSocket rawMember() throws IOException {
        var member = new ServerSocket(0, 1, LOOPBACK);
        resources.push(member);
        member.setSoTimeout((int) TIMEOUT.toMillis());
        clientUrls.add("http://127.0.0.1:" + member.getLocalPort());
        return member;
    }

    private static void readUntil(Socket socket, String terminator) throws IOException {
        socket.setSoTimeout((int) TIMEOUT.toMillis());
        for (var text = new StringBuilder(); text.indexOf(terminator) < 0; ) {
            int next = socket.getInputStream().read();
            assertThat(next).as("the byte after %s", text).isNotNegative();
            text.append((char) next);
        }
    }

    @Test
    void aWatchIsRelayedAsItArrivesAndCancelledWhenItsClientLeaves() throws Exception {
        var member = rawMember();
        var client =
                connect(startAndAwaitEndpoints(), "GET /v2/keys/k?wait=true&stream=true HTTP/1.1\r\nHost: h\r\n\r\n");
        try (var watch = member.accept()) {
            try (client) {
                readUntil(watch, "\r\n\r\n");
                watch.getOutputStream().write("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n".getBytes(UTF_8));
                readUntil(client, "\r\n\r\n");
                watch.getOutputStream().write("5\r\nevent\r\n".getBytes(UTF_8));
                readUntil(client, "event");
            }
            assertThat(watch.getInputStream().read()).isEqualTo(-1);
        }
    }

    @Test
    void truncatedResponseStaysIncompleteAndSilentMemberTimesOut() throws Exception {
        var member = rawMember();
        try (var client = connect(startAndAwaitEndpoints(), "GET /k HTTP/1.1\r\nHost: h\r\n\r\n")) {
            try (var memberSocket = member.accept()) {
                readUntil(memberSocket, "\r\n\r\n");
                memberSocket
                        .getOutputStream()
                        .write("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n4\r\npart\r\n".getBytes(UTF_8));
            }
            assertThat(new String(client.getInputStream().readAllBytes(), UTF_8))
                    .endsWith("part\r\n");
        }
        assertThat(send(startAndAwaitEndpoints("--proxy-read-timeout=50"), "GET", "/k")
                        .statusCode())
                .isEqualTo(502);
    }

    @Test
    void servesHttp2OverTlsAndPresentsItsCertificateToMembers() throws Exception {
        var ca = new TestCa(dir, "ca");
        var identity = ca.sign("own", TestCa.CertificateSpec.of("own", "IP:127.0.0.1"));
        String[] tls = {
            "--listen-client-urls=https://127.0.0.1:0",
            "--cert-file=" + identity.certificate(),
            "--key-file=" + identity.key(),
            "--trusted-ca-file=" + ca.file(),
            "--client-cert-auth"
        };
        var member = new RunningMember(dir.resolve("member"), tls);
        resources.push(member);
        clientUrls.add("https://127.0.0.1:" + member.address().getPort());
        var flags = new ArrayList<>(List.of(tls));
        flags.addAll(List.of("--proxy=on", "--initial-cluster=m=" + peerUrl));
        var proxy = start(flags.toArray(String[]::new));

        var context = ClientTls.open(identity.tlsConfig(ca.file()), TlsPolicy.DEFAULT, AllowedNames.ANY, "")
                .forJdk();
        var httpsClient = HttpClient.newBuilder().sslContext(context).build();
        resources.push(httpsClient::shutdownNow);
        var put = HttpRequest.newBuilder(URI.create(url(proxy).replace("http", "https") + "/v3beta/kv/put"))
                .POST(BodyPublishers.ofString("{\"key\":\"aw==\"}"))
                .build();
        await(
                "endpoints",
                TIMEOUT,
                () -> httpsClient.send(put, BodyHandlers.ofString()).statusCode() != 503);
        var response = httpsClient.send(put, BodyHandlers.ofString());
        assertThat(response.version()).isEqualTo(HttpClient.Version.HTTP_2);
        assertThat(response.body()).contains("\"revision\":\"3\"");

        var key = put.uri().resolve("/v2/keys/k");
        var watch = httpsClient.send(
                HttpRequest.newBuilder(URI.create(key + "?wait=true")).build(), BodyHandlers.ofLines());
        var set = HttpRequest.newBuilder(URI.create(key + "?value=v"))
                .PUT(BodyPublishers.noBody())
                .build();
        assertThat(httpsClient.send(set, BodyHandlers.discarding()).statusCode())
                .isEqualTo(201);
        assertThat(watch.body()).singleElement().asString().contains("\"action\":\"set\"");
    }

    @Test
    void aFailedRefreshKeepsTheEndpoints() throws Exception {
        clientUrls.add(serve(V2ProxyTest::echo));
        var proxy = startAndAwaitEndpoints();
        clientUrls.clear();
        int refreshesBefore = refreshes.get();
        await("two more refreshes", TIMEOUT, () -> refreshes.get() >= refreshesBefore + 2);
        assertThat(send(proxy, "GET", "/k").statusCode()).isEqualTo(201);
    }

    @Test
    void peerUrlsComeFromSrvRecordsAtFirstAndFromTheDataDirectoryLater() throws Exception {
        clientUrls.add(serve(V2ProxyTest::echo));
        assertThat(V2ProxyStep.isProxy(config())).isFalse();
        try (var dns = new DnsServer()) {
            dns.add(
                    "_etcd-server._tcp.cluster.test",
                    "localhost",
                    URI.create(peerUrl).getPort());
            awaitEndpoints(start("--proxy=on", "--discovery-srv=cluster.test")).close();
            var file = dir.resolve("data/proxy/cluster");
            assertThat(file).hasContent("{\"PeerURLs\":[\"" + peerUrl + "\"]}");

            var restart = config("--discovery-srv=unknown.test");
            assertThat(V2ProxyStep.isProxy(restart)).isTrue();
            assertThatThrownBy(() -> Cetera.start(config("--proxy=on", "--initial-cluster=m=" + peerUrl), _ -> {}))
                    .hasMessageContaining("cannot be embedded");
            try (var restarted = awaitEndpoints(start("--discovery-srv=unknown.test"))) {
                assertThat(send(restarted, "GET", "/k").statusCode()).isEqualTo(201);
            }

            Files.writeString(file, "{\"PeerURLs\":[");
            assertThatThrownBy(() -> start("--discovery-srv=unknown.test"))
                    .hasMessageContaining("holds no list of peer URLs");
        }
    }

    @Test
    void aMembersDirectoryOverridesTheFlagAndAFailedStartLeavesNoDirectory() throws Exception {
        assertThatThrownBy(
                        () -> start("--proxy=on", "--initial-cluster=m=" + peerUrl, "--listen-client-urls=" + peerUrl))
                .hasMessageContaining("address already in use");
        assertThat(dir.resolve("data")).doesNotExist();
        Files.createDirectories(dir.resolve("data/member"));
        assertThat(V2ProxyStep.isProxy(config("--proxy=on"))).isFalse();
        Files.createDirectories(dir.resolve("data/proxy"));
        assertThatThrownBy(() -> V2ProxyStep.isProxy(config())).hasMessageContaining("Both member and proxy");
    }

    @Test
    void discoveryFallbackToProxyDependsOnFlagAndRelease() {
        var url = "--discovery=" + peerUrl;
        var older = "--initial-cluster-release=3.5";
        assertThat(V2ProxyStep.isFallback(config(url, older))).isTrue();
        assertThat(V2ProxyStep.isFallback(config(url, older, "--discovery-fallback=exit")))
                .isFalse();
        assertThat(V2ProxyStep.isFallback(config(url))).isFalse();
        assertThat(V2ProxyStep.isFallback(config(url, "--discovery-fallback=proxy")))
                .isTrue();
    }
}
