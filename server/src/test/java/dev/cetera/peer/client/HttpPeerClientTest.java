package dev.cetera.peer.client;

import static dev.cetera.testkit.LoopbackPorts.freePort;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.LeaseGrantRequest;
import dev.cetera.api.etcdserverpb.LeaseGrantResponse;
import dev.cetera.api.etcdserverpb.LeaseTimeToLiveRequest;
import dev.cetera.cluster.Member;
import dev.cetera.listener.MuxListener;
import dev.cetera.listener.PeerServer;
import dev.cetera.net.ConnectionTimeouts;
import dev.cetera.net.EventLoops;
import dev.cetera.net.UnopenableChannel;
import dev.cetera.node.Callback;
import dev.cetera.node.ForwarderTerm;
import dev.cetera.node.spi.PeerClient;
import dev.cetera.node.spi.PeerException;
import dev.cetera.testkit.Await;
import dev.cetera.tls.ClientTls;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.http.DefaultFullHttpRequest;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpVersion;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class HttpPeerClientTest {
    private final EventLoops eventLoops = EventLoops.create();
    private final List<AutoCloseable> closeables = new ArrayList<>();
    private final HttpPeerClient client = new HttpPeerClient(eventLoops, ClientTls.withoutFiles(), 1000, () -> 0xc1);
    private PeerServer server;
    private Member member;

    @BeforeEach
    void start() throws Exception {
        server = new PeerServer();
        member = memberAt(server.url());
    }

    @AfterEach
    void stop() throws Exception {
        client.close();
        for (var closeable : closeables) {
            closeable.close();
        }
        server.close();
        eventLoops.close();
    }

    private static Member memberAt(String... urls) {
        return Member.of(0xb1, List.of(urls), "b");
    }

    private static <T> T get(CompletableFuture<T> future) throws Exception {
        return future.get(10, SECONDS);
    }

    private static PeerException failure(CompletableFuture<?> future) throws Exception {
        try {
            future.get(10, SECONDS);
        } catch (ExecutionException e) {
            assertThat(e.getCause()).isInstanceOf(PeerException.class);
            return (PeerException) Objects.requireNonNull(e.getCause());
        }
        throw new AssertionError("it was answered");
    }

    /// Starts a server that maps each request head to a raw response.
    private FakeServer startFakeServer(Function<String, String> responder) throws IOException {
        var fakeServer = new FakeServer(responder);
        closeables.add(fakeServer);
        return fakeServer;
    }

    /// Returns the URL of a closed port.
    private static String unusedUrl() {
        return "http://127.0.0.1:" + freePort();
    }

    private static String ok(String body) {
        return response("200 OK", body);
    }

    private static String response(String status, String body, String... headers) {
        return "HTTP/1.1 " + status + "\r\n" + (headers.length == 0 ? "" : String.join("\r\n", headers) + "\r\n")
                + "Content-Length: " + body.length() + "\r\n\r\n" + body;
    }

    // Cetera's endpoints

    @Test
    void fetchesVersions() throws Exception {
        assertThat(get(client.versions(member)))
                .isEqualTo(new PeerClient.Versions("3.3.27", "3.3.0", "cetera", "3.7.5", "3.3.0", ""));
    }

    @Test
    void fetchesMembersAndClusterId() throws Exception {
        var view = get(client.members(server.url()));
        assertThat(view.clusterId()).isEqualTo(0xc1);
        assertThat(view.members()).isEqualTo(server.node.members);
    }

    @Test
    void renewsLeasesAndFetchesTimeToLive() throws Exception {
        grant(7, 60);
        assertThat(get(client.renew(member, 7, ForwarderTerm.NONE))).isEqualTo(60);
        assertThat(get(client.renew(member, 8, ForwarderTerm.NONE))).isZero();
        var timeToLive = get(client.timeToLive(
                member, LeaseTimeToLiveRequest.newBuilder().setID(7).build()));
        assertThat(timeToLive.getTTL()).isEqualTo(60);
        assertThat(timeToLive.hasHeader()).isFalse();
        var missingLease = get(client.timeToLive(
                member, LeaseTimeToLiveRequest.newBuilder().setID(8).build()));
        assertThat(missingLease.getTTL()).isEqualTo(-1);
        assertThat(missingLease.getID()).isEqualTo(8);
        server.node.hasLeader = false;
        assertThat(failure(client.renew(member, 7, ForwarderTerm.NONE)))
                .hasMessage("lease: unknown error(not a primary lessor)");
        server.node.lagging = true;
        assertThat(failure(client.renew(member, 7, ForwarderTerm.NONE)))
                .hasMessage("waiting for node to catch up its applied index has timed out");
    }

    private void grant(long lease, long seconds) throws Exception {
        var granted = new CompletableFuture<LeaseGrantResponse>();
        server.node.leaseGrant(
                LeaseGrantRequest.newBuilder().setID(lease).setTTL(seconds).build(), new Callback<>() {
                    @Override
                    public void onSuccess(LeaseGrantResponse value) {
                        granted.complete(value);
                    }

                    @Override
                    public void onError(Refusal error) {
                        granted.cancel(false);
                    }
                });
        get(granted);
    }

    @Test
    void fetchesHashKv() throws Exception {
        var hash = get(client.hashKv(member, 1));
        assertThat(hash.getHash()).isEqualTo(8);
        assertThat(hash.getCompactRevision()).isEqualTo(-1);
        assertThat(hash.getHeader().getRevision()).isEqualTo(1);
        assertThat(failure(client.hashKv(member, 99)).refusal()).isEqualTo(Refusal.FUTURE_REVISION);
    }

    // Connections

    @Test
    void sequentialRequestsReuseOneConnection() throws Exception {
        var fakeServer = startFakeServer(_ -> ok("{\"etcdserver\":\"3.3.27\",\"etcdcluster\":\"3.3.0\"}"));
        for (int i = 0; i < 5; i++) {
            get(client.versions(memberAt(fakeServer.url)));
        }
        assertThat(fakeServer.connections).hasSize(1);
        assertThat(fakeServer.requests).hasSize(5);
    }

    @Test
    void manyConcurrentRequestsAllSucceed() throws Exception {
        grant(7, 60);
        var renewals = new ArrayList<CompletableFuture<Long>>();
        for (int i = 0; i < 2000; i++) {
            renewals.add(client.renew(member, 7, ForwarderTerm.NONE));
        }
        for (var future : renewals) {
            assertThat(get(future)).isEqualTo(60);
        }
    }

    @Test
    void connectionClosedByThePeerIsReplaced() throws Exception {
        var fakeServer = startFakeServer(_ -> ok("{}"));
        get(client.versions(memberAt(fakeServer.url)));
        fakeServer.closeAfterNext = true;
        get(client.versions(memberAt(fakeServer.url)));
        assertThat(get(client.versions(memberAt(fakeServer.url)))).isEqualTo(new PeerClient.Versions("", ""));
        assertThat(fakeServer.connections).hasSize(2);
    }

    @Test
    void sendOnceDoesNotRetryOnAReusedConnection() throws Exception {
        var fakeServer = startFakeServer(head -> head.startsWith("POST /first") ? ok("") : "");
        var url = Objects.requireNonNull(PeerUrl.parse(fakeServer.url));
        var loop = eventLoops.peerLoops().next();
        long nanos = SECONDS.toNanos(30);
        var dialer = new Dialer(eventLoops, ClientTls.withoutFiles(), nanos, InetAddress::getAllByName, Runnable::run);
        var http = new PeerHttpClient(dialer, loop, nanos);
        closeables.add(http);
        Function<String, CompletableFuture<PeerHttpClient.Outcome>> post = path -> {
            var outcome = new CompletableFuture<PeerHttpClient.Outcome>();
            var request = new DefaultFullHttpRequest(HttpVersion.HTTP_1_1, HttpMethod.POST, path);
            loop.execute(() -> http.sendOnce(url, request, nanos, outcome::complete));
            return outcome;
        };

        assertThat(get(post.apply("/first"))).isInstanceOf(PeerHttpClient.Response.class);
        var second = post.apply("/second");
        Await.await("the second request", Duration.ofSeconds(10), () -> fakeServer.requests.size() == 2);
        fakeServer.connections.getFirst().close();

        assertThat(get(second)).isInstanceOf(PeerHttpClient.Failure.class);
        assertThat(fakeServer.connections).hasSize(1);
    }

    @Test
    void responseWithoutContentLengthEndsAtConnectionClose() throws Exception {
        var fakeServer = startFakeServer(_ -> "HTTP/1.0 200 OK\r\n\r\n{\"etcdserver\":\"3.2.0\"}");
        fakeServer.closeAfterNext = true;
        assertThat(get(client.versions(memberAt(fakeServer.url))).server()).isEqualTo("3.2.0");
    }

    @Test
    void nextPeerUrlIsTriedAfterAFailure() throws Exception {
        assertThat(get(client.versions(memberAt(unusedUrl(), server.url()))).server())
                .isEqualTo("3.3.27");
        var malformedServer = startFakeServer(_ -> "nonsense\r\n\r\n");
        assertThat(get(client.versions(memberAt(malformedServer.url, server.url())))
                        .server())
                .isEqualTo("3.3.27");
        var fakeServer = startFakeServer(_ -> response("404 Not Found", "lease not found\n"));
        assertThat(get(client.renew(memberAt(fakeServer.url, server.url()), 7, ForwarderTerm.NONE)))
                .as("a lease that is gone is an answer")
                .isZero();
    }

    /// Returns a client that resolves every host name to these addresses.
    private HttpPeerClient clientResolvingTo(String... addresses) {
        var resolvedAddresses = Stream.of(addresses).map(InetAddress::ofLiteral).toArray(InetAddress[]::new);
        var resolvingClient =
                new HttpPeerClient(eventLoops, ClientTls.withoutFiles(), 1000, () -> 0xc1, _ -> resolvedAddresses);
        closeables.add(resolvingClient);
        return resolvingClient;
    }

    @Test
    void hostNameMayContainAnUnderscore() throws Exception {
        var resolvingClient = clientResolvingTo("127.0.0.1");
        assertThat(get(resolvingClient.versions(
                                memberAt("http://etcd_1:" + server.address().getPort())))
                        .server())
                .isEqualTo("3.3.27");
        try (var oldServer = startServerWithoutHashEndpoint()) {
            var hash = get(resolvingClient.hashKv(
                    memberAt("http://etcd_1:" + oldServer.address().getPort()), 1));
            assertThat(hash.getHash()).isEqualTo(8);
        }
    }

    @Test
    void nextResolvedAddressIsTriedAfterConnectionRefused() throws Exception {
        var resolvingClient = clientResolvingTo("127.0.0.2", "127.0.0.1");
        assertThat(get(resolvingClient.versions(
                                memberAt("http://two:" + server.address().getPort())))
                        .server())
                .isEqualTo("3.3.27");
        try (var oldServer = startServerWithoutHashEndpoint()) {
            var hash = get(resolvingClient.hashKv(
                    memberAt("http://two:" + oldServer.address().getPort()), 1));
            assertThat(hash.getHash()).isEqualTo(8);
        }
    }

    // Failures

    @Test
    void unreachablePeerFailsWithGoErrorText() throws Exception {
        var url = unusedUrl();
        var address = url.substring("http://".length());
        var expectedMessage = "Get " + url + "/version: dial tcp " + address + ": connect: connection refused";
        assertThat(failure(client.versions(memberAt(url)))).hasMessage(expectedMessage);
        var unresolvingClient = new HttpPeerClient(eventLoops, ClientTls.withoutFiles(), 1000, () -> 0xc1, name -> {
            throw new UnknownHostException(name);
        });
        closeables.add(unresolvingClient);
        assertThat(failure(unresolvingClient.versions(memberAt("http://no.such.host.invalid:1"))))
                .hasMessage(
                        "Get http://no.such.host.invalid:1/version: dial tcp: lookup no.such.host.invalid: no such host");
        assertThat(failure(client.members(url)))
                .hasMessageStartingWith("could not get cluster response from " + url + ": Get ");
        for (var badUrl : List.of("https://127.0.0.1:1", "unix://localhost:1", "http://127.0.0.1", "%%", "")) {
            assertThat(failure(client.versions(memberAt(badUrl))))
                    .hasMessageStartingWith("Get " + badUrl + "/version: ");
        }
        assertThat(failure(client.versions(memberAt()))).hasMessage("member b1 has no peer URL");
    }

    @Test
    void malformedResponsesFailTheRequest() throws Exception {
        var responses = Map.of(
                "not JSON",
                ok("404 page not found"),
                "a list",
                ok("[]"),
                "nothing",
                ok(""),
                "no HTTP",
                "\u0000\u0001\u0002\r\n\r\n",
                "a bad length",
                "HTTP/1.1 200 OK\r\nContent-Length: x\r\n\r\n",
                "endless headers",
                "HTTP/1.1 200 OK\r\n" + "X: y\r\n".repeat(10_000),
                "endless body",
                "HTTP/1.1 200 OK\r\nContent-Length: 2000000\r\n\r\n" + "y".repeat(1_500_000),
                "a bad chunk",
                "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\nzz\r\n");
        for (var testCase : responses.entrySet()) {
            var fakeServer = startFakeServer(_ -> testCase.getValue());
            assertThat(failure(client.versions(memberAt(fakeServer.url))))
                    .as(testCase.getKey())
                    .isNotNull();
            assertThat(failure(client.hashKv(memberAt(fakeServer.url), 1)))
                    .as(testCase.getKey())
                    .isNotNull();
            var view = failure(client.members(fakeServer.url));
            assertThat(view).as(testCase.getKey()).hasMessageStartingWith("could not ");
        }
        var leases = startFakeServer(_ -> ok("\b\u0007\u0010\u0009"));
        assertThat(failure(client.renew(memberAt(leases.url), 7, ForwarderTerm.NONE)))
                .hasMessage("lease: renew id mismatch");
        var protobuf = startFakeServer(_ -> ok("\u0008"));
        assertThat(failure(client.renew(memberAt(protobuf.url), 7, ForwarderTerm.NONE)))
                .hasMessageStartingWith("lease: ");
        var noCluster = startFakeServer(_ -> ok("[]"));
        assertThat(failure(client.members(noCluster.url)))
                .hasMessage(
                        "could not parse the cluster ID from cluster res: strconv.ParseUint: parsing \"\": invalid syntax");
    }

    @Test
    void requestsToAnUnresponsivePeerTimeOut() throws Exception {
        var silentServer = startFakeServer(_ -> "");
        var http =
                new PeerHttpClient(eventLoops, ClientTls.withoutFiles(), SECONDS.toNanos(2), InetAddress::getAllByName);
        closeables.add(http);
        var url = silentServer.url;
        var call = new PeerHttpClient.Call(
                HttpMethod.GET, url, "/version", "", ByteString.EMPTY, 0, 1000, MILLISECONDS.toNanos(200));
        var futures = new ArrayList<CompletableFuture<PeerHttpClient.Response>>();
        for (int i = 0; i < 70; i++) {
            futures.add(http.execute(call));
        }
        for (var future : futures) {
            assertThat(failure(future)).hasMessage("Get " + url + "/version: context deadline exceeded");
        }
        assertThat(silentServer.connections.size())
                .as("no more than are allowed")
                .isLessThanOrEqualTo(64 + 6);
        Await.await(
                "they are closed",
                Duration.ofSeconds(10),
                () -> silentServer.closedConnections.size() == silentServer.connections.size());
    }

    /// Netty reports this failure on a thread that must not touch the pool.
    @Test
    void socketCreationFailureCompletesOnTheEventLoop() throws Exception {
        try (var failingLoops = UnopenableChannel.eventLoops();
                var http = new PeerHttpClient(
                        failingLoops, ClientTls.withoutFiles(), SECONDS.toNanos(2), InetAddress::getAllByName)) {
            var call = new PeerHttpClient.Call(
                    HttpMethod.GET,
                    "http://127.0.0.1:1",
                    "/version",
                    "",
                    ByteString.EMPTY,
                    0,
                    1000,
                    SECONDS.toNanos(5));
            var loop = failingLoops.peerLoops().next();
            var onLoop = new CompletableFuture<Boolean>();
            // Sent from the event loop, the request cannot fail before the listener is attached.
            loop.execute(() -> {
                var _ = http.execute(call).whenComplete((_, _) -> onLoop.complete(loop.inEventLoop()));
            });
            assertThat(get(onLoop)).isTrue();
        }
    }

    @Test
    void closeFailsInFlightAndLaterRequests() throws Exception {
        var silentServer = startFakeServer(_ -> "");
        var future = client.versions(memberAt(silentServer.url));
        Await.await("it was asked", Duration.ofSeconds(10), () -> !silentServer.requests.isEmpty());
        client.close();
        assertThat(failure(future)).isNotNull();
        assertThat(failure(client.versions(memberAt(silentServer.url)))).hasMessageEndingWith("the member is stopping");
        assertThat(failure(client.hashKv(memberAt(silentServer.url), 1))).isNotNull();
    }

    @Test
    void hashKvEndsAtTheTimeoutOfItsCaller() throws Exception {
        var silentServer = startFakeServer(_ -> "");
        var future = client.hashKv(memberAt(silentServer.url), 1, 1_000_000);

        assertThat(future)
                .failsWithin(Duration.ofSeconds(5))
                .withThrowableThat()
                .withCauseInstanceOf(PeerException.class);
    }

    // HashKV protocol fallback

    /// Starts a member without the `/members/hashkv` endpoint.
    private PeerServer startServerWithoutHashEndpoint() throws Exception {
        var oldServer = new PeerServer(
                MuxListener.StartupPolicy.REFUSE,
                () -> List.of(new NoHashEndpointHandler(requestedUris)),
                ConnectionTimeouts.DEFAULT);
        oldServer.serve();
        return oldServer;
    }

    @Test
    void hashKvFallsBackToGrpcAndCachesTheProtocol() throws Exception {
        try (var oldServer = startServerWithoutHashEndpoint()) {
            var hash = get(client.hashKv(memberAt(oldServer.url()), 1));
            assertThat(hash.getHash()).isEqualTo(8);
            assertThat(hash.getHeader().getMemberId()).isEqualTo(0xa1);
            assertThat(failure(client.hashKv(memberAt(oldServer.url()), 99)).refusal())
                    .isEqualTo(Refusal.FUTURE_REVISION);
            assertThat(requestedUris).hasSize(1);
        }
    }

    private final List<String> requestedUris = new CopyOnWriteArrayList<>();

    @Test
    void hashKvFailsIfNeitherHttpNorGrpcServesIt() throws Exception {
        var fakeServer = startFakeServer(line -> line.startsWith("PRI ")
                ? "HTTP/1.1 400 Bad Request\r\nContent-Length: 0\r\n\r\n"
                : response("404 Not Found", "404 page not found\n"));
        assertThat(failure(client.hashKv(memberAt(fakeServer.url), 1))).isNotNull();
        var mismatch = startFakeServer(_ -> response("412 Precondition Failed", "cluster ID mismatch\n"));
        assertThat(failure(client.hashKv(memberAt(mismatch.url), 1))).hasMessage("cluster ID mismatch");
    }

    @Test
    void requestHeadersMatchEtcds() throws Exception {
        var fakeServer =
                startFakeServer(_ -> response("400 Bad Request", "mvcc: required revision has been compacted\n"));
        assertThat(failure(client.hashKv(memberAt(fakeServer.url), 5)).refusal())
                .isEqualTo(Refusal.COMPACTED);
        assertThat(fakeServer.requests.getFirst())
                .startsWith("GET /members/hashkv HTTP/1.1\r\n")
                .containsIgnoringCase("\r\nHost: " + fakeServer.url.substring("http://".length()) + "\r\n")
                .containsIgnoringCase("\r\nContent-Type: application/json\r\n")
                .containsIgnoringCase("\r\nX-Etcd-Cluster-Id: c1\r\n")
                .containsIgnoringCase("\r\nContent-Length: 14\r\n")
                .doesNotContainIgnoringCase("upgrade");
        assertThat(failure(client.renew(memberAt(fakeServer.url), 5, ForwarderTerm.NONE)))
                .isNotNull();
        assertThat(fakeServer.requests.get(1))
                .startsWith("POST /leases HTTP/1.1\r\n")
                .containsIgnoringCase("\r\nContent-Type: application/protobuf\r\n")
                .doesNotContainIgnoringCase("x-etcd-cluster-id");
    }

    /// Makes `/members/hashkv` respond with 404, as etcd does before 3.4.4.
    private static final class NoHashEndpointHandler extends ChannelInboundHandlerAdapter {
        private final List<String> requestedUris;

        NoHashEndpointHandler(List<String> requestedUris) {
            this.requestedUris = requestedUris;
        }

        @Override
        public void channelRead(ChannelHandlerContext ctx, Object message) {
            if (message instanceof HttpRequest request) {
                requestedUris.add(request.uri());
                request.setUri("/not/there");
            }
            ctx.fireChannelRead(message);
        }
    }

    /// A minimal HTTP server with one thread per connection.
    private static final class FakeServer implements AutoCloseable {
        final ServerSocket serverSocket = new ServerSocket(0, 100, InetAddress.getLoopbackAddress());
        final String url = "http://127.0.0.1:" + serverSocket.getLocalPort();
        final List<Socket> connections = new CopyOnWriteArrayList<>();
        final List<String> requests = new CopyOnWriteArrayList<>();
        final Set<Socket> closedConnections = ConcurrentHashMap.newKeySet();
        volatile boolean closeAfterNext;
        private final Function<String, String> responder;

        FakeServer(Function<String, String> responder) throws IOException {
            this.responder = responder;
            Thread.ofVirtual().start(this::accept);
        }

        private void accept() {
            try {
                while (true) {
                    var socket = serverSocket.accept();
                    connections.add(socket);
                    Thread.ofVirtual().start(() -> serve(socket));
                }
            } catch (IOException e) {
                assert serverSocket.isClosed();
            }
        }

        private void serve(Socket socket) {
            try (socket) {
                var in = socket.getInputStream();
                while (true) {
                    var head = new StringBuilder();
                    while (head.indexOf("\r\n\r\n") < 0) {
                        int next = in.read();
                        if (next < 0) {
                            return;
                        }
                        head.append((char) next);
                    }
                    var length = Pattern.compile("(?i)content-length: (\\d+)").matcher(head);
                    in.readNBytes(length.find() ? Integer.parseInt(length.group(1)) : 0);
                    requests.add(head.toString());
                    socket.getOutputStream()
                            .write(responder.apply(head.toString()).getBytes(StandardCharsets.ISO_8859_1));
                    if (closeAfterNext) {
                        closeAfterNext = false;
                        return;
                    }
                }
            } catch (IOException e) {
                assert !connections.isEmpty(); // the client closed the connection, which the tests check
            } finally {
                closedConnections.add(socket);
            }
        }

        @Override
        public void close() throws IOException {
            serverSocket.close();
            for (var socket : connections) {
                socket.close();
            }
        }
    }
}
