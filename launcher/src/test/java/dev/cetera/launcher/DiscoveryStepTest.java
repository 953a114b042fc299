package dev.cetera.launcher;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.client.Client;
import dev.cetera.client.KeyRange;
import dev.cetera.client.Tls;
import dev.cetera.config.Config;
import dev.cetera.discovery.ClusterFullException;
import dev.cetera.embed.Cetera;
import dev.cetera.embed.RunningMember;
import dev.cetera.embed.Standalone;
import dev.cetera.testkit.Await;
import dev.cetera.testkit.DnsServer;
import dev.cetera.tls.TestAuthority;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Embedded members that bootstrap by DNS and by v3 discovery, with a Cetera member as the service.
@Timeout(120)
class DiscoveryStepTest {
    private static final String SIZE = "/_etcd/registry/t/_config/size";
    private static final KeyRange MEMBERS = KeyRange.prefix("/_etcd/registry/t/members/");

    @TempDir
    Path dir;

    private Config config(String name, int peerPort, String... flags) {
        var all = new ArrayList<>(List.of(
                "--name=" + name,
                "--data-dir=" + dir.resolve(name),
                "--heartbeat-interval=20",
                "--election-timeout=200",
                "--listen-client-urls=http://127.0.0.1:0",
                "--advertise-client-urls=http://127.0.0.1:0",
                "--listen-peer-urls=http://127.0.0.1:" + peerPort,
                "--initial-advertise-peer-urls=http://127.0.0.1:" + peerPort));
        all.addAll(List.of(flags));
        return Config.ofFlags(all.toArray(String[]::new));
    }

    private static ServerSocket hold() throws IOException {
        return new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
    }

    private static int freePort() throws IOException {
        try (var socket = hold()) {
            return socket.getLocalPort();
        }
    }

    private static String endpoint(RunningMember member) {
        return "127.0.0.1:" + member.address().getPort();
    }

    private static String[] v3(RunningMember service, String... more) {
        var flags = new ArrayList<>(List.of("--discovery-token=t", "--discovery-endpoints=" + endpoint(service)));
        flags.addAll(List.of(more));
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
            try (var one = hold();
                    var two = hold()) {
                configs.add(config("a", one.getLocalPort(), "--discovery-srv=example.test"));
                configs.add(config("b", two.getLocalPort(), "--discovery-srv=example.test"));
                assertThatThrownBy(() -> start(configs.getFirst()).close()).hasMessageContaining("no usable record");
                assertThat(dir).isEmptyDirectory();
                dns.add("_etcd-server._tcp.example.test", "127.0.0.1", one.getLocalPort());
                dns.add("_etcd-server._tcp.example.test", "127.0.0.1", two.getLocalPort());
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
    void membersWaitForEachOtherAndALateOneFindsTheClusterFull() throws Exception {
        try (var service = new RunningMember(dir.resolve("service"));
                var operator = Client.connect(endpoint(service))) {
            operator.kv().put(SIZE, "2");
            var first = config("a", freePort(), v3(service));
            var stopped = new FutureTask<>(() -> start(first));
            var thread = Thread.ofPlatform().start(stopped);
            Await.await(
                    "a registration",
                    Duration.ofSeconds(60),
                    () -> operator.kv().get(MEMBERS).count() == 1);
            thread.interrupt();
            assertThatThrownBy(stopped::get).hasCauseInstanceOf(InterruptedIOException.class);
            assertThat(dir.resolve("a")).doesNotExist();

            var again = new FutureTask<>(() -> start(first));
            Thread.ofPlatform().start(again);
            try (var b = start(config("b", freePort(), v3(service)));
                    var a = again.get()) {
                assertOneCluster(a, b);
            }
            assertThatThrownBy(() -> start(config("c", freePort(), v3(service, "--peer-auto-tls")))
                            .close())
                    .isInstanceOf(ClusterFullException.class);
            assertThat(dir.resolve("c")).doesNotExist();
            assertThat(operator.kv().get(MEMBERS).count()).isEqualTo(2);
        }
    }

    @Test
    void aMemberThatCannotStartDoesNotRegister() throws Exception {
        try (var service = new RunningMember(dir.resolve("service"));
                var operator = Client.connect(endpoint(service));
                var taken = hold()) {
            assertFails(
                    config("a", 0, v3(service)), "failed to join discovery cluster (discovery: size key not found)");
            operator.kv().put(SIZE, "1");
            assertFails(config("a", taken.getLocalPort(), v3(service)), "bind: address already in use");
            assertFails(config("a", 0, v3(service, "--cert-file=no.crt", "--key-file=no.key")), "no.crt");
            assertFails(config("a", 0, v3(service, "--discovery-cacert=no.crt")), "no.crt");
            assertFails(config("a", 0, v3(service, "--discovery-cert=no.crt")), "must be set together");
            assertFails(config("a", 0, v3(service, "--initial-cluster-state=existing")), "should not be set");
            assertThat(operator.kv().get(MEMBERS).count()).isZero();
        }
    }

    @Test
    void theServiceMayRequireTlsAndAPassword() throws Exception {
        var authority = new TestAuthority(dir, "ca");
        var signed = authority.sign("any", TestAuthority.Wish.of("any", "IP:127.0.0.1"));
        var tls = Tls.trusting(authority.file()).withCertificate(signed.certificate(), signed.key());
        try (var service = new RunningMember(
                        dir.resolve("service"),
                        "--listen-client-urls=https://127.0.0.1:0",
                        "--cert-file=" + signed.certificate(),
                        "--key-file=" + signed.key(),
                        "--trusted-ca-file=" + authority.file(),
                        "--client-cert-auth",
                        "--bcrypt-cost=4");
                var operator =
                        Client.builder().endpoints(endpoint(service)).tls(tls).connect()) {
            operator.kv().put(SIZE, "1");
            operator.auth().addUser("root", "secret");
            operator.auth().grantRole("root", "root");
            operator.auth().enable();
            var config = config(
                    "a",
                    0,
                    v3(
                            service,
                            "--discovery-cacert=" + authority.file(),
                            "--discovery-cert=" + signed.certificate(),
                            "--discovery-key=" + signed.key(),
                            "--discovery-user=root",
                            "--discovery-password=secret"));

            assertFails(config.toBuilder().set("discovery-password", "wrong").build(), "authentication failed");
            assertThat(Standalone.discover(config).bootstrap())
                    .isEqualTo(new Config.Bootstrap("a=http://127.0.0.1:0", "t"));
        }
    }

    private static void assertFails(Config config, String message) {
        assertThatThrownBy(() -> start(config).close())
                .isInstanceOf(IOException.class)
                .hasMessageContaining(message);
        assertThat(Path.of(config.dataDir())).doesNotExist();
    }
}
