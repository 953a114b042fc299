package dev.cetera.lab.interop.upkeep;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Processes;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.cluster.ReferencePrograms;
import dev.cetera.lab.interop.Namespaces;
import dev.cetera.testkit.Await;
import dev.cetera.testkit.TestScope;
import dev.cetera.tls.TestCa;
import dev.cetera.tls.TestCa.CertificateSpec;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// A cluster whose peer URLs and certificates have only names, with a DNS server that never responds to a reverse query
/// or for one of the names. DNS then falls silent and returns, and a member moves to another address. Member `mN`
/// starts on host N of [Namespaces], and the clients and the name server run on a host of their own.
@Tag("interop")
@Tag("release")
class DnsInteropTest {
    private static final int SPARE_HOST = 4;
    private static final int CLIENT_HOST = 5;

    /// A checkout's JDK caches a name for 30 s, and a Go member waits 10 s for the reverse query of each connection.
    private static final Duration TIMEOUT = Cluster.WAIT_TIMEOUT.multipliedBy(2);

    @RegisterExtension
    final TestScope scope = new TestScope();

    private Namespaces network;
    private Processes processes;
    private TestCa ca;
    private TestCa.SignedCertificate identity;

    @BeforeEach
    void createHosts() throws Exception {
        network = scope.closing(new Namespaces(CLIENT_HOST));
        processes = scope.closing(new Processes(scope.directory()));
        ca = new TestCa(scope.directory(), "ca");
        identity = ca.sign(
                "peer",
                CertificateSpec.of(
                        "peer", "DNS:m1.test", "DNS:m2.test", "DNS:m3.test", "DNS:silent.test", "DNS:*.peers.test"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"cetera", "etcd-3.7"})
    void clusterServesThroughSilentDnsAndAChangeOfAddress(String thirdMember) throws Exception {
        publish(2);
        startNameServer();
        start(1, 1, Program.underTest());
        start(2, 2, Program.underTest());
        start(3, 3, Program.underTest(thirdMember));
        awaitWrites("formed", 1, 2, 3);
        var ceteractl = List.of(
                Program.repository().resolve("bin/ceteractl").toString(),
                "--endpoints=m2.test:2379",
                "--dial-timeout=60s",
                "watch",
                "--rev=1",
                "key");
        processes.start(
                "watch",
                onHost(
                        CLIENT_HOST,
                        new Program("watch", ceteractl, Program.underTest().environment())));
        awaitEvent("formed");

        TestCa.replace(path("zone"), "");
        stop(2);
        start(2, 2, Program.underTest());
        await("a lookup of m2 fails", () -> Files.readString(path("m2.log")).contains("no such host"));
        awaitWrites("silent", 1, 3);

        publish(2);
        awaitWrites("returned", 1, 2, 3);
        awaitEvent("returned");

        stop(2);
        publish(SPARE_HOST);
        start(2, SPARE_HOST, Program.underTest());
        awaitWrites("moved", 1, SPARE_HOST, 3);
        awaitEvent("moved");

        // The moved member and the third one must reach each other.
        stop(1);
        awaitWrites("without m1", SPARE_HOST, 3);
        assertThat(path("watch.log")).content().contains("silent");
    }

    private Path path(String name) {
        return scope.directory().resolve(name);
    }

    private void publish(int hostOfM2) throws IOException {
        TestCa.replace(
                path("zone"),
                "m1.test=%s\nm2.test=%s\nm3.test=%s\n"
                        .formatted(Namespaces.address(1), Namespaces.address(hostOfM2), Namespaces.address(3)));
    }

    private void startNameServer() throws IOException {
        Files.writeString(path("resolv.conf"), "nameserver " + Namespaces.address(CLIENT_HOST) + "\n");
        Files.writeString(path("hosts"), "127.0.0.1 localhost\n");
        var command = List.of(
                Path.of(System.getProperty("java.home"), "bin/java").toString(),
                "-cp",
                Program.repository().resolve("lab/target/test-classes").toString(),
                ZoneFileServer.class.getName(),
                Namespaces.address(CLIENT_HOST),
                path("zone").toString());
        processes.start("dns", onHost(CLIENT_HOST, new Program("dns", command, Map.of())));
        await("the name server listens", () -> Files.readString(path("dns.log")).contains("ready"));
    }

    /// Returns a program that runs on a host, and resolves names only through the test's server.
    private Program onHost(int host, Program program) {
        var script =
                "for file in resolv.conf hosts; do mount --bind \"$0/$file\" /etc/$file || exit; done; exec \"$@\"";
        var command = new ArrayList<>(List.of(
                "unshare", "--mount", "sh", "-c", script, scope.directory().toString()));
        command.addAll(program.command());
        return new Program(program.name(), network.commandOn(host, command).command(), program.environment());
    }

    private void start(int member, int host, Program program) throws IOException {
        var name = "m" + member;
        var withFlags = program.withEnvironment(Map.of("ETCD_INITIAL_CLUSTER_RELEASE", "3.7"))
                .withFlags(
                        "--name=" + name,
                        "--data-dir=" + path(name),
                        "--listen-client-urls=http://0.0.0.0:2379",
                        "--advertise-client-urls=http://" + name + ".test:2379",
                        "--listen-peer-urls=https://0.0.0.0:2380",
                        "--initial-advertise-peer-urls=https://" + name + ".test:2380",
                        "--initial-cluster=m1=https://m1.test:2380,m2=https://m2.test:2380,m3=https://m3.test:2380",
                        "--peer-cert-file=" + identity.certificate(),
                        "--peer-key-file=" + identity.key(),
                        "--peer-trusted-ca-file=" + ca.file(),
                        "--peer-client-cert-auth");
        Files.deleteIfExists(path(name + ".log"));
        processes.start(name, onHost(host, withFlags));
    }

    private void stop(int member) throws InterruptedException {
        Objects.requireNonNull(processes.byName().get("m" + member))
                .destroyForcibly()
                .waitFor();
    }

    private void awaitWrites(String value, int... hosts) {
        var etcdctl = ReferencePrograms.path("etcdctl-3.7", "etcdctl").toString();
        for (int host : hosts) {
            var put = List.of(etcdctl, "--endpoints=" + Namespaces.address(host) + ":2379", "put", "key", value);
            await(
                    value + ": host " + host + " takes a write",
                    () -> Namespaces.run(network.commandOn(CLIENT_HOST, put)).contains("OK"));
        }
    }

    private void awaitEvent(String value) {
        await(
                "the watch at m2 has " + value,
                () -> Files.readString(path("watch.log")).contains(value));
    }

    private static void await(String description, Callable<Boolean> condition) {
        Await.await(description, TIMEOUT, condition);
    }
}
