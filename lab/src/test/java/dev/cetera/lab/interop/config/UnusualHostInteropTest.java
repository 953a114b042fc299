package dev.cetera.lab.interop.config;

import static dev.cetera.lab.cluster.Cluster.WAIT_TIMEOUT;
import static dev.cetera.testkit.Await.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.cluster.ReferencePrograms;
import dev.cetera.lab.interop.Namespaces;
import dev.cetera.testkit.TestScope;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;

/// Hosts of which the JDK assumes more than Go does, with etcd 3.7 as the control. Every program runs on host 1 of
/// [Namespaces], with a hosts file of its own. Needs root.
@Tag("interop")
@Tag("release")
@ParameterizedClass
@ValueSource(strings = {"etcd-3.7", "cetera"})
class UnusualHostInteropTest {
    private static final String ANY_CLIENT =
            " --listen-client-urls=http://[::]:2379 --advertise-client-urls=http://[::]:2379";

    @RegisterExtension
    final TestScope scope = new TestScope();

    private final String name;
    private Namespaces network;

    UnusualHostInteropTest(String name) {
        this.name = name;
    }

    @BeforeEach
    void createHost() throws Exception {
        network = scope.closing(new Namespaces(1));
        writeHosts("");
    }

    @Test
    void theIpv6WildcardServesByIpv4OnAHostWithoutIpv6() throws Exception {
        shell("echo 1 >/proc/sys/net/ipv6/conf/all/disable_ipv6");
        var other = start("--data-dir=other --listen-peer-urls=http://[::1]:2380");
        assertThat(other.onExit()).succeedsWithin(WAIT_TIMEOUT);
        assertThat(log()).contains("listen tcp [::1]:2380");

        var _ = start("--listen-peer-urls=http://[::]:2380 --listen-metrics-urls=http://[::]:2381"
                + " --listen-client-http-urls=http://[::]:2382" + ANY_CLIENT + (isCetera() ? " --autopilot" : ""));
        awaitPorts(2379, 2380, 2381, 2382);
        var _ = start("grpc-proxy start --listen-addr=[::]:2383 --metrics-addr=http://[::]:2384");
        var _ = start("gateway start --listen-addr=[::]:2385");
        awaitPorts(2383, 2384, 2385);
        for (var endpoint : List.of("127.0.0.1:2383", "127.0.0.1:2385", "[::]:2379")) {
            assertThat(ctl("--endpoints=" + endpoint + " put key value")).contains("OK");
        }
    }

    /// The commands' timeout is below that of one connection attempt, which is 30 s.
    @Test
    void aSilentAddressFamilyIsSkipped() throws Exception {
        // Packets to a neighbor with a fixed, unused hardware address vanish.
        shell("ip address add 2001:db8::1/64 dev eth0 nodad; for address in 192.0.2.8 192.0.2.9 2001:db8::9; do"
                + " ip neighbor add $address lladdr 02:00:00:00:00:09 dev eth0; done");
        writeHosts("""
                192.0.2.8 silent4.test
                192.0.2.9 silent4.test
                2001:db8::1 silent4.test
                192.0.2.1 silent6.test
                2001:db8::9 silent6.test
                """);
        var _ = start(ANY_CLIENT.strip());
        // A proxy whose first IPv6 connection is refused waits for its silent IPv4 attempt to time out.
        awaitPorts(2379);
        var _ = start("grpc-proxy start --endpoints=silent4.test:2379 --listen-addr=127.0.0.1:2383");
        awaitPorts(2383);

        for (var endpoint : List.of("silent4.test:2379", "silent6.test:2379", "127.0.0.1:2383")) {
            assertThat(ctl("--endpoints=" + endpoint + " put key value")).contains("OK");
        }
    }

    @Test
    void namesOfTheHostsFileAndOfServicesAreResolved() throws Exception {
        writeHosts("::1 six.test\n127.0.0.1 four.test\n");
        var _ = start("--listen-client-urls=http://[::]:80 --advertise-client-urls=http://[::]:80 --name=m"
                + " --initial-advertise-peer-urls=http://six.test.:2380 --initial-cluster=m=http://[::1]:2380");
        awaitPorts(80);
        var _ = start("gateway start --endpoints=four.test.:80 --listen-addr=127.0.0.1:https");
        awaitPorts(443);

        for (var endpoint : List.of("four.test.:80", "six.test:http", "127.0.0.1:443")) {
            assertThat(ctl("--endpoints=" + endpoint + " put key value")).contains("OK");
        }
    }

    /// The root of the chroot is a plain directory, so no mount that the member sees contains its data.
    @Test
    void autoTlsWorksInAChroot() throws Exception {
        var jail = Files.createDirectory(scope.directory().resolve("jail"));
        var program = server();
        var script = """
                jail=$1; shift
                for path in /usr /etc /dev /proc /bin /lib /lib64 "$INSTALLATION" "$JAVA_HOME"; do
                  [ ! -e "$path" ] || { mkdir -p "$jail$path"; mount --rbind "$path" "$jail$path"; }
                done
                mkdir -p "$jail/tmp"
                exec chroot "$jail" "$@"
                """;
        var executable = Path.of(program.command().getFirst()).toRealPath();
        var chroot = new Program(
                        name,
                        List.of("sh", "-ec", script, "sh", jail.toString(), executable.toString()),
                        program.environment())
                .withEnvironment(Map.of(
                        "INSTALLATION", executable.resolve("../..").normalize().toString(),
                        "JAVA_HOME", System.getProperty("java.home")));
        var _ = start(
                chroot,
                "--data-dir=/data --auto-tls --peer-auto-tls --listen-peer-urls=https://127.0.0.1:2380"
                        + " --listen-client-urls=https://127.0.0.1:2379 --advertise-client-urls=https://127.0.0.1:2379");
        awaitPorts(2379);

        assertThat(
                        ctl(
                                "--endpoints=https://127.0.0.1:2379 --insecure-transport=false --insecure-skip-tls-verify put key value"))
                .contains("OK");
        for (var side : List.of("client", "peer")) {
            assertThat(Files.getPosixFilePermissions(jail.resolve("data/fixtures/" + side + "/key.pem")))
                    .isEqualTo(PosixFilePermissions.fromString("rw-------"));
        }
    }

    private boolean isCetera() {
        return name.equals("cetera");
    }

    private Program server() {
        return isCetera() ? Program.underTestWithoutTraining() : Program.named(name);
    }

    private Process start(String arguments) throws IOException {
        return start(server(), arguments);
    }

    private Process start(Program program, String arguments) throws IOException {
        var process = onHost(program.withFlags(arguments.split(" ", -1)))
                .redirectOutput(
                        Redirect.appendTo(scope.directory().resolve("log").toFile()))
                .start();
        var _ = scope.<AutoCloseable>closing(() -> process.destroyForcibly().waitFor());
        return process;
    }

    private String log() throws IOException {
        return Files.readString(scope.directory().resolve("log"));
    }

    private void awaitPorts(int... ports) {
        for (int port : ports) {
            await(
                    "port " + port + " is open",
                    WAIT_TIMEOUT,
                    () -> shell(": </dev/tcp/127.0.0.1/" + port).isEmpty());
        }
    }

    private String ctl(String arguments) throws IOException, InterruptedException {
        var tool = isCetera()
                ? Program.repository().resolve("bin/ceteractl")
                : ReferencePrograms.path("etcdctl-3.7", "etcdctl");
        var command = List.of(tool.toString(), "--dial-timeout=12s", "--command-timeout=12s");
        return Namespaces.run(onHost(
                new Program(name, command, Map.of("CETERA_BUILD", "never")).withFlags(arguments.split(" ", -1))));
    }

    private String shell(String script) throws IOException, InterruptedException {
        return Namespaces.run(network.commandOn(1, List.of("bash", "-ec", script)));
    }

    private void writeHosts(String entries) throws IOException {
        Files.writeString(scope.directory().resolve("hosts"), "127.0.0.1 localhost\n" + entries);
    }

    private ProcessBuilder onHost(Program program) {
        var command = new ArrayList<>(
                List.of("unshare", "--mount", "sh", "-ec", "mount --bind hosts /etc/hosts; exec \"$@\"", "sh"));
        command.addAll(program.command());
        var builder = network.commandOn(1, command).directory(scope.directory().toFile());
        builder.environment().putAll(program.environment());
        return builder;
    }
}
