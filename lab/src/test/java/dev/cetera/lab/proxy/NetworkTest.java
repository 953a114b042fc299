package dev.cetera.lab.proxy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.lab.proxy.Conditions.LinkState;
import dev.cetera.testkit.Await;
import dev.cetera.testkit.TestScope;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.net.StandardProtocolFamily;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// Two sides of real sockets with a proxy between them.
@Tag("release")
class NetworkTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(20);

    /// How long a test waits to see that nothing arrives. A shorter wait may miss a bug, but never fails falsely.
    private static final int SILENCE_MILLIS = 60;

    @RegisterExtension
    final TestScope scope = new TestScope();

    private final Network network = scope.closing(new Network());

    /// A server called "b", behind a proxy.
    private final class ProxiedServer {
        private final ServerSocket server = listen();
        private final Proxy proxy;

        ProxiedServer(String clientName) throws IOException {
            proxy = clientName.equals(Network.UNKNOWN)
                    ? network.startPeerProxy("b", listen(), server.getLocalPort())
                    : network.startClientProxy(clientName, "b", listen(), server.getLocalPort());
        }

        private static ServerSocket listen() throws IOException {
            return new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
        }

        Socket connect() throws IOException {
            var socket = scope.closing(new Socket(InetAddress.getLoopbackAddress(), proxy.listenPort()));
            socket.setSoTimeout((int) TIMEOUT.toMillis());
            return socket;
        }

        Socket accept() throws IOException {
            server.setSoTimeout((int) TIMEOUT.toMillis());
            var socket = scope.closing(server.accept());
            socket.setSoTimeout((int) TIMEOUT.toMillis());
            return socket;
        }
    }

    private static void send(Socket socket, String text) throws IOException {
        socket.getOutputStream().write(text.getBytes(StandardCharsets.ISO_8859_1));
    }

    private static String receive(Socket socket, int length) throws IOException {
        return new String(socket.getInputStream().readNBytes(length), StandardCharsets.ISO_8859_1);
    }

    private static void assertSilence(Socket socket) throws IOException {
        socket.setSoTimeout(SILENCE_MILLIS);
        assertThatThrownBy(() -> socket.getInputStream().read()).isInstanceOf(SocketTimeoutException.class);
        socket.setSoTimeout((int) TIMEOUT.toMillis());
    }

    private static void assertReset(Socket socket) {
        assertThatThrownBy(() -> {
                    int first = socket.getInputStream().read();
                    throw new AssertionError("read " + first);
                })
                .isInstanceOf(IOException.class)
                .isNotInstanceOf(SocketTimeoutException.class);
    }

    @Test
    void proxyForwardsBothDirectionsAndHalfClose() throws Exception {
        var proxied = new ProxiedServer("a");
        Socket clientSide = proxied.connect();
        Socket serverSide = proxied.accept();
        send(clientSide, "question");
        assertThat(receive(serverSide, 8)).isEqualTo("question");
        clientSide.shutdownOutput();
        assertThat(serverSide.getInputStream().read()).isEqualTo(-1);
        send(serverSide, "answer");
        assertThat(receive(clientSide, 6)).isEqualTo("answer");
        serverSide.close();
        assertThat(clientSide.getInputStream().read()).isEqualTo(-1);
    }

    @Test
    void leaseRequestWithoutSenderIsAttributedToItsProcess() throws Exception {
        var proxied = new ProxiedServer(Network.UNKNOWN);
        network.registerProcess(ProcessHandle.current().pid(), "a");
        network.set("a", "b", Conditions.SILENT);
        // An IPv4 socket, as Go opens it.
        var clientSide = scope.closing(SocketChannel.open(StandardProtocolFamily.INET));
        clientSide.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), proxied.proxy.listenPort()));
        Socket serverSide = proxied.accept();
        send(clientSide.socket(), "POST /leases");
        assertSilence(serverSide);
        network.heal();
        assertThat(receive(serverSide, 12)).isEqualTo("POST /leases");
    }

    @Test
    void oneWayPartitionBuffersOnlyThatDirectionUntilHealed() throws Exception {
        var proxied = new ProxiedServer("a");
        Socket clientSide = proxied.connect();
        Socket serverSide = proxied.accept();
        network.set("b", "a", Conditions.SILENT);
        send(clientSide, "question");
        assertThat(receive(serverSide, 8)).isEqualTo("question");
        send(serverSide, "answer");
        assertSilence(clientSide);
        network.heal();
        assertThat(receive(clientSide, 6)).isEqualTo("answer");
    }

    @Test
    void bufferedResponseIsLostWhenTheConnectionIsReset() throws Exception {
        var proxied = new ProxiedServer("a");
        Socket clientSide = proxied.connect();
        Socket serverSide = proxied.accept();
        network.set("b", "a", Conditions.SILENT);
        send(clientSide, "q");
        assertThat(receive(serverSide, 1)).isEqualTo("q");
        send(serverSide, "answer");
        network.reset("a", "b");
        assertReset(clientSide);
        assertReset(serverSide);
        network.heal();
        send(proxied.connect(), "again");
        assertThat(receive(proxied.accept(), 5)).isEqualTo("again");
    }

    @Test
    void refusedLinkResetsExistingAndNewConnections() throws Exception {
        var proxied = new ProxiedServer("a");
        Socket existing = proxied.connect();
        Socket serverSide = proxied.accept();
        send(existing, "1");
        assertThat(receive(serverSide, 1)).isEqualTo("1");
        network.set("a", "b", Conditions.REFUSED);
        assertReset(existing);
        assertReset(proxied.connect());
    }

    @Test
    void aServerThatIsDownShowsAsAReset() throws Exception {
        var proxied = new ProxiedServer("a");
        proxied.server.close();
        assertReset(proxied.connect());
    }

    @Test
    void proxyReconnectsToARestartedServer() throws Exception {
        var proxied = new ProxiedServer("a");
        int port = proxied.server.getLocalPort();
        send(proxied.connect(), "before");
        Socket first = proxied.accept();
        assertThat(receive(first, 6)).isEqualTo("before");
        proxied.server.close();
        first.close();
        for (int i = 0; i < 50; i++) {
            assertReset(proxied.connect());
        }
        try (var restarted = new ServerSocket(port, 50, InetAddress.getLoopbackAddress())) {
            send(proxied.connect(), "after");
            assertThat(receive(scope.closing(restarted.accept()), 5)).isEqualTo("after");
        }
    }

    @Test
    void peerIsIdentifiedByAFragmentedServerFromHeader() throws Exception {
        network.register("1f", "a");
        network.register("2e", "c");
        network.set("a", "b", Conditions.SILENT);
        var proxied = new ProxiedServer(Network.UNKNOWN);
        Socket fromA = proxied.connect();
        Socket acceptedFromA = proxied.accept();
        // The first request does not identify its sender.
        send(fromA, "GET /version HTTP/1.1\r\nHost: b\r\n\r\n");
        assertThat(receive(acceptedFromA, 34)).endsWith("\r\n\r\n");
        send(fromA, "POST /raft HTTP/1.1\r\nx-server-f");
        assertThat(receive(acceptedFromA, 31)).endsWith("x-server-f");
        send(fromA, "rom: 1F\r\n\r\n");
        assertSilence(acceptedFromA);
        Socket fromC = proxied.connect();
        Socket acceptedFromC = proxied.accept();
        send(fromC, "POST /raft HTTP/1.1\r\nX-Server-From: 2e\r\n\r\n");
        assertThat(receive(acceptedFromC, 42)).endsWith("2e\r\n\r\n");
    }

    @Test
    void partitionedPeerIsResetOnceIdentified() throws Exception {
        network.register("1f", "a");
        network.setBetween("a", "b", Conditions.REFUSED);
        var proxied = new ProxiedServer(Network.UNKNOWN);
        Socket fromA = proxied.connect();
        send(fromA, "POST /raft HTTP/1.1\r\nX-Server-From: 1f\r\n\r\n");
        assertReset(fromA);
    }

    @Test
    void delayedBytesArriveLateAndInOrder() throws Exception {
        var proxied = new ProxiedServer("a");
        Socket clientSide = proxied.connect();
        Socket serverSide = proxied.accept();
        network.set("a", "b", Conditions.HEALTHY.withDelay(TimeUnit.MILLISECONDS.toNanos(50), 5_000_000));
        long startNanos = System.nanoTime();
        for (int i = 0; i < 10; i++) {
            send(clientSide, Integer.toString(i));
        }
        assertThat(receive(serverSide, 10)).isEqualTo("0123456789");
        assertThat(System.nanoTime() - startNanos).isGreaterThanOrEqualTo(TimeUnit.MILLISECONDS.toNanos(50));
    }

    @Test
    void throttledLinkLimitsTheTransferRate() throws Exception {
        var proxied = new ProxiedServer("a");
        Socket clientSide = proxied.connect();
        Socket serverSide = proxied.accept();
        network.set("a", "b", Conditions.HEALTHY.withRate(200_000));
        long startNanos = System.nanoTime();
        send(clientSide, "x".repeat(40_000));
        assertThat(receive(serverSide, 40_000)).hasSize(40_000);
        // The last piece of at most 16 KiB is not waited for.
        assertThat(System.nanoTime() - startNanos).isGreaterThan(TimeUnit.MILLISECONDS.toNanos(110));
    }

    @Test
    void snapshotTransferIsResetAfterTheConfiguredBytes() throws Exception {
        network.register("1f", "a");
        network.set("a", "b", Conditions.HEALTHY.withSnapshotsAbortedAfter(20_000));
        var proxied = new ProxiedServer(Network.UNKNOWN);
        Socket clientSide = proxied.connect();
        Socket serverSide = proxied.accept();
        send(clientSide, "POST /raft/snapshot HTTP/1.1\r\nX-Server-From: 1f\r\n\r\n");
        assertThat(receive(serverSide, 51)).endsWith("\r\n\r\n");
        assertThat(network.awaitSnapshot("b", 0, TIMEOUT.toNanos())).isTrue();
        byte[] page = new byte[4096];
        assertThatThrownBy(() -> {
                    for (int i = 0; i < 10_000; i++) {
                        clientSide.getOutputStream().write(page);
                    }
                })
                .isInstanceOf(IOException.class);
        Await.await("it is counted", TIMEOUT, () -> network.abortedSnapshotCount() == 1);
        assertThat(network.awaitSnapshot("b", 1, 1)).isFalse();
    }

    @Test
    void zeroRateIsRejected() {
        assertThatThrownBy(() -> Conditions.HEALTHY.withRate(0))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("rate");
        assertThat(Conditions.SILENT.state()).isEqualTo(LinkState.SILENT);
    }
}
