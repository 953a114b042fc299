package dev.cetera.listener;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static dev.cetera.rpc.GrpcRequests.watchRequest;
import static java.net.InetAddress.getLoopbackAddress;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.AlarmMember;
import dev.cetera.api.etcdserverpb.AlarmType;
import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.WatchCreateRequest;
import dev.cetera.api.etcdserverpb.WatchResponse;
import dev.cetera.config.Config;
import dev.cetera.config.Config.KeepAlive;
import dev.cetera.embed.RunningMember;
import dev.cetera.http.WebPolicy;
import dev.cetera.http.ops.OpsRoutes;
import dev.cetera.logs.LogLines;
import dev.cetera.metrics.Metrics;
import dev.cetera.net.BindFailure;
import dev.cetera.net.ConnectionTimeouts;
import dev.cetera.net.Connections;
import dev.cetera.net.EventLoops;
import dev.cetera.net.ListenerSecurity;
import dev.cetera.testkit.Await;
import io.grpc.InternalChannelz;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.stub.MetadataUtils;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
import io.netty.channel.DefaultChannelId;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.channel.group.ChannelGroupFuture;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.util.concurrent.GlobalEventExecutor;
import java.io.BufferedReader;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ClientPortTest {
    private TestServer server;
    private HttpClient http;

    @BeforeEach
    void start() throws Exception {
        server = new TestServer();
        http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    }

    @Test
    void inFlightCallFailsWithUnavailableWhenThePortCloses() {
        server.node.unresponsive = true;
        var put = PutRequest.newBuilder().setKey(copyFromUtf8("a")).build();
        var response = KVGrpc.newFutureStub(server.channel()).put(put);
        Await.await("the put is under way", Duration.ofSeconds(10), () -> !server.node.requests.isEmpty());
        server.port.close();
        var error = catchThrowableOfType(ExecutionException.class, () -> response.get(10, TimeUnit.SECONDS));
        assertThat(Status.fromThrowable(error).getCode()).isEqualTo(Status.Code.UNAVAILABLE);
    }

    /// A connection's HTTP/2 preface may be read only after the other connections have been aborted.
    @Test
    void connectionDetectedAsGrpcDuringCloseIsAbortedToo() {
        var earlyChannel = new EmbeddedChannel(DefaultChannelId.newInstance(), new ChannelInboundHandlerAdapter());
        var lateChannel = new EmbeddedChannel(DefaultChannelId.newInstance(), new ChannelInboundHandlerAdapter());
        var connections = new DefaultChannelGroup(GlobalEventExecutor.INSTANCE) {
            @Override
            public ChannelGroupFuture newCloseFuture() {
                if (earlyChannel.isOpen()) {
                    add(lateChannel);
                }
                var closed = super.newCloseFuture();
                earlyChannel.runPendingTasks();
                lateChannel.runPendingTasks();
                return closed;
            }
        };
        connections.add(earlyChannel);
        assertThat(CompletableFuture.runAsync(() -> Connections.abortAll(connections)))
                .succeedsWithin(Duration.ofSeconds(20));
        assertThat(lateChannel.isOpen()).isFalse();
    }

    /// gRPC keeps each of its servers until it is shut down, and an application may try again every second.
    @Test
    void bindFailureLeaksNoGrpcServer() {
        var serversBefore = InternalChannelz.instance().getServers(0, 1000).servers;
        var occupiedAddresses = List.of(new MuxListener.Address(server.address(), "taken"));
        try (var eventLoops = EventLoops.create()) {
            assertThatThrownBy(() -> MuxListener.forClients(
                            eventLoops,
                            occupiedAddresses,
                            1000,
                            new KeepAlive(0, 0, 0),
                            server.metrics,
                            List::of,
                            ConnectionTimeouts.DEFAULT))
                    .isInstanceOf(BindFailure.class);
        }
        assertThat(InternalChannelz.instance().getServers(0, 1000).servers).isSubsetOf(serversBefore);
    }

    @AfterEach
    void stop() {
        http.close();
        server.close();
    }

    private HttpResponse<String> send(String method, String path, String body) throws Exception {
        var uri = URI.create("http://127.0.0.1:" + server.address().getPort() + path);
        return http.send(
                HttpRequest.newBuilder(uri)
                        .method(method, BodyPublishers.ofString(body))
                        .build(),
                BodyHandlers.ofString());
    }

    private HttpResponse<String> get(String path) throws Exception {
        return send("GET", path, "");
    }

    /// Sends bytes on a new connection, and returns all that arrives until the server closes it.
    private String sendRaw(byte[]... chunks) throws IOException {
        try (var socket = new Socket(getLoopbackAddress(), server.address().getPort())) {
            socket.setSoTimeout(10_000);
            socket.setTcpNoDelay(true);
            for (var chunk : chunks) {
                socket.getOutputStream().write(chunk);
                socket.getOutputStream().flush();
            }
            return new String(socket.getInputStream().readAllBytes(), StandardCharsets.ISO_8859_1);
        }
    }

    private static byte[] ascii(String text) {
        return text.getBytes(StandardCharsets.US_ASCII);
    }

    @Test
    void grpcAndHttpShareThePort() throws Exception {
        KVGrpc.newBlockingStub(server.channel())
                .put(PutRequest.newBuilder().setKey(copyFromUtf8("a")).build());
        var version = get("/version");
        assertThat(version.body()).isEqualTo("{\"etcdserver\":\"3.3.27\",\"etcdcluster\":\"3.3.0\"}");
        assertThat(version.headers().firstValue("content-type")).contains("application/json");
    }

    @Test
    void healthIsTrueOnlyWithoutAlarmsAndWithALeader() throws Exception {
        assertThat(get("/health").body()).isEqualTo("{\"health\":\"true\"}");
        assertThat(send("POST", "/health", "").statusCode()).isEqualTo(405);
        server.node.hasLeader = false;
        assertUnhealthy(get("/health"));
        server.node.hasLeader = true;
        server.node.alarms.add(AlarmMember.newBuilder()
                .setMemberID(1)
                .setAlarm(AlarmType.NOSPACE)
                .build());
        assertUnhealthy(get("/health"));
        server.node.alarms.clear();
        server.node.unresponsive = true;
        assertUnhealthy(get("/health"));
        assertThat(server.metrics.server.healthFailures.value()).isEqualTo(3);
    }

    /// Kubernetes kills a member that fails its liveness probe; without a quorum, that would be every member.
    @Test
    void livezAndSerializableHealthPassWithoutQuorum() throws Exception {
        server.node.hasLeader = false;
        server.node.lagging = true;
        assertUnhealthy(get("/health?exclude=NOSPACE&serializable=false"));
        assertThat(get("/health?exclude=NOSPACE&serializable=true").body()).isEqualTo("{\"health\":\"true\"}");
        assertThat(get("/livez").body()).isEqualTo("ok\n");
        assertThat(get("/livez?verbose").body()).isEqualTo("[+]serializable_read ok\nok\n");
        assertThat(send("POST", "/livez", "").statusCode()).isEqualTo(405);
    }

    @Test
    void readyzRequiresLinearizableReadAndNoCorruptAlarm() throws Exception {
        assertThat(get("/readyz").body()).isEqualTo("ok\n");
        server.node.lagging = true;
        var laggingResponse = get("/readyz");
        assertThat(laggingResponse.statusCode()).isEqualTo(503);
        assertThat(laggingResponse.body()).isEqualTo("""
                [+]data_corruption ok
                [+]serializable_read ok
                [-]linearizable_read failed: etcdserver: request timed out

                """);
        server.node.alarms.add(
                AlarmMember.newBuilder().setAlarm(AlarmType.CORRUPT).build());
        assertThat(get("/readyz?exclude=linearizable_read").body())
                .startsWith("[-]data_corruption failed: alarm activated: CORRUPT\n");
        assertThat(get("/readyz?exclude=linearizable_read&exclude=data_corruption")
                        .statusCode())
                .isEqualTo(200);
    }

    @Test
    void healthFailureIsLoggedWithEtcdText() throws Exception {
        try (var log = new LogLines("etcdserver/api/etcdhttp")) {
            server.node.hasLeader = false;
            assertUnhealthy(get("/health"));
            server.node.hasLeader = true;
            server.node.unresponsive = true;
            assertUnhealthy(get("/health"));
            assertThat(log.lines)
                    .containsExactly(
                            "/health error; no leader (status code 503)",
                            "/health error; QGET failed etcdserver: request timed out (status code 503)");
        }
    }

    @Test
    void malformedHealthQueryIsIgnored() throws Exception {
        assertThat(sendRaw(ascii("GET /health?exclude=% HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n")))
                .startsWith("HTTP/1.1 200 OK");
    }

    private static void assertUnhealthy(HttpResponse<String> response) {
        assertThat(response.statusCode()).isEqualTo(503);
        assertThat(response.body()).isEqualTo("{\"health\":\"false\"}\n");
    }

    @Test
    void metricsUseThePrometheusTextFormat() throws Exception {
        var metrics = get("/metrics");
        assertThat(metrics.headers().firstValue("content-type")).contains("text/plain; version=0.0.4; charset=utf-8");
        assertThat(metrics.body())
                .contains("# TYPE etcd_server_proposals_committed_total gauge\n")
                .contains("# TYPE etcd_server_health_success counter\n")
                .contains("etcd_disk_wal_fsync_duration_seconds_bucket{le=\"0.001\"} 0\n")
                .contains("etcd_server_version{server_version=\"3.3.27\"} 1\n")
                .contains("process_resident_memory_bytes ");
    }

    @Test
    void otherPathsAreNotFound() throws Exception {
        var response = get("/nope?x=1");
        assertThat(response.statusCode()).isEqualTo(404);
        assertThat(response.body()).isEqualTo("404 page not found\n");
        assertThat(get("/debug/vars").body()).contains("\"cmdline\"").contains("\"raft.status\"");
        assertThat(get("/debug/pprof/").statusCode()).isEqualTo(404);
    }

    @Test
    void theLogLevelIsSetOverHttp() throws Exception {
        for (var level :
                List.of("{\"Level\":\"debug\"}", "{\"level\":\"INFO\"}", "{\"x\":[1],\"LEVEL\":\"i\"} and more")) {
            assertThat(send("PUT", "/config/local/log", level).statusCode())
                    .as(level)
                    .isEqualTo(204);
        }
        assertThat(send("PUT", "/config/local/log", "{\"Level\":\"bad\"}").body())
                .isEqualTo("{\"message\":\"Invalid log level bad\"}");
        for (var bodyWithoutLevel : List.of("{}", "null", "{\"Level\":null}")) {
            assertThat(send("PUT", "/config/local/log", bodyWithoutLevel).body())
                    .as(bodyWithoutLevel)
                    .isEqualTo("{\"message\":\"Invalid log level \"}");
        }
        for (var invalidBody : List.of("nonsense", "", "[]", "{\"Level\":4}", "{\"Level\":\"info\"")) {
            assertThat(send("PUT", "/config/local/log", invalidBody).body())
                    .as(invalidBody)
                    .isEqualTo("{\"message\":\"Invalid json body\"}");
        }
        assertThat(get("/config/local/log").headers().firstValue("allow")).contains("PUT");
    }

    private String getRaw(String target) throws IOException {
        return sendRaw(ascii("GET " + target + " HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n"));
    }

    @Test
    void percentEncodedAndAbsoluteTargetsReachTheSameRoute() throws Exception {
        for (var target : List.of("/version", "/%76ersion", "http://x:2379/version?a=b")) {
            assertThat(getRaw(target)).as(target).startsWith("HTTP/1.1 200 OK").contains("etcdcluster");
        }
        assertThat(getRaw("/version%3Fa=b")).startsWith("HTTP/1.1 404 ");
        assertThat(getRaw("/version%7")).startsWith("HTTP/1.1 400 ");
    }

    @Test
    void uncleanPathRedirectsToTheCleanPath() throws Exception {
        for (var path : List.of("//version", "/./version", "/x/../version", "/%2E/version", "/..//version")) {
            assertThat(getRaw(path + "?a=b&c"))
                    .as(path)
                    .startsWith("HTTP/1.1 301 Moved Permanently\r\n")
                    .contains("\r\nLocation: /version?a=b&c\r\n")
                    .endsWith("\r\n\r\n<a href=\"/version?a=b&amp;c\">Moved Permanently</a>.\n\n");
        }
        assertThat(getRaw("///other.example/")).contains("\r\nLocation: /other.example/\r\n");
        assertThat(getRaw("//%5Cother.example")).contains("\r\nLocation: /%5Cother.example\r\n");
    }

    @Test
    void aHealthCheckMayEndItsLinesWithLineFeeds() throws Exception {
        for (var request : List.of(
                "GET /health HTTP/1.0\n\n", "GET /health HTTP/1.0\r\n\n", "HEAD /livez HTTP/1.1\nHost: x\n\n")) {
            assertThat(sendRaw(ascii(request))).as(request).matches("(?s)HTTP/1\\.[01] 200 .*");
        }
        assertThat(sendRaw(ascii("GE"), ascii("T /health HTTP/1.0\n"), ascii("\n")))
                .endsWith("{\"health\":\"true\"}");
    }

    @Test
    void bareLineFeedsAreRejectedWithABodyAndEndTheConnection() throws Exception {
        var secondRequest = "GET /version HTTP/1.1\r\nHost: x\r\n\r\n";
        assertThat(sendRaw(ascii("GET /health HTTP/1.1\nHost: x\nConnection: keep-alive\n\n" + secondRequest)))
                .endsWith("{\"health\":\"true\"}");
        for (var request : List.of(
                "GET /health HTTP/1.1\nHost: x\nContent-Length: 1\n\na",
                "GET /health HTTP/1.1\nHost: x\ntransfer-encoding: chunked\n\n0\r\n\r\n",
                "PUT /config/local/log HTTP/1.1\nHost: x\n\n")) {
            assertThat(sendRaw(ascii(request))).as(request).startsWith("HTTP/1.1 400 ");
        }
    }

    @Test
    void headGetsTheStatusOfAHealthEndpointWithoutItsBody() throws Exception {
        for (var path : List.of("/health", "/livez", "/readyz", "/readyz/data_corruption", "/version")) {
            assertThat(sendRaw(ascii("HEAD " + path + " HTTP/1.0\r\n\r\n")))
                    .as(path)
                    .startsWith("HTTP/1.0 200 ")
                    .endsWith("\r\n\r\n");
        }
    }

    /// With two hosts, one could be validated while the other is used.
    @Test
    void http11RequestNeedsExactlyOneHostHeader() throws Exception {
        var requestHead = "GET /version HTTP/1.1\r\nConnection: close\r\n";
        assertThat(sendRaw(ascii(requestHead + "Host: a\r\n\r\n"))).startsWith("HTTP/1.1 200 ");
        assertThat(sendRaw(ascii(requestHead + "Host: a\r\nHost: b\r\n\r\n"))).startsWith("HTTP/1.1 400 ");
        assertThat(sendRaw(ascii(requestHead + "\r\n"))).startsWith("HTTP/1.1 400 ");
        assertThat(sendRaw(ascii("GET /version HTTP/1.0\r\n\r\n"))).startsWith("HTTP/1.0 200 ");
    }

    @Test
    void eachResponseHasTheVersionOfItsRequest() throws Exception {
        var responses = sendRaw(ascii("""
                GET /version HTTP/1.0\r
                Connection: keep-alive\r
                \r
                GET /absent HTTP/1.1\r
                Host: x\r
                \r
                GET /health HTTP/1.0\r
                \r
                """));
        assertThat(responses)
                .startsWith("HTTP/1.0 200 ")
                .containsSubsequence("Connection: keep-alive", "HTTP/1.1 404 ", "HTTP/1.0 200 ", "Connection: close")
                .containsOnlyOnce("keep-alive");
    }

    @Test
    void aWatchOverHttp10IsStreamedWithoutChunks(@TempDir Path dir) throws Exception {
        var body = "{\"create_request\":{\"key\":\"YQ==\"}}";
        try (var member = new RunningMember(dir);
                var socket = member.connect()) {
            socket.getOutputStream()
                    .write(ascii(
                            "POST /v3beta/watch HTTP/1.0\r\nContent-Length: " + body.length() + "\r\n\r\n" + body));
            var in = new BufferedReader(new InputStreamReader(socket.getInputStream(), StandardCharsets.US_ASCII));
            assertThat(in.lines().takeWhile(line -> !line.isEmpty()).toList())
                    .startsWith("HTTP/1.0 200 OK")
                    .contains("Connection: close");
            assertThat(in.readLine()).startsWith("{").contains("\"created\":true");
            KVGrpc.newBlockingStub(member.channel())
                    .put(PutRequest.newBuilder().setKey(copyFromUtf8("a")).build());
            assertThat(in.readLine()).startsWith("{").contains("\"events\"");
        }
    }

    @Test
    void pipelinedRequestsGetResponsesInOrder() throws Exception {
        var response = sendRaw(
                ascii(
                        "GET /health HTTP/1.1\r\nHost: x\r\n\r\nGET /version HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n"));
        assertThat(response.indexOf("{\"health\":\"true\"}")).isPositive().isLessThan(response.indexOf("etcdcluster"));
    }

    @Test
    void requestSplitAcrossWritesIsServed() throws Exception {
        var response = sendRaw(ascii("G"), ascii("ET /version HTTP/1.0\r\n"), ascii("\r\n"));
        assertThat(response).startsWith("HTTP/1.0 200 OK").contains("etcdserver");
    }

    @Test
    void grpcMetadataOf60KibIsAccepted() {
        var metadata = new Metadata();
        metadata.put(Metadata.Key.of("x", Metadata.ASCII_STRING_MARSHALLER), "x".repeat(60 << 10));
        var put = PutRequest.newBuilder().setKey(copyFromUtf8("a")).build();
        assertThat(KVGrpc.newBlockingStub(server.channel())
                        .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(metadata))
                        .put(put))
                .isNotNull();
    }

    @Test
    void aCompressedRequestIsServed() {
        var put = PutRequest.newBuilder().setKey(copyFromUtf8("a")).build();
        var gzipStub = KVGrpc.newBlockingStub(server.channel()).withCompression("gzip");
        assertThat(gzipStub.put(put).hasHeader()).isTrue();
        assertThat(server.node.requests).containsExactly(put);
    }

    @Test
    void corruptHttp2PrefaceIsRejectedAsHttp1() throws Exception {
        assertThat(sendRaw(ascii("PRI * HTTP/2.0\r\n\r\nXX\r\n\r\n")))
                .startsWith("HTTP/1.1 404 ")
                .contains("HTTP/1.1 400 Bad Request");
    }

    @Test
    void http2PrefaceSplitAcrossWritesIsDetected() throws Exception {
        var settings = new byte[] {0, 0, 0, 4, 0, 0, 0, 0, 0};
        try (var socket = new Socket(getLoopbackAddress(), server.address().getPort())) {
            socket.setSoTimeout(10_000);
            for (byte b : ascii("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n")) {
                socket.getOutputStream().write(b);
                socket.getOutputStream().flush();
            }
            socket.getOutputStream().write(settings);
            var frame = socket.getInputStream().readNBytes(9);
            assertThat(frame[3]).isEqualTo((byte) 4); // the server's own SETTINGS
        }
    }

    @Test
    void tcpKeepAliveProbesEvery30Seconds() throws Exception {
        var connected = new CompletableFuture<Channel>();
        var frontHandler = new ChannelInboundHandlerAdapter() {
            @Override
            public void handlerAdded(ChannelHandlerContext ctx) {
                connected.complete(ctx.channel());
            }
        };
        try (var keepAliveServer =
                        new TestServer(ConnectionTimeouts.DEFAULT, ListenerSecurity.NONE, () -> List.of(frontHandler));
                var socket = new Socket(
                        getLoopbackAddress(), keepAliveServer.address().getPort())) {
            socket.getOutputStream().write(ascii("GET /version HTTP/1.1\r\nHost: x\r\n\r\n"));
            var config = connected.get(10, TimeUnit.SECONDS).config();
            assertThat(config.getOption(ChannelOption.SO_KEEPALIVE)).isTrue();
            for (var option : EventLoops.keepAliveOptions()) {
                assertThat(config.getOption(option)).as("%s", option).isEqualTo(30);
            }
        }
    }

    @Test
    void nonHttpBytesGet400() throws Exception {
        assertThat(sendRaw(new byte[] {0x16, 3, 1, 2, 0, 1, 0, 1, (byte) 0xfc, 3, 3, '\r', '\n', '\r', '\n'}))
                .startsWith("HTTP/1.1 400 Bad Request");
    }

    @Test
    void oversizedHeadersGet431() throws Exception {
        var response = sendRaw(ascii("GET / HTTP/1.1\r\nX: " + "x".repeat(20_000) + "\r\n\r\n"));
        assertThat(response).startsWith("HTTP/1.1 431 ");
    }

    @Test
    void silentOrIncompleteConnectionTimesOut() throws Exception {
        server.close();
        server = new TestServer(new ConnectionTimeouts(300, 300, 300));
        assertThat(sendRaw()).isEmpty();
        assertThat(sendRaw(ascii("PRI * HT"))).isEmpty();
        assertThat(sendRaw(ascii("GET / HTTP/1.1\r\nX-"))).isEmpty();
    }

    @Test
    void silentConnectionToTheMetricsPortTimesOut() throws Exception {
        try (var eventLoops = EventLoops.create();
                var port = HttpListener.bind(
                        eventLoops,
                        new MuxListener.Address(new InetSocketAddress(getLoopbackAddress(), 0), "127.0.0.1:0"),
                        WebPolicy.forMetricsPort(Config.ofFlags()),
                        new ConnectionTimeouts(300, 60_000, 60_000))) {
            port.serve(OpsRoutes.forClientPort(server.node, server.metrics, _ -> {}));
            try (var socket = new Socket()) {
                socket.setSoTimeout(30_000);
                socket.connect(port.address());
                assertThat(socket.getInputStream().read()).isEqualTo(-1);
            }
        }
    }

    /// An HTTP/2 frame.
    static byte[] frame(int type, int flags, int stream, byte[] content) {
        return ByteBuffer.allocate(9 + content.length)
                .putInt(content.length << 8 | type)
                .put((byte) flags)
                .putInt(stream)
                .put(content)
                .array();
    }

    static byte[] withPreface(byte[]... frames) {
        var out = new ByteArrayOutputStream();
        out.writeBytes(ascii("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"));
        out.writeBytes(frame(4, 0, 0, new byte[0]));
        for (var frame : frames) {
            out.writeBytes(frame);
        }
        return out.toByteArray();
    }

    /// The headers of a call.
    static byte[] callHeaders(String method) {
        var headers = new ByteArrayOutputStream();
        writeHeader(headers, ":method", "POST");
        writeHeader(headers, ":scheme", "http");
        writeHeader(headers, ":path", "/etcdserverpb." + method);
        writeHeader(headers, "content-type", "application/grpc");
        writeHeader(headers, "te", "trailers");
        return headers.toByteArray();
    }

    @Test
    void rapidResetFloodClosesTheConnection() throws Exception {
        var headers = callHeaders("KV/Range");
        var cancel = new byte[] {0, 0, 0, 8};
        var frames = new ArrayList<byte[]>();
        for (int i = 0; i <= 10_000; i++) {
            frames.add(frame(1, 4, 2 * i + 1, headers));
            frames.add(frame(3, 0, 2 * i + 1, cancel));
        }
        assertThat(sendRaw(withPreface(frames.toArray(byte[][]::new)))).contains("\0\0\0\u000b");
    }

    /// Writes an HPACK literal without indexing.
    private static void writeHeader(ByteArrayOutputStream out, String name, String value) {
        out.write(0);
        out.write(name.length());
        out.writeBytes(ascii(name));
        out.write(value.length());
        out.writeBytes(ascii(value));
    }

    /// Some clients treat each DATA frame as one message.
    @Test
    void eachMessageOfAWatchHasAFrameOfItsOwn(@TempDir Path dir) throws Exception {
        var key = copyFromUtf8("a");
        var request = watchRequest(WatchCreateRequest.newBuilder().setKey(key)).toByteArray();
        var create = ByteBuffer.allocate(5 + request.length)
                .put((byte) 0)
                .putInt(request.length)
                .put(request)
                .array();
        try (var member = new RunningMember(dir);
                var socket = member.connect()) {
            var in = new DataInputStream(socket.getInputStream());
            socket.getOutputStream()
                    .write(withPreface(
                            frame(1, 4, 1, callHeaders("Watch/Watch")),
                            frame(0, 0, 1, create),
                            frame(0, 0, 1, create)));
            assertThat(nextMessage(in).getCreated()).isTrue();
            assertThat(nextMessage(in).getCreated()).isTrue();
            KVGrpc.newBlockingStub(member.channel())
                    .put(PutRequest.newBuilder().setKey(key).build());
            assertThat(nextMessage(in).getEventsCount()).isOne();
            assertThat(nextMessage(in).getEventsCount()).isOne();
        }
    }

    /// Reads the next DATA frame, which must hold exactly one message.
    private static WatchResponse nextMessage(DataInputStream in) throws IOException {
        while (true) {
            int lengthAndType = in.readInt();
            in.skipNBytes(5);
            var content = in.readNBytes(lengthAndType >>> 8);
            if ((lengthAndType & 0xff) == 0) {
                assertThat(ByteBuffer.wrap(content).getInt(1)).isEqualTo(content.length - 5);
                return WatchResponse.parseFrom(ByteString.copyFrom(content, 5, content.length - 5));
            }
        }
    }

    @Test
    void settingsFloodClosesTheConnection() throws Exception {
        var settings = frame(4, 0, 0, new byte[0]);
        var frames = Collections.nCopies(10_000, settings).toArray(byte[][]::new);
        assertThat(sendRaw(withPreface(frames))).contains("too many SETTINGS changes");
    }

    @Test
    void addressInUseGetsGoErrorText() {
        var address = new MuxListener.Address(server.address(), "127.0.0.1:2379");
        try (var eventLoops = EventLoops.create()) {
            var failure = catchThrowableOfType(
                    BindFailure.class,
                    () -> MuxListener.forClients(
                            eventLoops,
                            List.of(address),
                            1000,
                            new KeepAlive(0, 0, 0),
                            new Metrics(Metrics.Detail.BASIC),
                            List::of,
                            ConnectionTimeouts.DEFAULT));
            assertThat(failure).hasMessage("listen tcp 127.0.0.1:2379: bind: address already in use");
            var httpFailure = catchThrowableOfType(
                    BindFailure.class,
                    () -> HttpListener.bind(
                            eventLoops,
                            new MuxListener.Address(server.address(), "127.0.0.1:2380"),
                            WebPolicy.forMetricsPort(Config.ofFlags()),
                            ConnectionTimeouts.DEFAULT));
            assertThat(httpFailure).hasMessage("listen tcp 127.0.0.1:2380: bind: address already in use");
        }
    }
}
