package dev.cetera.listener;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static dev.cetera.testkit.Await.await;
import static java.net.InetAddress.getLoopbackAddress;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.config.Config;
import dev.cetera.heap.HeapShare;
import dev.cetera.http.ops.OpsRoutes;
import dev.cetera.http2.DirectServices;
import dev.cetera.http2.ListenerContext;
import dev.cetera.logs.LogLines;
import dev.cetera.memory.ClientMemory;
import dev.cetera.memory.UnsentBudget;
import dev.cetera.net.ConnectionGate;
import dev.cetera.net.ConnectionLimit;
import dev.cetera.net.ConnectionTimeouts;
import dev.cetera.net.Connections;
import dev.cetera.net.ListenerSecurity;
import dev.cetera.tls.AllowedNames;
import dev.cetera.tls.ClientTls;
import dev.cetera.tls.CommonName;
import dev.cetera.tls.ServerTls;
import dev.cetera.tls.TestCa;
import dev.cetera.tls.TestCa.CertificateSpec;
import dev.cetera.tls.TestCa.SignedCertificate;
import dev.cetera.tls.TlsPolicy;
import io.grpc.Grpc;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.util.MutableHandlerRegistry;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.ssl.SslHandler;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.Socket;
import java.net.SocketException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSession;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManagerFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// The client port with TLS, on real sockets, with valid, untrusted and stalled clients.
@Timeout(60)
class SecurePortTest {
    private static final ConnectionTimeouts SHORT_TIMEOUTS = new ConnectionTimeouts(400, 400, 400);

    /// For clients that stall after the TLS handshake.
    private static final ConnectionTimeouts SHORT_AFTER_HANDSHAKE = new ConnectionTimeouts(4000, 400, 400);

    private static final Duration TIMEOUT = Duration.ofSeconds(20);
    private static final byte[] PREFACE = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(StandardCharsets.US_ASCII);

    /// Types and flags of HTTP/2's frames (RFC 9113, 6).
    private static final int DATA = 0;

    private static final int HEADERS = 1;
    private static final int RST_STREAM = 3;
    private static final int SETTINGS = 4;
    private static final int PING = 6;
    private static final int GOAWAY = 7;
    private static final int END_STREAM = 1;
    private static final int END_HEADERS = 4;

    @TempDir
    Path directory;

    private final List<AutoCloseable> resources = new ArrayList<>();
    private TestCa ca;
    private SignedCertificate serverCertificate;
    private SignedCertificate clientCertificate;
    private LogLines log;

    @BeforeEach
    void createCertificates() {
        ca = new TestCa(directory, "ca");
        serverCertificate = ca.sign("server", CertificateSpec.of("server", "IP:127.0.0.1", "DNS:localhost"));
        clientCertificate = ca.sign("client", CertificateSpec.of("alice"));
        log = new LogLines("embed");
        resources.add(log);
    }

    @AfterEach
    void close() throws Exception {
        for (var resource : resources.reversed()) {
            resource.close();
        }
    }

    private Config.Tls mutualTls() {
        return serverCertificate.tlsConfig(ca.file());
    }

    private TestServer server(
            ConnectionTimeouts timeouts, Config.Tls tlsConfig, ListenerSecurity.Cleartext plaintextPolicy)
            throws IOException {
        var server = new TestServer(
                timeouts,
                new ListenerSecurity(
                        ServerTls.open(tlsConfig, TlsPolicy.DEFAULT, ServerTls.Rules.NONE), plaintextPolicy));
        resources.add(server);
        return server;
    }

    private TestServer server() throws IOException {
        return server(ConnectionTimeouts.DEFAULT, mutualTls(), ListenerSecurity.Cleartext.REFUSED);
    }

    private ManagedChannel grpc(TestServer server, SignedCertificate certificate) throws IOException {
        var tls = ClientTls.open(certificate.tlsConfig(ca.file()), TlsPolicy.DEFAULT, AllowedNames.ANY, "");
        var channel = NettyChannelBuilder.forAddress(
                        "127.0.0.1", server.address().getPort())
                .sslContext(tls.forGrpc())
                .build();
        resources.add(channel::shutdownNow);
        return channel;
    }

    private static void put(ManagedChannel channel) {
        KVGrpc.newBlockingStub(channel)
                .put(PutRequest.newBuilder().setKey(copyFromUtf8("a")).build());
    }

    private SSLContext jdkContext(SignedCertificate certificate) throws Exception {
        var store = KeyStore.getInstance(KeyStore.getDefaultType());
        store.load(null, null);
        store.setKeyEntry(
                "own", certificate.keys().getPrivate(), new char[0], new X509Certificate[] {certificate.x509()});
        var keys = KeyManagerFactory.getInstance("PKIX");
        keys.init(store, new char[0]);
        var trusted = KeyStore.getInstance(KeyStore.getDefaultType());
        trusted.load(null, null);
        trusted.setCertificateEntry("ca", ca.certificate());
        var trust = TrustManagerFactory.getInstance("PKIX");
        trust.init(trusted);
        var context = SSLContext.getInstance("TLS");
        context.init(keys.getKeyManagers(), trust.getTrustManagers(), null);
        return context;
    }

    private HttpClient http(HttpClient.Version version) throws Exception {
        var http = HttpClient.newBuilder()
                .sslContext(jdkContext(clientCertificate))
                .version(version)
                .build();
        resources.add(http);
        return http;
    }

    private static HttpResponse<String> send(
            HttpClient http, String scheme, TestServer server, String method, String path, String body)
            throws Exception {
        var uri = URI.create(scheme + "://127.0.0.1:" + server.address().getPort() + path);
        return http.send(
                HttpRequest.newBuilder(uri)
                        .method(method, BodyPublishers.ofString(body))
                        .build(),
                BodyHandlers.ofString());
    }

    // Accepted clients

    @Test
    void grpcAndHttpShareTheTlsPort() throws Exception {
        var server = server();
        put(grpc(server, clientCertificate));

        for (var version : HttpClient.Version.values()) {
            if (version.name().equals("HTTP_3")) {
                continue;
            }
            var http = http(version);
            var response = send(http, "https", server, "GET", "/version", "");
            assertThat(response.version()).isEqualTo(version);
            assertThat(response.body()).isEqualTo("{\"etcdserver\":\"3.3.27\",\"etcdcluster\":\"3.3.0\"}");
            assertThat(response.headers().firstValue("content-type")).contains("application/json");
            assertThat(send(http, "https", server, "GET", "/nosuch", "").statusCode())
                    .isEqualTo(404);
            assertThat(send(http, "https", server, "PUT", "/config/local/log", "{\"Level\":\"INFO\"}")
                            .statusCode())
                    .isEqualTo(204);
            assertThat(send(http, "https", server, "PUT", "/config/local/log", "x".repeat(100_000))
                            .statusCode())
                    .isEqualTo(413);
            assertThat(send(http, "https", server, "GET", "/metrics", "").body())
                    .contains("etcd_server_has_leader");
        }
    }

    /// The stream is ended while its client still sends.
    @Test
    void oversizedHttp2RequestStillGets413() throws Exception {
        var server = server();
        var http = http(HttpClient.Version.HTTP_2);
        for (int i = 0; i < 50; i++) {
            assertThat(send(http, "https", server, "PUT", "/config/local/log", "x".repeat(100_000))
                            .statusCode())
                    .isEqualTo(413);
        }
    }

    /// A client that has not read the whole response yet would treat a reset as a failure.
    @Test
    void completeHttp2ResponseIsNotFollowedByRstStream() throws Exception {
        var server = server();
        try (var socket = connectTls(server, "h2")) {
            socket.setSoTimeout(20_000);
            var in = new DataInputStream(socket.getInputStream());
            var out = socket.getOutputStream();
            out.write(PREFACE);
            out.write(frame(SETTINGS, 0, 0));
            // GET by https, then a path and an authority as they are (RFC 7541, appendix A and 6.2.2)
            out.write(frame(HEADERS, END_STREAM | END_HEADERS, 1, 0x82, 0x87, 4, 8, "/version", 1, 1, "x"));
            assertThat(framesUntil(in, frame -> frame.stream() == 1 && (frame.flags() & END_STREAM) != 0))
                    .anyMatch(frame -> frame.type() == DATA);

            out.write(frame(PING, 0, 0, "whatever"));

            assertThat(framesUntil(in, frame -> frame.type() == PING)).noneMatch(frame -> frame.type() == RST_STREAM);
        }
    }

    /// Behind a proxy, the other streams may belong to other clients.
    @Test
    void invalidHeaderResetsOnlyItsStream() throws Exception {
        var invalidHeaders =
                Map.of("x-bin", "!!!", "te", "gzip", "connection", "close", "X", "upper case", ":foo", "x");
        var server = server();
        try (var socket = connectTls(server, "h2")) {
            socket.setSoTimeout(20_000);
            var in = new DataInputStream(socket.getInputStream());
            var out = socket.getOutputStream();
            out.write(PREFACE);
            out.write(frame(SETTINGS, 0, 0));
            int stream = 1;
            for (var header : invalidHeaders.entrySet()) {
                var name = header.getKey();
                var value = header.getValue();
                // POST by https, a path, and the header as it is
                out.write(frame(
                        HEADERS,
                        END_HEADERS,
                        stream,
                        0x83,
                        0x87,
                        4,
                        1,
                        "/",
                        0,
                        name.length(),
                        name,
                        value.length(),
                        value));
                out.write(frame(DATA, END_STREAM, stream, "more"));
                stream += 2;
            }

            out.write(frame(PING, 0, 0, "whatever"));

            assertThat(framesUntil(in, frame -> frame.type() == PING))
                    .filteredOn(frame -> frame.type() == RST_STREAM)
                    .extracting(Frame::stream)
                    .contains(1, 3, 5, 7, 9);
        }
    }

    /// As in etcd, where Go's HTTP server and not gRPC handles the pings of TLS connections.
    @Test
    void pingPolicyAppliesOnlyToPlaintextConnections() throws Exception {
        var server = server(ConnectionTimeouts.DEFAULT, mutualTls(), ListenerSecurity.Cleartext.SERVED);
        try (var plaintextSocket =
                        new Socket(getLoopbackAddress(), server.address().getPort());
                var tlsSocket = connectTls(server, "h2")) {
            var plaintextIn = callAndPingThreeTimes(plaintextSocket);
            plaintextSocket.getOutputStream().write(frame(PING, 0, 0, "whatever"));
            assertThat(framesUntil(plaintextIn, frame -> frame.type() == GOAWAY))
                    .as("the fourth is answered, and one too many")
                    .anyMatch(frame -> frame.type() == PING);

            var tlsIn = callAndPingThreeTimes(tlsSocket);
            for (int i = 0; i < 3; i++) {
                ping(tlsSocket, tlsIn);
            }
        }
    }

    /// Calls an unknown method, and then pings three times.
    private static DataInputStream callAndPingThreeTimes(Socket socket) throws IOException {
        socket.setSoTimeout(20_000);
        var in = new DataInputStream(socket.getInputStream());
        var out = socket.getOutputStream();
        out.write(PREFACE);
        out.write(frame(SETTINGS, 0, 0));
        // POST by http, a path, and two headers as they are
        out.write(frame(
                HEADERS,
                END_STREAM | END_HEADERS,
                1,
                0x83,
                0x86,
                4,
                4,
                "/a/b",
                0,
                12,
                "content-type",
                16,
                "application/grpc",
                0,
                2,
                "te",
                8,
                "trailers"));
        var _ = framesUntil(in, frame -> frame.stream() == 1 && (frame.flags() & END_STREAM) != 0);
        for (int i = 0; i < 3; i++) {
            ping(socket, in);
        }
        return in;
    }

    private static void ping(Socket socket, DataInputStream in) throws IOException {
        socket.getOutputStream().write(frame(PING, 0, 0, "whatever"));
        assertThat(framesUntil(in, frame -> frame.type() == PING)).noneMatch(frame -> frame.type() == GOAWAY);
    }

    private record Frame(int type, int flags, int stream) {}

    /// @param payload bytes, and strings of them
    private static byte[] frame(int type, int flags, int stream, Object... payload) {
        var bytes = new ByteArrayOutputStream();
        for (var part : payload) {
            if (part instanceof String text) {
                bytes.writeBytes(text.getBytes(StandardCharsets.US_ASCII));
            } else {
                bytes.write((int) part);
            }
        }
        return ByteBuffer.allocate(9 + bytes.size())
                .putInt(bytes.size() << 8 | type)
                .put((byte) flags)
                .putInt(stream)
                .put(bytes.toByteArray())
                .array();
    }

    /// Reads frames up to and including the first that matches.
    private static List<Frame> framesUntil(DataInputStream in, Predicate<Frame> isLast) throws IOException {
        var frames = new ArrayList<Frame>();
        do {
            int lengthAndType = in.readInt();
            frames.add(new Frame(lengthAndType & 0xff, in.readUnsignedByte(), in.readInt()));
            in.skipNBytes(lengthAndType >>> 8);
        } while (!isLast.test(frames.getLast()));
        return frames;
    }

    @Test
    void concurrentHttpRequestsShareOneHttp2Connection() throws Exception {
        var server = server();
        var http = http(HttpClient.Version.HTTP_2);
        send(http, "https", server, "GET", "/version", "");
        var uri = URI.create("https://127.0.0.1:" + server.address().getPort() + "/metrics");

        var responses = new ArrayList<CompletableFuture<HttpResponse<String>>>();
        for (int i = 0; i < 50; i++) {
            responses.add(http.sendAsync(HttpRequest.newBuilder(uri).build(), BodyHandlers.ofString()));
        }

        assertThat(responses)
                .allSatisfy(response -> assertThat(response.join().statusCode()).isEqualTo(200));
    }

    @Test
    void callAttributesHaveTheClientCertificate() throws Exception {
        var observedSession = new AtomicReference<SSLSession>();
        var server = server();
        var registry = new MutableHandlerRegistry();
        registry.addService(ServerInterceptors.intercept(
                ServerServiceDefinition.builder("etcdserverpb.KV")
                        .addMethod(KVGrpc.getPutMethod(), (_, _) -> new ServerCall.Listener<>() {})
                        .build(),
                new ServerInterceptor() {
                    @Override
                    public <Q, A> ServerCall.Listener<Q> interceptCall(
                            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
                        observedSession.set(requireNonNull(call.getAttributes().get(Grpc.TRANSPORT_ATTR_SSL_SESSION)));
                        call.close(Status.ABORTED, new Metadata());
                        return new ServerCall.Listener<>() {};
                    }
                }));
        server.port.serve(registry, OpsRoutes.forClientPort(server.node, server.metrics, _ -> {}));

        assertThatThrownBy(() -> put(grpc(server, clientCertificate))).hasMessageContaining("ABORTED");

        assertThat(CommonName.of((X509Certificate) observedSession.get().getPeerCertificates()[0]))
                .isEqualTo("alice");
    }

    @Test
    void oneAddressCanServeTlsAndPlaintext() throws Exception {
        var server = server(ConnectionTimeouts.DEFAULT, mutualTls(), ListenerSecurity.Cleartext.SERVED);
        put(server.channel());
        put(grpc(server, clientCertificate));
        for (var scheme : List.of("http", "https")) {
            assertThat(send(http(HttpClient.Version.HTTP_1_1), scheme, server, "GET", "/version", "")
                            .statusCode())
                    .isEqualTo(200);
        }
    }

    // Rejected clients

    @Test
    void plaintextOnATlsPortIsRejected() throws Exception {
        var server = server();

        assertThat(sendRaw(server, "GET /version HTTP/1.1\r\n\r\n".getBytes(StandardCharsets.US_ASCII)))
                .isEmpty();

        await("a line", TIMEOUT, () -> !log.lines.isEmpty());
        assertThat(log.lines.getFirst())
                .matches("rejected connection from \"127.0.0.1:\\d+\" \\(error "
                        + "\"tls: first record does not look like a TLS handshake\", ServerName \"\"\\)");
    }

    @Test
    void certificateOfAnUntrustedCaIsRejected() throws Exception {
        var server = server();
        var untrustedCertificate = new TestCa(directory, "other").sign("stranger", CertificateSpec.of("alice"));
        var channel = grpc(server, untrustedCertificate);

        assertThatThrownBy(() -> put(channel)).isInstanceOf(StatusRuntimeException.class);

        await("a line", TIMEOUT, () -> log.lines.stream().anyMatch(line -> line.contains("unknown authority")));
    }

    @Test
    void revokedCertificateIsRejectedAndLoggedWithItsSans() throws Exception {
        var revokedCertificate = ca.sign("named", CertificateSpec.of("alice", "IP:10.0.0.1", "DNS:a.example"));
        var server = server(
                ConnectionTimeouts.DEFAULT,
                serverCertificate.tlsConfig(ca.file(), ca.revoke(revokedCertificate)),
                ListenerSecurity.Cleartext.REFUSED);
        put(grpc(server, clientCertificate));

        assertThatThrownBy(() -> put(grpc(server, revokedCertificate))).isInstanceOf(StatusRuntimeException.class);

        await("a line", TIMEOUT, () -> log.lines.stream().anyMatch(line -> line.contains("revoked")));
        assertThat(log.lines.stream().filter(line -> line.contains("revoked")).findFirst())
                .hasValueSatisfying(line -> assertThat(line)
                        .matches("rejected connection from \"127.0.0.1:\\d+\" \\(error \"transport: certificate serial "
                                + "[0-9a-f]+ revoked\", ServerName \"\", IPAddresses \\[\"10.0.0.1\"], DNSNames "
                                + "\\[\"a.example\"]\\)"));
    }

    // Stalled clients

    @Test
    void thousandsOfSilentConnectionsTimeOutWithoutBlockingOthers() throws Exception {
        var server = server(SHORT_AFTER_HANDSHAKE, mutualTls(), ListenerSecurity.Cleartext.SERVED);
        var silentSockets = new ArrayList<Socket>();
        resources.add(() -> {
            for (var socket : silentSockets) {
                socket.close();
            }
        });
        for (int i = 0; i < 2000; i++) {
            silentSockets.add(new Socket(getLoopbackAddress(), server.address().getPort()));
        }

        put(grpc(server, clientCertificate));

        for (var socket : silentSockets) {
            socket.setSoTimeout(20_000);
            assertThat(socket.getInputStream().read()).isNegative();
        }
        assertThat(log.lines).isEmpty();
    }

    @Test
    void incompleteHandshakeTimesOut() throws Exception {
        var server = server(SHORT_TIMEOUTS, mutualTls(), ListenerSecurity.Cleartext.REFUSED);
        var hello = new byte[] {22, 3, 1, 1, 0, 1, 0, 0, (byte) 0xfc, 3, 3};

        trickle(server, hello, 0);

        await("a line", TIMEOUT, () -> log.lines.stream().anyMatch(line -> line.contains("i/o timeout")));
    }

    /// The task would delay other handshakes.
    @Test
    void queuedHandshakeTaskIsSkippedAfterTheConnectionCloses() throws Exception {
        var handshakeTasks = new ArrayDeque<Runnable>();
        var openGate = new ConnectionGate(CompletableFuture.completedFuture("open"));
        var listenerContext = new ListenerContext(
                "client",
                openGate,
                () -> null,
                openGate,
                List::of,
                SHORT_TIMEOUTS,
                Connections.newGroup(),
                Connections.newGroup(),
                new ConnectionLimit(1),
                handshakeTasks::add,
                DirectServices.NONE,
                new UnsentBudget(
                        1 << 20,
                        HeapShare.fixed(1 << 20),
                        HeapShare.fixed(0),
                        ClientMemory.ofHeap().unsentRefusals()),
                ClientMemory.ofHeap());
        var listenerSecurity = new ListenerSecurity(
                ServerTls.open(mutualTls(), TlsPolicy.DEFAULT, ServerTls.Rules.NONE),
                ListenerSecurity.Cleartext.REFUSED);
        var connection = new EmbeddedChannel(TlsDetector.of(
                listenerSecurity,
                listenerContext,
                ServerTls.Protocols.HTTP_1,
                _ -> new ChannelInboundHandlerAdapter()));
        var clientEngine = jdkContext(clientCertificate).createSSLEngine();
        clientEngine.setUseClientMode(true);
        clientEngine.beginHandshake();
        var hello = ByteBuffer.allocate(1 << 16);
        clientEngine.wrap(ByteBuffer.allocate(0), hello);
        connection.writeInbound(Unpooled.wrappedBuffer(hello.flip()));
        assertThat(handshakeTasks).hasSize(1);
        var engine = connection.pipeline().get(SslHandler.class).engine();

        connection.advanceTimeBy(SHORT_TIMEOUTS.firstBytesMillis(), TimeUnit.MILLISECONDS);
        connection.runScheduledPendingTasks();
        assertThat(connection.isOpen()).isFalse();
        handshakeTasks.remove().run();

        assertThat(engine.getDelegatedTask()).as("what was to be computed").isNotNull();
    }

    /// Sends the first bytes at once and then one every 50 ms, until the connection ends.
    private static void trickle(TestServer server, byte[] initialBytes, int fillByte)
            throws IOException, InterruptedException {
        try (var socket = new Socket(getLoopbackAddress(), server.address().getPort())) {
            socket.getOutputStream().write(initialBytes);
            socket.setSoTimeout(50);
            trickle(socket, fillByte);
        }
    }

    private static void trickle(Socket socket, int fillByte) throws IOException {
        while (true) {
            try {
                if (socket.getInputStream().read() < 0) {
                    return;
                }
            } catch (java.net.SocketTimeoutException e) {
                socket.getOutputStream().write(fillByte);
                socket.getOutputStream().flush();
            } catch (SocketException e) {
                return;
            }
        }
    }

    private SSLSocket connectTls(TestServer server, String... protocols) throws Exception {
        var socket = (SSLSocket) jdkContext(clientCertificate)
                .getSocketFactory()
                .createSocket("127.0.0.1", server.address().getPort());
        var parameters = socket.getSSLParameters();
        parameters.setApplicationProtocols(protocols);
        socket.setSSLParameters(parameters);
        socket.startHandshake();
        return socket;
    }

    @Test
    void trickledRequestHeadersTimeOut() throws Exception {
        var server = server(SHORT_AFTER_HANDSHAKE, mutualTls(), ListenerSecurity.Cleartext.REFUSED);
        try (var socket = connectTls(server)) {
            socket.getOutputStream().write("GET /version HTTP/1.1\r\nX: ".getBytes(StandardCharsets.US_ASCII));
            socket.setSoTimeout(50);
            trickle(socket, 'x');
        }
    }

    @Test
    void silenceAfterTheHandshakeTimesOut() throws Exception {
        var server = server(SHORT_AFTER_HANDSHAKE, mutualTls(), ListenerSecurity.Cleartext.REFUSED);
        try (var socket = connectTls(server, "h2")) {
            assertThat(socket.getApplicationProtocol()).isEqualTo("h2");
            assertThat(socket.getInputStream().readAllBytes()).isEmpty();
        }
    }

    @Test
    void silenceAfterTheHttp2PrefaceTimesOut() throws Exception {
        var server = server(SHORT_AFTER_HANDSHAKE, mutualTls(), ListenerSecurity.Cleartext.SERVED);
        try (var socket = connectTls(server, "h2");
                var plaintextSocket =
                        new Socket(getLoopbackAddress(), server.address().getPort())) {
            for (var connection : List.of(socket, plaintextSocket)) {
                connection.getOutputStream().write(PREFACE);
                connection.getOutputStream().flush();
                var _ = connection
                        .getInputStream()
                        .readAllBytes(); // perhaps the server's own settings, and then the end
            }
        }
    }

    private static String sendRaw(TestServer server, byte[] request) throws IOException {
        try (var socket = new Socket(getLoopbackAddress(), server.address().getPort())) {
            socket.setSoTimeout(10_000);
            socket.getOutputStream().write(request);
            return new String(socket.getInputStream().readAllBytes(), StandardCharsets.ISO_8859_1);
        } catch (SocketException e) {
            return "";
        }
    }
}
