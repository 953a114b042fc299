package dev.cetera.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.testkit.Await;
import dev.cetera.testkit.DnsServer;
import dev.cetera.testkit.TestScope;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.netty.shaded.io.netty.channel.MultiThreadIoEventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.epoll.EpollIoHandler;
import io.grpc.netty.shaded.io.netty.channel.epoll.EpollServerDomainSocketChannel;
import io.grpc.netty.shaded.io.netty.channel.unix.DomainSocketAddress;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// Endpoint syntax, discovery and synchronization, and the checks made when connecting.
class ConnectingTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    @RegisterExtension
    final TestScope scope = new TestScope();

    @Test
    void connectDoesNotBlockByDefault() throws IOException {
        var client = scope.closing(Client.connect("127.0.0.1:1"));
        assertThat(client.connectedEndpoints()).isEmpty();
        var member = scope.closing(new FakeMember(1));
        client.endpoints(List.of(member.endpoint()));
        assertThat(client.kv().within(TIMEOUT).get("a").count()).isEqualTo(1);
    }

    @Test
    void hostNameThatIsInvalidInUrisIsAccepted() throws IOException {
        var member = scope.closing(new FakeMember(1));
        // The second is short for 127.0.0.1.
        var client = scope.closing(Client.connect("http://a_b:1", "http://127.1:" + member.port()));
        assertThat(client.kv().within(TIMEOUT).get("a").count()).isEqualTo(1);
    }

    @Test
    void syncSkipsInvalidAdvertisedClientUrl() throws IOException {
        var member = scope.closing(new FakeMember(1));
        member.clientUrls = List.of("http://127.0.0.1:0", member.endpoint());
        var client = scope.closing(Client.connect("http://127.0.0.1:1", member.endpoint()));
        client.kv().within(TIMEOUT).get("a"); // connects first, because the sync has a short timeout
        assertThat(client.syncEndpoints()).containsExactly(member.endpoint());
        assertThat(client.endpoints()).containsExactly(member.endpoint());
    }

    @Test
    void syncSkipsLearnersAndUrlsWithoutAHost() throws IOException {
        var member = scope.closing(new FakeMember(1));
        member.clientUrls = List.of(member.endpoint(), "http://:1");
        member.learnerUrls = List.of("http://127.0.0.1:1");
        var client = scope.closing(Client.connect(member.endpoint()));
        client.kv().within(TIMEOUT).get("a"); // connects first, because the sync has a short timeout
        assertThat(client.syncEndpoints()).containsExactly(member.endpoint());
        assertThat(client.endpoints()).containsExactly(member.endpoint());
    }

    @Test
    void failedConnectLeaksNoFileDescriptors() throws IOException {
        assertConnectFails(); // warms up, so that the jars are open before counting
        long openFilesBefore = countOpenFiles();
        for (int i = 0; i < 20; i++) {
            assertConnectFails();
        }
        assertThat(countOpenFiles()).isLessThan(openFilesBefore + 20);
    }

    private static void assertConnectFails() {
        assertThatThrownBy(() -> Client.connect("http://127.0.0.1:1", "http://a b:1"))
                .isInstanceOf(IllegalArgumentException.class);
    }

    private static long countOpenFiles() throws IOException {
        try (var files = Files.list(Path.of("/proc/self/fd"))) {
            return files.count();
        }
    }

    @Test
    void httpsEndpointUsesTlsEvenIfFirstEndpointIsHttp() throws IOException {
        try (var serverSocket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            serverSocket.setSoTimeout((int) TIMEOUT.toMillis());
            scope.closing(Client.connect("http://127.0.0.1:1", "https://127.0.0.1:" + serverSocket.getLocalPort()));
            try (var connection = serverSocket.accept()) {
                connection.setSoTimeout((int) TIMEOUT.toMillis());
                assertThat(connection.getInputStream().read())
                        .as("a record of a handshake")
                        .isEqualTo(22);
            }
        }
    }

    @Test
    void tcpKeepAliveIsSetOnConnectionToSilentServer() throws IOException {
        try (var serverSocket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            serverSocket.setSoTimeout((int) TIMEOUT.toMillis());
            scope.closing(Client.connect("http://127.0.0.1:" + serverSocket.getLocalPort()));
            try (var connection = serverSocket.accept()) {
                // The client's socket in /proc/net/tcp: its port, and a keepalive timer (02) below 65536 / 100 s.
                var keepAliveTimerPattern = Pattern.compile(
                        "^ *[0-9]+: [0-9A-F]+:%04X .* 02:0000".formatted(connection.getPort()), Pattern.MULTILINE);
                Await.await("a question to come", TIMEOUT, () -> {
                    var tcp6Table = Path.of("/proc/net/tcp6"); // absent without IPv6
                    var sockets = Files.readString(Path.of("/proc/net/tcp"))
                            + (Files.exists(tcp6Table) ? Files.readString(tcp6Table) : "");
                    return keepAliveTimerPattern.matcher(sockets).find();
                });
            }
        }
    }

    @Test
    void emptyHostIsLocalAndEmptyElementsAreSkipped() throws IOException {
        var endpoint = scope.closing(new FakeMember(3)).endpoint();
        var portOnly = endpoint.substring(endpoint.lastIndexOf(':'));
        try (var client = Client.builder().endpoints("", portOnly).connect()) {
            assertThat(client.kv().within(TIMEOUT).get("a").header().memberId()).isEqualTo(3);
            assertThat(client.endpoints()).containsExactly(portOnly);
        }
        assertThatThrownBy(() -> Client.builder().endpoints(",").connect())
                .hasMessageContaining("no available endpoints");
        assertThatThrownBy(() -> Client.builder().endpoints("").connect()).isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void unixSocketEndpointIsSupported() throws Exception {
        var file = Files.createTempDirectory("client").resolve("member");
        var eventLoops = new MultiThreadIoEventLoopGroup(1, EpollIoHandler.newFactory());
        try (var member = new FakeMember(
                        3,
                        false,
                        NettyServerBuilder.forAddress(new DomainSocketAddress(file.toFile()))
                                .channelType(EpollServerDomainSocketChannel.class)
                                .bossEventLoopGroup(eventLoops)
                                .workerEventLoopGroup(eventLoops));
                var client = Client.connect("unix://" + file)) {
            assertThat(client.kv().within(TIMEOUT).get("a").header().memberId()).isEqualTo(3);
            assertThat(member.callCount("Range")).isEqualTo(1);
        } finally {
            var unused = eventLoops.shutdownGracefully(0, 1, TimeUnit.SECONDS).await();
        }
    }

    @Test
    void rejectOldClusterRefusesMembersBefore32() throws IOException {
        var oldMember = scope.closing(new FakeMember(1));
        var newMember = scope.closing(new FakeMember(2));
        oldMember.version = "3.1.20";
        var builder = Client.builder()
                .endpoints(oldMember.endpoint(), newMember.endpoint())
                .dialTimeout(TIMEOUT);
        scope.closing(builder.connect());
        assertThatThrownBy(() -> builder.rejectOldCluster().connect()).hasMessage("etcdclient: old cluster version");
        oldMember.version = "3.2.0";
        scope.closing(builder.connect());
    }

    @Test
    void endpointsAreDiscoveredFromSrvRecords() throws Exception {
        try (var dns = new DnsServer()) {
            dns.add("_etcd-client._tcp.example.com", 2, 0, "c.example.com", 2381);
            dns.add("_etcd-client._tcp.example.com", 1, 0, "b.example.com", 2380);
            dns.add("_etcd-client-ssl._tcp.example.com", "A.example.com", 2379);
            dns.add("_etcd-client-x._tcp.example.com", "x.example.com", 2379);
            dns.fail("_etcd-client-ssl-x._tcp.example.com");
            assertThat(Client.builder().endpointsOf("example.com").config().endpoints())
                    .containsExactly(
                            "https://a.example.com:2379", "http://b.example.com:2380", "http://c.example.com:2381");
            assertThat(Client.builder().endpointsOf("example.com", "x").config().endpoints())
                    .containsExactly("http://x.example.com:2379");
            assertThatThrownBy(() -> Client.builder().endpointsOf("nowhere.example.com"))
                    .isInstanceOf(IllegalArgumentException.class)
                    .hasMessage("no etcd client SRV records found for nowhere.example.com");
        }
    }
}
