package dev.cetera.launcher;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.client.Client;
import dev.cetera.client.KeyRange;
import dev.cetera.client.Tls;
import dev.cetera.config.Config;
import dev.cetera.discovery.ClusterFullException;
import dev.cetera.embed.Cetera;
import dev.cetera.embed.ClientSockets;
import dev.cetera.embed.RunningMember;
import dev.cetera.embed.Standalone;
import dev.cetera.testkit.Await;
import dev.cetera.testkit.DnsServer;
import dev.cetera.tls.TestCa;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Embedded members that bootstrap by DNS and by v3 discovery, with a Cetera member as the service.
@Timeout(120)
class DiscoveryStepTest {
    private static final String SIZE_KEY = "/_etcd/registry/t/_config/size";
    private static final KeyRange MEMBERS = KeyRange.prefix("/_etcd/registry/t/members/");

    @TempDir
    Path dir;

    private Config config(String name, int peerPort, String... flags) {
        var args = new ArrayList<>(List.of(
                "--name=" + name,
                "--data-dir=" + dir.resolve(name),
                "--heartbeat-interval=20",
                "--election-timeout=200",
                "--listen-client-urls=http://127.0.0.1:0",
                "--advertise-client-urls=http://127.0.0.1:0",
                "--listen-peer-urls=http://127.0.0.1:" + peerPort,
                "--initial-advertise-peer-urls=http://127.0.0.1:" + peerPort));
        args.addAll(List.of(flags));
        return Config.ofFlags(args.toArray(String[]::new));
    }

    private static ServerSocket reservePort() throws IOException {
        return new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
    }

    private static int freePort() throws IOException {
        try (var socket = reservePort()) {
            return socket.getLocalPort();
        }
    }

    private static String endpoint(RunningMember member) {
        return "127.0.0.1:" + member.address().getPort();
    }

    private static String[] v3DiscoveryFlags(RunningMember service, String... extraFlags) {
        var flags = new ArrayList<>(List.of("--discovery-token=t", "--discovery-endpoints=" + endpoint(service)));
        flags.addAll(List.of(extraFlags));
        return flags.toArray(String[]::new);
    }

    private static Cetera start(Config config) throws IOException {
        return Cetera.start(config, _ -> {});
    }

    private static void assertOneCluster(Cetera first, Cetera second) throws Exception {
        first.awaitServing(60_000);
        second.awaitServing(60_000);
        try (var client = Client.connect(
                "127.0.0.1:" + second.clientAddresses().getFirst().getPort())) {
            Await.await(
                    "both names",
                    Duration.ofSeconds(60),
                    () -> client.cluster().list().members().stream()
                            .map(member -> member.name())
                            .sorted()
                            .toList()
                            .equals(List.of("a", "b")));
        }
    }

    @Test
    void membersBootstrapFromDnsAndRestartWithoutIt() throws Exception {
        try (var dns = new DnsServer()) {
            var configs = new ArrayList<Config>();
            try (var firstSocket = reservePort();
                    var secondSocket = reservePort()) {
                configs.add(config("a", firstSocket.getLocalPort(), "--discovery-srv=example.test"));
                configs.add(config("b", secondSocket.getLocalPort(), "--discovery-srv=example.test"));
                assertThatThrownBy(() -> start(configs.getFirst()).close()).hasMessageContaining("no usable record");
                assertThat(dir).isEmptyDirectory();
                dns.add("_etcd-server._tcp.example.test", "127.0.0.1", firstSocket.getLocalPort());
                dns.add("_etcd-server._tcp.example.test", "127.0.0.1", secondSocket.getLocalPort());
            }
            for (int run = 0; run < 2; run++) {
                try (var a = start(configs.getFirst());
                        var b = start(configs.getLast())) {
                    assertOneCluster(a, b);
                }
                dns.fail("_etcd-server._tcp.example.test");
            }
        }
    }

    @Test
    void v3DiscoveryWaitsForAllMembersAndRejectsExtraMember() throws Exception {
        try (var service = new RunningMember(dir.resolve("service"));
                var admin = Client.connect(endpoint(service))) {
            admin.kv().put(SIZE_KEY, "2");
            var firstConfig = config("a", freePort(), v3DiscoveryFlags(service));
            var interruptedStart = new FutureTask<>(() -> start(firstConfig));
            var thread = Thread.ofPlatform().start(interruptedStart);
            Await.await(
                    "a registration",
                    Duration.ofSeconds(60),
                    () -> admin.kv().get(MEMBERS).count() == 1);
            thread.interrupt();
            assertThatThrownBy(interruptedStart::get).hasCauseInstanceOf(InterruptedIOException.class);
            assertThat(dir.resolve("a")).doesNotExist();

            var secondStart = new FutureTask<>(() -> start(firstConfig));
            Thread.ofPlatform().start(secondStart);
            try (var b = start(config("b", freePort(), v3DiscoveryFlags(service)));
                    var a = secondStart.get()) {
                assertOneCluster(a, b);
            }
            assertThatThrownBy(() -> start(config("c", freePort(), v3DiscoveryFlags(service, "--peer-auto-tls")))
                            .close())
                    .isInstanceOf(ClusterFullException.class);
            assertThat(dir.resolve("c")).doesNotExist();
            assertThat(admin.kv().get(MEMBERS).count()).isEqualTo(2);
        }
    }

    @Test
    void aMemberThatCannotStartDoesNotRegister() throws Exception {
        try (var service = new RunningMember(dir.resolve("service"));
                var admin = Client.connect(endpoint(service));
                var occupiedSocket = reservePort()) {
            assertFails(
                    config("a", 0, v3DiscoveryFlags(service)),
                    "failed to join discovery cluster (discovery: size key not found)");
            admin.kv().put(SIZE_KEY, "1");
            assertFails(
                    config("a", occupiedSocket.getLocalPort(), v3DiscoveryFlags(service)),
                    "bind: address already in use");
            assertFails(config("a", 0, v3DiscoveryFlags(service, "--cert-file=no.crt", "--key-file=no.key")), "no.crt");
            assertFails(config("a", 0, v3DiscoveryFlags(service, "--discovery-cacert=no.crt")), "no.crt");
            assertFails(config("a", 0, v3DiscoveryFlags(service, "--discovery-cert=no.crt")), "must be set together");
            assertFails(
                    config("a", 0, v3DiscoveryFlags(service, "--initial-cluster-state=existing")), "should not be set");
            assertThat(admin.kv().get(MEMBERS).count()).isZero();
        }
    }

    @Test
    void discoveryServiceMayRequireTlsAndPassword() throws Exception {
        var ca = new TestCa(dir, "ca");
        var identity = ca.sign("any", TestCa.CertificateSpec.of("any", "IP:127.0.0.1"));
        var tls = Tls.trusting(ca.file()).withCertificate(identity.certificate(), identity.key());
        try (var service = new RunningMember(
                        dir.resolve("service"),
                        "--listen-client-urls=https://127.0.0.1:0",
                        "--cert-file=" + identity.certificate(),
                        "--key-file=" + identity.key(),
                        "--trusted-ca-file=" + ca.file(),
                        "--client-cert-auth",
                        "--bcrypt-cost=4");
                var admin =
                        Client.builder().endpoints(endpoint(service)).tls(tls).connect()) {
            admin.kv().put(SIZE_KEY, "1");
            admin.auth().addUser("root", "secret");
            admin.auth().grantRole("root", "root");
            admin.auth().enable();
            Function<String, Config> withPassword = password -> config(
                    "a",
                    0,
                    v3DiscoveryFlags(
                            service,
                            "--discovery-cacert=" + ca.file(),
                            "--discovery-cert=" + identity.certificate(),
                            "--discovery-key=" + identity.key(),
                            "--discovery-user=root",
                            "--discovery-password=" + password));

            assertFails(withPassword.apply("wrong"), "authentication failed");
            var config = withPassword.apply("secret");
            try (var sockets = new ClientSockets(config)) {
                assertThat(Standalone.discover(config, sockets).bootstrap())
                        .isEqualTo(new Config.Bootstrap("a=http://127.0.0.1:0", "t"));
            }
        }
    }

    private static void assertFails(Config config, String message) {
        assertThatThrownBy(() -> start(config).close())
                .isInstanceOf(IOException.class)
                .hasMessageContaining(message);
        assertThat(Path.of(config.dataDir())).doesNotExist();
    }
}
