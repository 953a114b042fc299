package dev.cetera.lab.interop.mixed;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Directories;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.interop.Ceteractl;
import dev.cetera.lab.tier.Variants;
import dev.cetera.testkit.TestScope;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;

/// A member whose `--initial-cluster` names only itself, as on the first node of kubeadm, after etcd members have
/// joined it.
@Tag("interop")
class EmptiedFirstMemberInteropTest {
    @RegisterExtension
    final TestScope scope = new TestScope();

    @ParameterizedTest(name = "{0}")
    @Variants(
            eachChange = "3.7",
            daily = {"3.3", "3.5"})
    void stopsItsSecondClusterAndRejoinsWhenItIsCalledInTime(String release) throws Exception {
        var etcd = Program.etcd(release).withFlags("--strict-reconfig-check=false");
        var cetera = Program.underTest().withFlags("--initial-cluster-release=" + release);
        var cluster = scope.closing(Cluster.of(scope.directory(), 1)).start(List.of(etcd));
        var first = cluster.member(0);
        var others = List.of(
                cluster.add("m2", first).start(etcd), cluster.add("m3", first).start(etcd));
        Ceteractl.forMember(first).runOk("put old value");
        cluster.awaitConvergence();
        cluster.moveLeader(first); // the next leader does not remember its log
        first.kill();
        Directories.delete(first.dataDir());

        for (var other : others) {
            other.suspend();
        }
        first.start(cetera);
        Ceteractl.forMember(first).runOk("put new value");
        for (var other : others) {
            other.resume();
        }
        assertThat(first.awaitExit()).isOne();
        assertThat(first.logTail())
                .contains("has bootstrapped a second cluster", others.getFirst().peerUrl());
        long offset = first.logLength();
        first.launch(cetera);
        assertThat(first.awaitExit()).isOne();
        assertThat(first.logFrom(offset))
                .contains("has bootstrapped a second cluster")
                .doesNotContain("became leader");
        assertThat(Ceteractl.doctorOnDataDirs("", first).messages("split-cluster"))
                .hasSize(1);

        // A member waits for calls only if other hosts could reach it. Either way, it ends up in no second cluster.
        cluster.eventually("it has rejoined", () -> {
            if (!first.isAlive()) {
                Directories.delete(first.dataDir());
                first.launch(cetera);
            }
            return first.logFrom(0).contains("instead of a bootstrap") && first.isHealthy();
        });
        assertThat(Ceteractl.forMember(first).runOk("get --prefix --keys-only o"))
                .contains("old");
        assertThat(cluster.awaitConvergence().keyCount()).isOne();
    }

    @ParameterizedTest(name = "{0}")
    @Variants(
            eachChange = "3.7",
            daily = {"3.3", "3.4", "3.5", "3.6"})
    void withItsDataItFollowsTheMembersThatHaveReplacedAllItsPeers(String release) throws Exception {
        var lax = "--strict-reconfig-check=false";
        var etcd = Program.etcd(release).withFlags(lax);
        var cetera = Program.underTest().withFlags("--initial-cluster-release=" + release, lax);
        var cluster = scope.closing(Cluster.of(scope.directory(), 1)).start(List.of(cetera));
        var first = cluster.member(0);
        var replaced = List.of(
                cluster.add("m2", first).start(etcd), cluster.add("m3", first).start(etcd));
        cluster.awaitConvergence();
        first.terminate();
        var successor = cluster.add("m4", replaced.getFirst()).start(etcd);
        cluster.add("m5", successor).start(etcd);
        cluster.moveLeader(successor);
        for (var member : replaced) {
            cluster.remove(member, successor);
        }
        Ceteractl.forMember(successor).runOk("put key value");

        first.start(cetera);
        assertThat(Ceteractl.forMember(first).runOk("get --print-value-only key"))
                .isEqualTo("value\n");
        assertThat(first.logFrom(0)).doesNotContain("second cluster");
    }
}
