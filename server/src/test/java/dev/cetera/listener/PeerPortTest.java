package dev.cetera.listener;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.HashKVRequest;
import dev.cetera.api.etcdserverpb.LeaseGrantRequest;
import dev.cetera.api.etcdserverpb.LeaseKeepAliveRequest;
import dev.cetera.api.etcdserverpb.LeaseKeepAliveResponse;
import dev.cetera.api.etcdserverpb.LeaseTimeToLiveRequest;
import dev.cetera.api.etcdserverpb.MaintenanceGrpc;
import dev.cetera.api.leasepb.LeaseInternalRequest;
import dev.cetera.api.leasepb.LeaseInternalResponse;
import dev.cetera.cluster.Member;
import dev.cetera.http.BusyThreads;
import dev.cetera.net.ConnectionTimeouts;
import dev.cetera.node.Callback;
import dev.cetera.testkit.Await;
import io.grpc.netty.NettyChannelBuilder;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.http.DefaultHttpContent;
import io.netty.handler.codec.http.DefaultHttpResponse;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.util.ReferenceCountUtil;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class PeerPortTest {
    private static final ConnectionTimeouts SHORT_TIMEOUTS = new ConnectionTimeouts(300, 300, 300);

    private PeerServer server;
    private HttpClient http;

    @BeforeEach
    void start() throws Exception {
        server = new PeerServer();
        http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    }

    @AfterEach
    void stop() {
        http.close();
        server.close();
    }

    private HttpResponse<byte[]> send(String method, String path, byte[] body, String... headers) throws Exception {
        var request = java.net.http.HttpRequest.newBuilder(URI.create(server.url() + path))
                .method(method, body.length == 0 ? BodyPublishers.noBody() : BodyPublishers.ofByteArray(body));
        if (headers.length > 0) {
            request.headers(headers);
        }
        return http.send(request.build(), BodyHandlers.ofByteArray());
    }

    private HttpResponse<byte[]> send(String method, String path) throws Exception {
        return send(method, path, new byte[0]);
    }

    private static String text(HttpResponse<byte[]> response) {
        return new String(response.body(), StandardCharsets.UTF_8);
    }

    private static String header(HttpResponse<?> response, String name) {
        return response.headers().firstValue(name).orElse("");
    }

    private static void assertError(HttpResponse<byte[]> response, int status, String line) {
        assertThat(text(response)).isEqualTo(line + "\n");
        assertThat(response.statusCode()).isEqualTo(status);
        assertThat(header(response, "content-type")).isEqualTo("text/plain; charset=utf-8");
        assertThat(header(response, "x-content-type-options")).isEqualTo("nosniff");
    }

    // Endpoints

    @Test
    void membersAreListedWithTheClusterIdHeader() throws Exception {
        server.node.members = List.of(
                Member.of(3, List.of("http://p<1>:1", "http://p2:2"), ""),
                new Member(-1, List.of("http://p"), "s\u00e91", List.of("http://c?a&b"), true));
        var response = send("GET", "/members");
        assertThat(text(response))
                .isEqualTo("[{\"id\":3,\"peerURLs\":[\"http://p\\u003c1\\u003e:1\",\"http://p2:2\"]},"
                        + "{\"id\":18446744073709551615,\"peerURLs\":[\"http://p\"],\"isLearner\":true,"
                        + "\"name\":\"s\u00e91\",\"clientURLs\":[\"http://c?a\\u0026b\"]}]\n");
        assertThat(header(response, "x-etcd-cluster-id")).isEqualTo("c1");
        assertThat(header(response, "content-type")).isEqualTo("application/json");
        assertThat(header(response, "date")).endsWith(" GMT");
    }

    @Test
    void versionEndpointIdentifiesCeteraToPeers() throws Exception {
        var version = send("GET", "/version");
        assertThat(text(version))
                .isEqualTo("{\"etcdserver\":\"3.3.27\",\"etcdcluster\":\"3.3.0\",\"program\":\"cetera\","
                        + "\"newest\":\"3.7.5\",\"ready\":\"3.3.0\"}");
        assertThat(header(version, "x-etcd-cluster-id")).isEmpty();
    }

    @Test
    void peersAreServedWhileClientEventLoopsAreBusy() throws Exception {
        try (var _ = new BusyThreads(server.eventLoops.clientLoops())) {
            assertThat(send("GET", "/version").statusCode()).isEqualTo(200);
        }
    }

    @Test
    void otherMethodsAreNotAllowed() throws Exception {
        for (var path : List.of("/members", "/version", "/members/hashkv")) {
            var response = send("POST", path);
            assertError(response, 405, "Method Not Allowed");
            assertThat(header(response, "allow")).isEqualTo("GET");
            assertThat(header(response, "x-etcd-cluster-id")).isEmpty();
        }
        var promotion = send("GET", "/members/promote/1");
        assertError(promotion, 405, "Method Not Allowed");
        assertThat(header(promotion, "allow")).isEqualTo("POST");
        for (var path : List.of("/leases", "/leases/internal")) {
            var response = send("GET", path);
            assertError(response, 405, "Method Not Allowed");
            assertThat(header(response, "allow")).isEmpty();
        }
    }

    @Test
    void otherPathsAreNotFound() throws Exception {
        for (var path : List.of("/", "/members/", "/members/x", "/leases/", "/health", "/metrics", "/raft")) {
            assertError(send("GET", path), 404, "404 page not found");
        }
    }

    private static byte[] keepAlive(long lease) {
        return LeaseKeepAliveRequest.newBuilder().setID(lease).build().toByteArray();
    }

    private static byte[] timeToLive(long lease) {
        return LeaseInternalRequest.newBuilder()
                .setLeaseTimeToLiveRequest(LeaseTimeToLiveRequest.newBuilder().setID(lease))
                .build()
                .toByteArray();
    }

    private void grant(long lease, long seconds) throws Exception {
        var granted = new CompletableFuture<Object>();
        server.node.leaseGrant(
                LeaseGrantRequest.newBuilder().setID(lease).setTTL(seconds).build(), new Callback<>() {
                    @Override
                    public void onSuccess(dev.cetera.api.etcdserverpb.LeaseGrantResponse value) {
                        granted.complete(value);
                    }

                    @Override
                    public void onError(Refusal error) {
                        granted.cancel(false);
                    }
                });
        granted.get(10, TimeUnit.SECONDS);
    }

    @Test
    void leasesAreRenewedForOtherMembers() throws Exception {
        grant(7, 60);
        var renewResponse = send("POST", "/leases", keepAlive(7));
        assertThat(renewResponse.statusCode()).isEqualTo(200);
        assertThat(header(renewResponse, "content-type")).isEqualTo("application/protobuf");
        assertThat(renewResponse.body()).containsExactly(0x10, 7, 0x18, 60);
        assertThat(LeaseKeepAliveResponse.parseFrom(renewResponse.body()).hasHeader())
                .isFalse();
        assertError(send("POST", "/leases", keepAlive(8)), 404, "lease not found");
        assertError(send("POST", "/leases", new byte[] {8}), 400, "error unmarshalling request");
        server.node.lagging = true;
        assertThat(send("POST", "/leases", keepAlive(7)).statusCode())
                .as("the leader itself knows when it may answer")
                .isEqualTo(200);
        server.node.lagging = false;
        server.node.hasLeader = false;
        assertError(send("POST", "/leases", keepAlive(7)), 400, "not a primary lessor");
        server.node.lagging = true;
        var timedOutResponse = send("POST", "/leases", keepAlive(7));
        assertError(timedOutResponse, 408, "waiting for node to catch up its applied index has timed out");
    }

    @Test
    void leaseTimeToLiveIsServedToPeers() throws Exception {
        grant(7, 60);
        var ttlResponse = send("POST", "/leases/internal", timeToLive(7));
        assertThat(header(ttlResponse, "content-type")).isEqualTo("application/protobuf");
        assertThat(ttlResponse.body()).containsExactly(0x0a, 8, 0x0a, 0, 0x10, 7, 0x18, 60, 0x20, 60);
        assertThat(LeaseInternalResponse.parseFrom(ttlResponse.body())
                        .getLeaseTimeToLiveResponse()
                        .hasHeader())
                .isTrue();
        assertError(send("POST", "/leases/internal", timeToLive(8)), 404, "lease not found");
        assertError(send("POST", "/leases/internal", new byte[0]), 404, "lease not found");
        assertError(send("POST", "/leases/internal", new byte[] {8, -1}), 400, "error unmarshalling request");
        server.node.hasLeader = false;
        assertError(send("POST", "/leases/internal", timeToLive(7)), 500, "not a primary lessor");
        server.node.lagging = true;
        var timedOutResponse = send("POST", "/leases/internal", timeToLive(7));
        assertError(timedOutResponse, 408, "waiting for node to catch up its applied index has timed out");
    }

    private HttpResponse<byte[]> hash(String json, String... headers) throws Exception {
        return send("GET", "/members/hashkv", json.getBytes(StandardCharsets.UTF_8), headers);
    }

    @Test
    void hashKvIsServedToPeersOverHttp() throws Exception {
        for (var requestBody : List.of("{\"revision\":1}", "{}", "null", "{\"other\":2,\"revision\":null}")) {
            var hash = hash(requestBody, "X-Etcd-Cluster-ID", "c1", "Content-Type", "application/json");
            assertThat(text(hash)).isEqualTo("{\"header\":{\"revision\":1},\"hash\":8,\"compact_revision\":-1}");
            assertThat(header(hash, "x-etcd-cluster-id")).isEqualTo("c1");
            assertThat(header(hash, "content-type")).isEqualTo("application/json");
        }
        assertThat(hash("{}").statusCode()).isEqualTo(200);
        var futureRevisionResponse = hash("{\"revision\":99}");
        assertError(futureRevisionResponse, 400, "mvcc: required revision is a future revision");
        assertThat(header(futureRevisionResponse, "x-etcd-cluster-id")).isEmpty();
        assertError(hash("{}", "X-Etcd-Cluster-ID", "c2"), 412, "cluster ID mismatch");
        for (var invalidInput : List.of(
                "",
                "[",
                "[]",
                "7",
                "{} {}",
                "{revision:1}",
                "[".repeat(2000),
                "{\"revision\":\"1\"}",
                "{\"revision\":{}}",
                "{\"revision\":1.5}")) {
            assertError(hash(invalidInput), 400, "error unmarshalling request");
        }
    }

    @Test
    void hashKvIsServedToPeersOverGrpc() {
        var channel =
                NettyChannelBuilder.forAddress(server.address()).usePlaintext().build();
        try {
            var hash = MaintenanceGrpc.newBlockingStub(channel)
                    .withDeadlineAfter(10, TimeUnit.SECONDS)
                    .hashKV(HashKVRequest.getDefaultInstance());
            assertThat(hash.getHash()).isEqualTo(8);
            assertThat(hash.getHeader().getMemberId()).isEqualTo(0xa1);
            assertThat(hash.getHeader().getRevision()).isEqualTo(1);
        } finally {
            channel.shutdownNow();
        }
    }

    @Test
    void learnersArePromotedForOtherMembers() throws Exception {
        var promoteResponse = send("POST", "/members/promote/18446744073709551615");
        assertThat(text(promoteResponse)).startsWith("[{\"id\":18446744073709551615,");
        assertThat(header(promoteResponse, "x-etcd-cluster-id")).isEqualTo("c1");
        for (var invalidInput : List.of("x", "", "-1", "+1", "18446744073709551616")) {
            var response = send("POST", "/members/promote/" + invalidInput);
            assertError(response, 404, "member " + invalidInput + " not found in cluster");
            assertThat(header(response, "x-etcd-cluster-id")).isEqualTo("c1");
        }
        server.node.promoteError = Refusal.MEMBER_NOT_FOUND;
        assertError(send("POST", "/members/promote/5"), 404, "membership: ID not found");
        server.node.promoteError = Refusal.MEMBER_NOT_LEARNER;
        assertError(send("POST", "/members/promote/5"), 412, "membership: can only promote a learner member");
        server.node.promoteError = Refusal.LEARNER_NOT_READY;
        assertError(
                send("POST", "/members/promote/5"),
                412,
                "etcdserver: can only promote a learner member which is in sync with leader");
        server.node.promoteError = Refusal.TIMED_OUT;
        var errorResponse = send("POST", "/members/promote/5");
        assertThat(errorResponse.statusCode()).isEqualTo(500);
        assertThat(text(errorResponse)).isEqualTo("{\"message\":\"Internal Server Error\"}");
    }

    // Before the member has started

    @Test
    void newMemberServesOnlyVersionUntilItHasStarted() throws Exception {
        try (var startingServer =
                new PeerServer(MuxListener.StartupPolicy.REFUSE, List::of, ConnectionTimeouts.DEFAULT)) {
            assertThat(startingServer.sendRaw(get("/version", "Connection: close")))
                    .startsWith("HTTP/1.1 200 OK")
                    .endsWith("{\"etcdserver\":\"3.3.27\",\"etcdcluster\":\"not_decided\",\"program\":\"cetera\"}");
            assertThat(startingServer.sendRaw(get("/members", "Connection: close")))
                    .startsWith("HTTP/1.1 503 Service Unavailable")
                    .doesNotContainIgnoringCase("x-etcd-cluster-id");
            startingServer.serve();
            assertThat(startingServer.sendRaw(get("/members", "Connection: close")))
                    .startsWith("HTTP/1.1 200 OK");
        }
    }

    @Test
    void restartingMemberHoldsPeerRequestsUntilItServes() throws Exception {
        try (var startingServer = new PeerServer(MuxListener.StartupPolicy.WAIT, List::of, ConnectionTimeouts.DEFAULT);
                var socket = startingServer.connect()) {
            var channel = NettyChannelBuilder.forAddress(startingServer.address())
                    .usePlaintext()
                    .build();
            var hash = MaintenanceGrpc.newFutureStub(channel).hashKV(HashKVRequest.getDefaultInstance());
            socket.getOutputStream().write(get("/members", "Connection: close").getBytes(StandardCharsets.US_ASCII));
            assertThat(startingServer.sendRaw(get("/version", "Connection: close")))
                    .contains("\"not_decided\"");
            assertThat(socket.getInputStream().available()).isZero();
            assertThat(hash.isDone()).isFalse();
            startingServer.serve();
            assertThat(new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8))
                    .startsWith("HTTP/1.1 200 OK");
            assertThat(hash.get(10, TimeUnit.SECONDS).getHash()).isEqualTo(8);
            channel.shutdownNow();
        }
    }

    private static byte[] bytes(String request) {
        return request.getBytes(StandardCharsets.US_ASCII);
    }

    @Test
    void halfClosedConnectionStillGetsItsResponse() throws Exception {
        try (var startingServer = new PeerServer(MuxListener.StartupPolicy.WAIT, List::of, ConnectionTimeouts.DEFAULT);
                var socket = startingServer.connect()) {
            socket.getOutputStream().write(bytes(get("/members")));
            socket.shutdownOutput();
            socket.setSoTimeout(200);
            assertThat(readTimesOut(socket)).isTrue();
            startingServer.serve();
            socket.setSoTimeout(10_000);
            assertThat(new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8))
                    .startsWith("HTTP/1.1 200 OK");
        }
    }

    /// A half-close looks the same as a disconnect.
    @Test
    void halfClosedConnectionTimesOut() throws Exception {
        try (var shortTimeoutServer = new PeerServer(MuxListener.StartupPolicy.WAIT, List::of, SHORT_TIMEOUTS);
                var socket = shortTimeoutServer.connect()) {
            socket.getOutputStream().write(bytes(get("/members")));
            socket.shutdownOutput();
            assertThat(socket.getInputStream().readAllBytes()).isEmpty();
        }
    }

    // Handlers in front of the router

    /// Streams an endless response to each request under `/raft`, and counts the body bytes.
    private static final class StreamingRaftHandler extends ChannelInboundHandlerAdapter {
        private final AtomicLong receivedBytes;
        private boolean isRaftRequest;

        StreamingRaftHandler(AtomicLong receivedBytes) {
            this.receivedBytes = receivedBytes;
        }

        @Override
        public void channelRead(ChannelHandlerContext ctx, Object message) {
            if (message instanceof HttpRequest request) {
                isRaftRequest = request.uri().startsWith("/raft");
            }
            if (!isRaftRequest) {
                ctx.fireChannelRead(message);
                return;
            }
            if (message instanceof HttpRequest) {
                var head = new DefaultHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.OK);
                HttpUtil.setTransferEncodingChunked(head, true);
                var _ = ctx.writeAndFlush(head);
            }
            if (message instanceof HttpContent content) {
                receivedBytes.addAndGet(content.content().readableBytes());
                var _ = ctx.writeAndFlush(new DefaultHttpContent(Unpooled.copiedBuffer(new byte[] {'.'})));
            }
            ReferenceCountUtil.release(message);
        }
    }

    @Test
    void requestTakenByAFrontHandlerHasNoSizeLimitOrDeadline() throws Exception {
        var receivedBytes = new AtomicLong();
        try (var serverWithHandler = new PeerServer(
                        MuxListener.StartupPolicy.REFUSE,
                        () -> List.<ChannelHandler>of(new StreamingRaftHandler(receivedBytes)),
                        SHORT_TIMEOUTS);
                var socket = serverWithHandler.connect()) {
            serverWithHandler.serve();
            socket.getOutputStream()
                    .write("POST /raft/snapshot HTTP/1.1\r\nHost: x\r\nContent-Length: 1000000\r\n\r\n"
                            .getBytes(StandardCharsets.US_ASCII));
            assertThat(serverWithHandler.sendRaw(get("/version", "Connection: close")))
                    .contains("etcdserver");
            long startNanos = System.nanoTime();
            var chunk = new byte[10_000];
            for (int i = 0; i < 100; i++) {
                socket.getOutputStream().write(chunk);
                long sentBytes = (i + 1) * 10_000L;
                Await.await("the bytes are taken", Duration.ofSeconds(10), () -> receivedBytes.get() == sentBytes);
                if (i == 50) {
                    // Silent connections time out here, so this one's deadline has passed too.
                    assertThat(serverWithHandler.sendRaw()).isEmpty();
                    assertThat(serverWithHandler.sendRaw("GET /ver")).isEmpty();
                }
            }
            assertThat(System.nanoTime() - startNanos).isGreaterThan(TimeUnit.MILLISECONDS.toNanos(300));
            assertThat(socket.getInputStream().read()).isEqualTo('H');
            socket.setSoTimeout(1);
            Await.await("all has been read that was sent", Duration.ofSeconds(10), () -> readTimesOut(socket));
            assertThat(receivedBytes).hasValue(1_000_000);
        }
    }

    private static boolean readTimesOut(java.net.Socket socket) throws java.io.IOException {
        try {
            if (socket.getInputStream().read(new byte[8192]) < 0) {
                throw new AssertionError("the connection was closed");
            }
            return false;
        } catch (java.net.SocketTimeoutException e) {
            return true;
        }
    }

    // Bad input

    private static String get(String path, String... headers) {
        return "GET " + path + " HTTP/1.1\r\nHost: x\r\n"
                + (headers.length == 0 ? "" : String.join("\r\n", headers) + "\r\n") + "\r\n";
    }

    @Test
    void badInputIsRefusedAndTheNextRequestIsServed() throws Exception {
        record Case(String input, String expectedPrefix) {}
        var cases = List.of(
                new Case("\u0016\u0003\u0001\u0002\r\n\r\n", "HTTP/1.1 400 "),
                new Case("nonsense\r\n\r\n", "HTTP/1.1 400 "),
                new Case("GET /members\r\n\r\n", "HTTP/1.1 400 "),
                new Case("GET " + "/x".repeat(17_000) + " HTTP/1.1\r\n\r\n", "HTTP/1.1 414 "),
                new Case(get("/members", "X: " + "y".repeat(20_000)), "HTTP/1.1 431 "),
                new Case(get("/members", "X: y\r\n".repeat(5_000) + "Z: z"), "HTTP/1.1 431 "),
                new Case(
                        "POST /leases HTTP/1.1\r\nHost: x\r\nContent-Length: 70000\r\n\r\n" + "y".repeat(70_000),
                        "HTTP/1.1 413 "),
                new Case(
                        "POST /leases HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n"
                                + ("1000\r\n" + "y".repeat(4096) + "\r\n").repeat(20),
                        "HTTP/1.1 413 "),
                new Case(
                        "POST /leases HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\nzz\r\n",
                        "HTTP/1.1 400 "),
                new Case("POST /leases HTTP/1.1\r\nHost: x\r\nContent-Length: -5\r\n\r\n", "HTTP/1.1 400 "),
                new Case(
                        "POST /leases HTTP/1.1\r\nHost: x\r\nContent-Length: 5\r\nContent-Length: 6\r\n\r\nabcde",
                        "HTTP/1.1 400 "));
        try (var shortTimeoutServer = new PeerServer(MuxListener.StartupPolicy.REFUSE, List::of, SHORT_TIMEOUTS)) {
            shortTimeoutServer.serve();
            for (var testCase : cases) {
                assertThat(shortTimeoutServer.sendRaw(testCase.input()))
                        .as(testCase.input().lines().findFirst().orElse(""))
                        .startsWith(testCase.expectedPrefix());
                assertThat(shortTimeoutServer.sendRaw(get("/version", "Connection: close")))
                        .contains("etcdcluster");
            }
        }
    }

    @Test
    void incompleteOrIdleConnectionTimesOut() throws Exception {
        try (var shortTimeoutServer = new PeerServer(MuxListener.StartupPolicy.REFUSE, List::of, SHORT_TIMEOUTS)) {
            shortTimeoutServer.serve();
            for (var partialRequest : List.of(
                    "",
                    "PRI * HTTP/2.0\r\n",
                    "GET /members HTTP/1.1\r\nHost",
                    "POST /leases HTTP/1.1\r\nHost: x\r\nContent-Length: 10\r\n\r\nabc",
                    "POST /leases HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n5\r\nab")) {
                assertThat(shortTimeoutServer.sendRaw(partialRequest)).isEmpty();
            }
            // Between two requests as well.
            assertThat(shortTimeoutServer.sendRaw(get("/version")))
                    .startsWith("HTTP/1.1 200 OK")
                    .endsWith("}");
        }
    }

    @Test
    void chunkedRequestBodyIsAggregated() throws Exception {
        grant(7, 60);
        var response = server.sendRaw(
                "POST /leases HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\nConnection: close\r\n\r\n1\r\n\b\r\n",
                "1\r\n\u0007\r\n",
                "0\r\n\r\n");
        assertThat(response).startsWith("HTTP/1.1 200 OK").endsWith("\r\n\r\n\u0010\u0007\u0018<");
        assertThat(ByteString.copyFrom(keepAlive(7)).toByteArray()).containsExactly(8, 7);
    }
}
