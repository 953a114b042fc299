package dev.cetera.lab.interop.mixed;

import static dev.cetera.lab.interop.mixed.MixedCluster.CETERA;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.testkit.TestScope;
import java.nio.file.Files;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// Rolling upgrades of clusters with Go members.
///
/// A Cetera member holds the cluster version back until `ceteractl cluster upgrade`, unless it has
/// `--auto-upgrade-release`.
@Tag("interop")
@Tag("release")
class GoUpgradeInteropTest {
    @RegisterExtension
    final TestScope scope = new TestScope();

    static List<String> releases() {
        return Releases.isFullMatrix() ? Releases.selectedOf("3.4", "3.5", "3.6") : Releases.selectedOf("3.5");
    }

    @ParameterizedTest(name = "from {0}", allowZeroInvocations = true)
    @MethodSource("releases")
    void clusterUpgradeCommandFinishesAGoRollingUpgrade(String release) throws Exception {
        String target = Releases.next(release);
        Program older = Program.etcd(release);
        Program newer = Program.etcd(target);
        Cluster cluster = Cluster.of(scope.directory(), 3);
        var mixed = MixedCluster.start(
                scope,
                cluster,
                release,
                List.of(CETERA.withFlags("--initial-cluster-release=" + release), older, older));
        Member last = cluster.member(2);
        // The endpoint is an etcd member, so the command must find the Cetera member itself.
        var upgrade = Tools.ceteractlCommand(cluster.member(1), null, "cluster", "upgrade", target);

        mixed.replace(cluster.member(1), newer);
        mixed.makeLeader(cluster.member(0));
        var output = scope.directory().resolve("upgrade.txt");
        var upgradeProcess = new ProcessBuilder(upgrade)
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        try {
            cluster.eventually(
                    "the command names the member that it waits for",
                    () -> Files.readString(output)
                            .contains("member " + last.name() + " must be restarted with etcd " + target));
        } finally {
            upgradeProcess.destroyForcibly().waitFor();
        }
        mixed.replace(last, newer);
        mixed.addUserAndLease(cluster.member(0));
        mixed.makeLeader(cluster.member(1));
        mixed.awaitLeaseExpiry();

        assertThat(Tools.run(upgrade)).endsWith("The cluster presents release " + target + ".\n");
        mixed.awaitRelease(target);
        mixed.replace(cluster.member(0), newer);
        mixed.replace(cluster.member(0), CETERA);
        mixed.makeLeader(cluster.member(0));
        mixed.verify();
    }

    @Test
    void rollingRestartWithAutoUpgradeReleaseUpgrades36To37() throws Exception {
        Program older = Program.etcd("3.6");
        Program upgrading = CETERA.withEnvironment(Map.of("ETCD_AUTO_UPGRADE_RELEASE", "3.7"));
        Cluster cluster = Cluster.of(scope.directory(), 3);
        var mixed = MixedCluster.start(scope, cluster, "3.6", List.of(older, older, older));
        mixed.expectCeteraRelease("3.7");
        mixed.replace(cluster.member(0), upgrading);
        mixed.replace(cluster.member(1), upgrading);
        Member last = cluster.member(2);
        cluster.eventually(
                "the log names the member that holds the version back",
                () -> cluster.member(1).logFrom(0).contains("stays at 3.6: member " + last.name() + " runs etcd 3.6."));
        mixed.assertRelease();

        last.terminate();
        last.start(upgrading);
        mixed.awaitRelease("3.7");
        mixed.verify();
    }
}
