package dev.cetera.lab.interop.mixed;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.ClusterTls;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.interop.Ceteractl;
import dev.cetera.lab.tier.Variants;
import dev.cetera.testkit.TestScope;
import dev.cetera.tls.TestCa;
import dev.cetera.tls.TestCa.CertificateSpec;
import dev.cetera.version.Product;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;

/// The default release, which is the latest, raises no data and no cluster of etcd. No member has a flag for it.
@Tag("interop")
class DefaultReleaseInteropTest {
    private static final Program AS_CETERA = named("cetera");
    private static final Program AS_ETCD = named("etcd");

    @RegisterExtension
    final TestScope scope = new TestScope();

    private static Program named(String name) {
        return MixedCluster.CETERA.withDefaultRelease().withEnvironment(Map.of(Product.PROGRAM_VARIABLE, name));
    }

    private Cluster newCluster(String name, int size) throws IOException {
        var directory = Files.createDirectory(scope.directory().resolve(name));
        return scope.closing(Cluster.of(directory, size, "--strict-reconfig-check=false"));
    }

    /// Waits until all running members report these minor versions, and checks that they serve the key.
    private static void assertServes(Cluster cluster, String ceteraRelease, String clusterVersion) {
        for (var member : cluster.running()) {
            var server = MixedCluster.isCetera(member) ? ceteraRelease + "\\." : "";
            var expected = ".*\"etcdserver\":\"" + server + ".*\"etcdcluster\":\"" + clusterVersion + "\\.0\".*";
            cluster.eventually(
                    member.name() + " reports " + expected,
                    () -> member.get("/version").body().matches(expected));
            assertThat(Session.anonymous(cluster, member).keys()).containsExactly("key");
        }
    }

    private static void put(Cluster cluster) {
        Session.anonymous(cluster, cluster.running().getFirst()).put("key");
    }

    private static void replace(Member member, Program program) throws Exception {
        member.terminate();
        member.start(program);
    }

    /// Stops all running members, and then starts a program on the directory of each.
    private static void restartAll(Cluster cluster, List<Program> programs) throws Exception {
        for (var member : cluster.running()) {
            member.kill();
        }
        for (int i = 0; i < programs.size(); i++) {
            cluster.member(i).launch(programs.get(i));
        }
        cluster.running().forEach(member -> member.awaitHealthy(Cluster.WAIT_TIMEOUT));
    }

    @ParameterizedTest(name = "etcd {0}")
    @Variants(
            eachChange = "3.5, 3.5",
            daily = {"3.2, 3.3", "3.3, 3.3", "3.4, 3.4", "3.6, 3.6", "3.7, 3.7"})
    void aDirectoryAndASnapshotKeepTheirReleaseAndTheWayBack(String release, String expected) throws Exception {
        var snapshot = scope.directory().resolve("snapshot.db");
        for (var program : List.of(AS_CETERA, AS_ETCD)) {
            var name = program.environment().get(Product.PROGRAM_VARIABLE);
            var original = newCluster(name + "-original", 1).start(List.of(Program.etcd(release)));
            put(original);
            assertServes(original, "", release);
            // etcd 3.2 saves only what its backend has committed.
            replace(original.member(0), Program.etcd(release));
            Ceteractl.forMember(original.member(0)).runOk("snapshot save " + snapshot);
            original.member(0).terminate();
            var restored = newCluster(name + "-restored", 1);
            var member = restored.member(0);
            Ceteractl.OFFLINE.runOk(
                    "snapshot restore %s --data-dir=%s --name=%s --initial-cluster=%3$s=%s --initial-advertise-peer-urls=%4$s"
                            .formatted(snapshot, member.dataDir(), member.name(), member.peerUrl()));

            for (var cluster : List.of(original, restored)) {
                cluster.member(0).start(program);
                assertServes(cluster, expected, expected);
                replace(cluster.member(0), Program.etcd(expected));
                assertServes(cluster, "", expected);
                cluster.close();
            }
        }
    }

    /// Until the version is decided, the files show only whether etcd 3.5 or later wrote them.
    @ParameterizedTest(name = "etcd {0}")
    @Variants(
            eachChange = "3.5, 3.5",
            daily = {"3.2, 3.3", "3.3, 3.3", "3.4, 3.3", "3.6, 3.5", "3.7, 3.5"})
    void directoriesWithAnUndecidedVersionGetTheOldestReleaseThatCanHaveWrittenThem(String release, String expected)
            throws Exception {
        var cluster = newCluster("cluster", 3);
        var go = Program.etcd(release);
        cluster.member(2).releasePorts();
        restartAll(cluster, List.of(go, go));
        put(cluster);
        assertServes(cluster, "", "3.0");
        for (var member : cluster.running()) {
            member.terminate();
        }

        restartAll(cluster, List.of(AS_CETERA, AS_ETCD));
        assertServes(cluster, expected, "3.0");
        cluster.member(2).start(AS_CETERA);
        assertServes(cluster, expected, expected);

        replace(cluster.member(1), Program.etcd(expected));
        assertServes(cluster, expected, expected);
    }

    /// The etcd member starts last, and so replays what the others have proposed at the latest release.
    @ParameterizedTest(name = "etcd {0}")
    @Variants(
            eachChange = "3.3, 3.3",
            daily = {"3.2, 3.3", "3.4, 3.4", "3.5, 3.5", "3.6, 3.6", "3.7, 3.7"})
    void aBootstrapWithEtcdHasItsReleaseAndKeepsItWhenEtcdHasMoved(String release, String expected) throws Exception {
        var cluster = newCluster("cluster", 3);
        cluster.member(2).releasePorts();
        restartAll(cluster, List.of(AS_CETERA, AS_ETCD));
        put(cluster);

        cluster.member(2).start(Program.etcd(release));
        assertServes(cluster, expected, release);

        replace(cluster.member(2), AS_CETERA);
        assertServes(cluster, expected, expected);
        restartAll(cluster, List.of(AS_ETCD, AS_CETERA, AS_CETERA));
        assertServes(cluster, expected, expected);
        replace(cluster.member(0), Program.etcd(expected));
        assertServes(cluster, expected, expected);
    }

    /// From 3.4, a CA file alone would make Cetera reject these certificates. It never leads here.
    @Test
    void aBootstrapWithEtcd33GetsItsVersionAlthoughPeerCertificatesAreOnlyForServers() throws Exception {
        var ca = new TestCa(scope.directory(), "ca");
        var spec = CertificateSpec.of("member", "IP:127.0.0.1");
        var both = ca.sign("both", spec);
        var peer = ca.sign("peer", spec.serverAuthOnly());
        var cluster = scope.closing(Cluster.withTls(
                new ClusterTls(ca.file(), both.certificate(), both.key()),
                scope.directory(),
                3,
                "--peer-cert-file=" + peer.certificate(),
                "--peer-key-file=" + peer.key(),
                "--peer-client-cert-auth=false"));
        var follower = AS_CETERA.withFlags("--election-timeout=50000", "--initial-election-tick-advance=false");

        cluster.start(List.of(follower, Program.etcd("3.3"), Program.etcd("3.3")));

        put(cluster);
        assertServes(cluster, "3.3", "3.3");
    }

    @ParameterizedTest(name = "etcd {0}")
    @Variants(
            eachChange = "3.6, 3.6",
            daily = {"3.2, 3.3", "3.3, 3.3", "3.4, 3.4", "3.5, 3.5", "3.7, 3.7"})
    void membersThatJoinEtcdHaveItsReleaseAndKeepItWhenEtcdHasMoved(String release, String expected) throws Exception {
        var cluster = newCluster("cluster", 1).start(List.of(Program.etcd(release)));
        var first = cluster.member(0);
        put(cluster);

        cluster.add("second", first).start(AS_CETERA);
        var third = cluster.add("third", first);
        cluster.awaitListed(third);
        third.start(AS_ETCD);
        assertServes(cluster, expected, release);

        replace(first, AS_CETERA);
        assertServes(cluster, expected, expected);
        restartAll(cluster, List.of(AS_ETCD, AS_ETCD, AS_CETERA));
        assertServes(cluster, expected, expected);
    }
}
