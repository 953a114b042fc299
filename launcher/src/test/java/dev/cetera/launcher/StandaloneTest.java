package dev.cetera.launcher;

import static dev.cetera.launcher.FakeMember.arguments;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.config.CommandLine;
import dev.cetera.config.CommandLine.Outcome;
import dev.cetera.config.Config;
import dev.cetera.embed.Cetera;
import dev.cetera.embed.ClientSockets;
import dev.cetera.embed.NodeFactory;
import dev.cetera.embed.Standalone;
import dev.cetera.logs.LogLevel;
import dev.cetera.logs.LogLines;
import dev.cetera.node.join.BootstrapPermission;
import dev.cetera.testkit.Await;
import io.grpc.InternalChannelz;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.IntSupplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Starting, serving and closing a member inside the process.
final class StandaloneTest {
    private static final String GET_VERSION = "GET /version HTTP/1.0\r\n\r\n";

    /// A port of this address stays free until it is bound; outgoing connections take ports of 127.0.0.1.
    private static final String UNUSED_LOOPBACK = "127.0.0.77";

    @TempDir
    private Path dir;

    /// Scripts listen on port 0 and read the bound port from the log.
    @Test
    void logShowsBoundClientAddressesForPortZero() throws Exception {
        var args = arguments(dir);
        args[2] = "--listen-client-urls=http://0.0.0.0:0,http://127.0.0.1:0";
        var config = ((Outcome.Run) CommandLine.read(List.of(args), Map.of())).config();
        try (var log = new LogLines("embed");
                var cetera = startMember(config, new FakeMember(), _ -> {}, _ -> {})) {
            cetera.awaitServing(10_000);
            var addresses = cetera.clientAddresses();
            assertThat(log.lines)
                    .filteredOn(line -> line.startsWith("serving insecure client requests on "))
                    .containsExactly(
                            servingLogLine("[::]:" + addresses.getFirst().getPort()),
                            servingLogLine("127.0.0.1:" + addresses.getLast().getPort()));
        }
    }

    @Test
    void metricsPortServesWhileMemberHasNoLeader() throws Exception {
        var member = new FakeMember(new CompletableFuture<>());
        member.node.hasLeader = false;
        var port = freePort();
        var args = arguments(dir);
        args[6] = "--listen-metrics-urls=http://" + UNUSED_LOOPBACK + ":" + port;
        var config = ((Outcome.Run) CommandLine.read(List.of(args), Map.of())).config();
        try (var _ = startMember(config, member, _ -> {}, _ -> {});
                var http = HttpClient.newHttpClient()) {
            var metrics = http.send(httpGet(port, "/metrics"), BodyHandlers.ofString());
            assertThat(metrics.body()).contains("etcd_server_has_leader 0\n");
            var health = http.send(httpGet(port, "/health"), BodyHandlers.ofString());
            assertThat(health.statusCode()).isEqualTo(503);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"/readyz", "/health"})
    void readinessPassesOnlyWhileTheClientPortServes(String path) throws Exception {
        var member = new FakeMember(new CompletableFuture<>());
        int port = freePort();
        var config =
                withClientUrls("http://127.0.0.1:0", "--listen-metrics-urls=http://" + UNUSED_LOOPBACK + ":" + port);
        var statusesDuringStop = new ArrayList<Integer>();
        try (var http = HttpClient.newHttpClient();
                var cetera = startMember(config, member, _ -> {}, _ -> {})) {
            IntSupplier status = () -> http.sendAsync(httpGet(port, path), BodyHandlers.discarding())
                    .join()
                    .statusCode();
            assertThat(status.getAsInt()).isEqualTo(503);
            member.ready.complete(null);
            cetera.awaitServing(60_000);
            assertThat(status.getAsInt()).isEqualTo(200);
            // A member transfers its leadership before and after it closes the client port.
            member.onLeadershipTransfer = () -> statusesDuringStop.add(status.getAsInt());
        }
        assertThat(statusesDuringStop).containsExactly(200, 503);
    }

    @Test
    void aStoppingMemberServesButIsNotReadyOnItsClientPort() throws Exception {
        var member = new FakeMember();
        int port = freePort();
        var config = withClientUrls("http://" + UNUSED_LOOPBACK + ":" + port);
        var statuses = new ArrayList<Integer>();
        try (var http = HttpClient.newHttpClient();
                var cetera = startMember(config, member, _ -> {}, _ -> {})) {
            cetera.awaitServing(60_000);
            member.onLinger = () -> {
                for (var path : List.of("/version", "/readyz", "/health")) {
                    statuses.add(http.sendAsync(httpGet(port, path), BodyHandlers.discarding())
                            .join()
                            .statusCode());
                }
            };
        }
        assertThat(statuses).containsExactly(200, 503, 503);
    }

    private static int freePort() throws IOException {
        try (var socket = new ServerSocket(0, 1, InetAddress.ofLiteral(UNUSED_LOOPBACK))) {
            return socket.getLocalPort();
        }
    }

    private static HttpRequest httpGet(int port, String path) {
        return HttpRequest.newBuilder(URI.create("http://" + UNUSED_LOOPBACK + ":" + port + path))
                .timeout(Duration.ofSeconds(10))
                .build();
    }

    /// Otherwise the member would apply nothing while a dependent, such as the systemd notification, runs.
    @Test
    void servingFutureCompletesOffTheMembersThread() throws Exception {
        var member = new FakeMember(new CompletableFuture<>());
        var config = Config.ofFlags(arguments(dir));
        try (var cetera = startMember(config, member, _ -> {}, _ -> {})) {
            var callbackThread = cetera.serving().thenApply(_ -> Thread.currentThread());
            member.ready.complete(null);
            assertThat(callbackThread.get(10, TimeUnit.SECONDS)).isNotSameAs(Thread.currentThread());
        }
    }

    /// Disconnected clients move to the other members at once, so those need a leader first. Leadership may return
    /// while the clients drain.
    @Test
    void closeTransfersLeadershipBeforeAndAfterClosingClientPort() throws Exception {
        var member = new FakeMember();
        var config = Config.ofFlags(arguments(dir));
        var statusCodes = new ArrayList<Integer>();
        try (var http = HttpClient.newHttpClient();
                var cetera = startMember(config, member, _ -> {}, _ -> {})) {
            cetera.awaitServing(10_000);
            var port = cetera.clientAddresses().getFirst().getPort();
            var request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + "/metrics"))
                    .timeout(Duration.ofSeconds(10))
                    .build();
            member.onLeadershipTransfer = () -> statusCodes.add(http.sendAsync(request, BodyHandlers.discarding())
                    .handle((response, error) -> error == null ? response.statusCode() : 0)
                    .join());
        }
        assertThat(statusCodes).containsExactly(200, 0);
    }

    /// gRPC keeps each of its servers until it is shut down, and the servers keep the member.
    @Test
    void interruptedCloseStillShutsDownGrpcServers() throws Exception {
        var serversBefore = InternalChannelz.instance().getServers(0, 1000).servers;
        var cetera = startMember(Config.ofFlags(arguments(dir)), new FakeMember(), _ -> {}, _ -> {});
        Thread.currentThread().interrupt();
        cetera.close();
        assertThat(Thread.interrupted()).isTrue();
        Await.await(
                "all servers are shut down",
                Duration.ofSeconds(10),
                () -> serversBefore.containsAll(InternalChannelz.instance().getServers(0, 1000).servers));
    }

    /// An application may supply an incompatible gRPC version.
    @Test
    void errorDuringStartClosesTheMember() {
        var member = new FakeMember();
        member.services = () -> {
            throw new NoSuchMethodError("not in this gRPC");
        };
        var config = Config.ofFlags(arguments(dir));
        assertThatThrownBy(() -> startMember(config, member, _ -> {}, _ -> {})).isInstanceOf(NoSuchMethodError.class);
        assertThat(member.closed).isTrue();
    }

    /// The callback may close the member, which waits for the member's threads.
    @Test
    void fatalErrorRunsCallbackOnOwnThreadAndFailsServingFuture() throws Exception {
        var member = new FakeMember(new CompletableFuture<>());
        NodeFactory fatalErrorFactory = (_, _, _, onExit) -> {
            onExit.accept(new IOException("sync failed"));
            return member;
        };
        var callbackThread = new CompletableFuture<Thread>();
        try (var cetera = startMember(
                Config.ofFlags(arguments(dir)),
                fatalErrorFactory,
                _ -> {},
                _ -> callbackThread.complete(Thread.currentThread()))) {
            assertThat(callbackThread.get(10, TimeUnit.SECONDS)).isNotSameAs(Thread.currentThread());
            assertThat(cetera.serving())
                    .failsWithin(10, TimeUnit.SECONDS)
                    .withThrowableThat()
                    .withMessageContaining("sync failed");
        }
    }

    @Test
    void closeFailsTheServingFuture() throws Exception {
        var member = new FakeMember(new CompletableFuture<>());
        var cetera = startMember(Config.ofFlags(arguments(dir)), member, _ -> {}, _ -> {});
        cetera.close();
        assertThat(cetera.serving())
                .failsWithin(10, TimeUnit.SECONDS)
                .withThrowableThat()
                .withMessageContaining("the member was closed");
    }

    /// The caller may restart the member as soon as `close` returns.
    @Test
    void concurrentCloseWaitsUntilMemberIsClosed() throws Exception {
        var member = new FakeMember();
        var closeStarted = new CompletableFuture<Void>();
        var resume = new CompletableFuture<Void>();
        member.onLeadershipTransfer = () -> {
            closeStarted.complete(null);
            resume.join();
        };
        var cetera = startMember(Config.ofFlags(arguments(dir)), member, _ -> {}, _ -> {});
        var firstCloser = Thread.ofPlatform().start(cetera::close);
        closeStarted.get(10, TimeUnit.SECONDS);
        var closedOnReturn = new CompletableFuture<Boolean>();
        var secondCloser = Thread.ofPlatform().start(() -> {
            cetera.close();
            closedOnReturn.complete(member.closed);
        });
        Await.await(
                "the second one waits or has gone on",
                Duration.ofSeconds(10),
                () -> secondCloser.getState() != Thread.State.RUNNABLE);
        resume.complete(null);
        firstCloser.join();
        assertThat(closedOnReturn.get(10, TimeUnit.SECONDS)).isTrue();
    }

    private static String servingLogLine(String address) {
        return "serving insecure client requests on " + address + ", this is strongly discouraged!";
    }

    @Test
    void anEmbeddedMemberServesAndCloses() throws Exception {
        var member = new FakeMember();
        var config = Config.ofFlags(arguments(dir));
        try (var cetera = startMember(config, member, _ -> {}, _ -> {});
                var http = HttpClient.newHttpClient()) {
            cetera.awaitServing(10_000);
            var uri = URI.create(
                    "http://127.0.0.1:" + cetera.clientAddresses().getFirst().getPort() + "/metrics");
            var metrics = http.send(HttpRequest.newBuilder(uri).build(), BodyHandlers.ofString());
            assertThat(metrics.body())
                    .contains("etcd_server_has_leader 1\n")
                    .contains("etcd_server_id{server_id=\"a1\"} 1\n")
                    .contains("etcd_cluster_version{cluster_version=\"3.3\"} 1\n");
        }
        assertThat(member.closed).isTrue();
    }

    private Config withClientUrls(String urls, String... moreFlags) {
        var args = new ArrayList<>(List.of(arguments(dir)));
        args.set(2, "--listen-client-urls=" + urls);
        args.addAll(List.of(moreFlags));
        return ((Outcome.Run) CommandLine.read(args, Map.of())).config();
    }

    /// A TCP probe may have to succeed before the next member is started. Patroni tries another member after a
    /// timeout, but not after an error response.
    @Test
    void httpRequestsWaitWhileTheMemberWaitsForAQuorum() throws Exception {
        var member = new FakeMember(new CompletableFuture<>());
        int port = freePort();
        var config = withClientUrls(
                "http://" + UNUSED_LOOPBACK + ":" + port,
                "--initial-cluster=s1=http://127.0.0.1:0,s2=http://127.0.0.1:1");
        try (var cetera = startMember(config, member, _ -> {}, _ -> {})) {
            assertThat(cetera.clientAddresses()).containsExactly(new InetSocketAddress(UNUSED_LOOPBACK, port));
            assertThatThrownBy(() -> startMember(config, new FakeMember(new CompletableFuture<>()), _ -> {}, _ -> {}))
                    .hasMessage("listen tcp " + UNUSED_LOOPBACK + ":" + port + ": bind: address already in use");
            try (var socket = send(port, GET_VERSION)) {
                socket.setSoTimeout(4000);
                assertThatThrownBy(socket.getInputStream()::read).isInstanceOf(SocketTimeoutException.class);
                member.ready.complete(null);
                assertThat(readAll(socket)).contains(" 200 OK");
            }
        }
    }

    private static Socket send(int port, String request) throws IOException {
        var socket = new Socket(UNUSED_LOOPBACK, port);
        socket.getOutputStream().write(request.getBytes(US_ASCII));
        return socket;
    }

    private static String readAll(Socket socket) throws IOException {
        socket.setSoTimeout(60_000);
        return new String(socket.getInputStream().readAllBytes(), US_ASCII);
    }

    private static void assertHeld(Socket socket) throws IOException {
        socket.setSoTimeout(200);
        assertThatThrownBy(socket.getInputStream()::read).isInstanceOf(SocketTimeoutException.class);
    }

    @Test
    void theClientPortListensUntilAutopilotsJoinIsCancelled(@TempDir Path data) throws Exception {
        int port = freePort();
        var peerUrl = "http://" + UNUSED_LOOPBACK + ":" + freePort();
        var config = withClientUrls(
                "http://" + UNUSED_LOOPBACK + ":" + port,
                "--autopilot",
                "--data-dir=" + data,
                "--listen-peer-urls=" + peerUrl,
                "--initial-advertise-peer-urls=" + peerUrl,
                "--initial-cluster=s1=" + peerUrl + ",s2=http://" + UNUSED_LOOPBACK + ":" + freePort());
        var cancelled = new AtomicBoolean();
        try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
            var startFuture = threads.submit(() -> {
                try (var sockets = new ClientSockets(config)) {
                    var member = new FakeMember(new CompletableFuture<>());
                    return Standalone.start(
                            config,
                            sockets,
                            member,
                            _ -> {},
                            _ -> {},
                            cancelled::get,
                            new BootstrapPermission.Allowed());
                }
            });
            try {
                Await.await("the port listens", Duration.ofSeconds(60), () -> {
                    send(port, "").close();
                    return true;
                });
            } finally {
                cancelled.set(true);
            }
            assertThatThrownBy(startFuture::get).hasMessageContaining("stopped while waiting to join a cluster");
            new ServerSocket(port, 1, InetAddress.ofLiteral(UNUSED_LOOPBACK)).close();
        }
    }

    @Test
    void aConnectionFromBeforeTheMemberStartsIsServed() throws Exception {
        int port = freePort();
        var config = withClientUrls("http://" + UNUSED_LOOPBACK + ":" + port);
        var member = new FakeMember(new CompletableFuture<>());
        try (var sockets = new ClientSockets(config)) {
            var discovered = Standalone.discover(config, sockets);
            try (var socket = send(port, GET_VERSION);
                    var _ = Standalone.start(
                            discovered,
                            sockets,
                            member,
                            _ -> {},
                            _ -> {},
                            () -> false,
                            new BootstrapPermission.Allowed())) {
                assertHeld(socket);
                member.ready.complete(null);
                assertThat(readAll(socket)).contains(" 200 OK");
            }
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {GET_VERSION, "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"})
    void aHeldConnectionIsNotReadIntoMemory(String firstBytes) throws Exception {
        try (var cetera = startMember(
                        Config.ofFlags(arguments(dir)), new FakeMember(new CompletableFuture<>()), _ -> {}, _ -> {});
                var socket = SocketChannel.open(cetera.clientAddresses().getFirst());
                var selector = Selector.open()) {
            long sentBytes = socket.write(US_ASCII.encode(firstBytes));
            socket.configureBlocking(false).register(selector, SelectionKey.OP_WRITE);
            while (selector.select(_ -> {}, 500) > 0) {
                sentBytes += socket.write(ByteBuffer.allocate(1 << 20));
                assertThat(sentBytes).isLessThan(64 << 20);
            }
        }
    }

    @Test
    void aMemberThatIsClosedBeforeItServesReleasesItsClientPort() throws Exception {
        var member = new FakeMember(new CompletableFuture<>());
        int port = freePort();
        startMember(withClientUrls("http://" + UNUSED_LOOPBACK + ":" + port), member, _ -> {}, _ -> {})
                .close();
        member.ready.complete(null);
        try (var socket = new ServerSocket(port, 1, InetAddress.ofLiteral(UNUSED_LOOPBACK))) {
            assertThat(socket.isBound()).isTrue();
        }
    }

    @Test
    void anEmbeddedSingleMemberAcceptsConnectionsWhenItsStartReturns(@TempDir Path data) throws Exception {
        int port = freePort();
        var config = Config.ofFlags(
                "--data-dir=" + data,
                "--listen-peer-urls=http://127.0.0.1:0",
                "--listen-client-urls=http://" + UNUSED_LOOPBACK + ":" + port,
                "--advertise-client-urls=http://" + UNUSED_LOOPBACK + ":" + port);
        try (var _ = Cetera.start(config, _ -> {});
                var socket = new Socket(UNUSED_LOOPBACK, port)) {
            assertThat(socket.isConnected()).isTrue();
        }
    }

    private static Cetera startMember(
            Config config, NodeFactory factory, Consumer<LogLevel> logLevel, Consumer<Throwable> onExit)
            throws IOException {
        try (var sockets = new ClientSockets(config)) {
            return Standalone.start(
                    config, sockets, factory, logLevel, onExit, () -> false, new BootstrapPermission.Allowed());
        }
    }
}
