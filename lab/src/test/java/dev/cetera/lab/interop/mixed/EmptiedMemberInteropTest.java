package dev.cetera.lab.interop.mixed;

import static dev.cetera.lab.interop.mixed.MixedCluster.CETERA;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Directories;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.interop.Ceteractl;
import dev.cetera.lab.tier.Variants;
import dev.cetera.testkit.TestScope;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;

/// A Cetera member that returns under its old ID with an empty directory, beside etcd.
@Tag("interop")
class EmptiedMemberInteropTest {
    private static final String EXISTING = "--initial-cluster-state=existing";

    @RegisterExtension
    final TestScope scope = new TestScope();

    /// Leaves member 0 down with a write that member 2 lacks, and member 1 emptied beside member 2.
    private Cluster emptiedBesideLaggingMember(Program peer, String state) throws Exception {
        var cluster = scope.closing(Cluster.of(scope.directory(), 3)).start(List.of(peer, peer, peer));
        var emptied = cluster.member(1);
        var lagging = cluster.member(2);
        Ceteractl.forMember(lagging).runOk("put first value");
        lagging.terminate();
        put(cluster, cluster.member(0), "payment");
        cluster.member(0).kill();
        emptied.kill();
        Directories.delete(emptied.dataDir());
        if (state.equals("new")) {
            launchAndAwait(cluster, emptied, CETERA, "starting server");
            lagging.launch(peer);
        } else {
            lagging.launch(peer);
            // It exits until its peer has replayed its log.
            cluster.eventually("the member joins", () -> {
                if (!emptied.isAlive()) {
                    emptied.launch(CETERA, EXISTING);
                }
                return emptied.logFrom(0).contains("has run before");
            });
        }
        cluster.eventually("the log names the remedy", () -> emptied.logFrom(0).contains("cluster recover"));
        return cluster;
    }

    private static void launchAndAwait(Cluster cluster, Member member, Program program, String text) throws Exception {
        long offset = member.logLength();
        member.launch(program);
        cluster.eventually(text, () -> member.logFrom(offset).contains(text));
    }

    private static void put(Cluster cluster, Member member, String key) {
        cluster.eventually(
                "a write",
                () -> Ceteractl.forMember(member).run("put " + key + " value").code() == 0);
    }

    private static void assertHas(Member member, String key) {
        member.awaitHealthy(Cluster.WAIT_TIMEOUT);
        assertThat(Ceteractl.forMember(member).runOk("get --print-value-only " + key))
                .isEqualTo("value\n");
    }

    @ParameterizedTest(name = "{0}, {1}")
    @Variants(
            eachChange = "3.7, new",
            daily = {"3.2, new", "3.3, existing", "3.4, new", "3.5, existing", "3.6, new", "3.7, existing"})
    void electsNoEtcdThatLacksAWriteAndCatchesUpBesideAQuorum(String release, String state) throws Exception {
        var etcd = Program.etcd(release);
        var cluster = emptiedBesideLaggingMember(etcd, state);
        var emptied = cluster.member(1);
        var health = emptied.get("/health");
        assertThat(health.statusCode()).isEqualTo(503);
        assertThat(health.body()).contains("\"health\":\"false\"", "has lost its data", "cluster recover");

        emptied.kill();
        assertThat(Ceteractl.doctorOnDataDirs("", emptied).messages("member-emptied"))
                .hasSize(1);
        emptied.launch(CETERA);

        cluster.member(0).launch(etcd);
        cluster.members().forEach(member -> assertHas(member, "payment"));

        cluster.membersExcept(emptied).getFirst().kill();
        put(cluster, emptied, "later");
    }

    @ParameterizedTest(name = "{0}")
    @Variants(
            eachChange = "3.7",
            daily = {"3.3", "3.5"})
    void oneOfTwoMembersCatchesUp(String release) throws Exception {
        var etcd = Program.etcd(release);
        var cluster = scope.closing(Cluster.of(scope.directory(), 2)).start(List.of(etcd, etcd));
        var other = cluster.member(0);
        var emptied = cluster.member(1);
        put(cluster, other, "key");
        emptied.kill();
        Directories.delete(emptied.dataDir());
        cluster.eventually(
                "no leader remembers the log", () -> cluster.status(other).getLeader() == 0);
        emptied.launch(CETERA, EXISTING);
        assertHas(emptied, "key");
    }

    @ParameterizedTest(name = "{0}")
    @Variants(
            eachChange = "3.7",
            daily = {"3.3", "3.4", "3.5", "3.6"})
    void markersOfAFirstStartWithoutAQuorumEndWithARunOfEtcd(String release) throws Exception {
        var etcd = Program.etcd(release);
        var cetera = CETERA.withFlags("--initial-cluster-release=" + release);
        var cluster = scope.closing(Cluster.of(scope.directory(), 3));
        for (var member : cluster.members()) {
            member.launch(cetera);
            cluster.eventually("its start", () -> member.logFrom(0).contains("starting server"));
            member.kill();
            assertThat(member.dataDir().resolve("member/new-log")).exists();
        }
        cluster.start(List.of(etcd, etcd, etcd));
        put(cluster, cluster.member(0), "payment");
        cluster.awaitConvergence();
        for (var member : cluster.members()) {
            member.kill();
        }
        cluster.start(List.of(cetera, cetera, cetera));
        cluster.members().forEach(member -> assertHas(member, "payment"));
    }

    @Test
    @Tag("release")
    void recoveryDoesNotCountItTowardsAQuorum() throws Exception {
        var cluster = emptiedBesideLaggingMember(CETERA, "new");
        var ctl = Ceteractl.OFFLINE.withFlags("--command-timeout=2m");
        var recover = "cluster recover --yes --data-dir=";
        assertThat(ctl.run(recover + cluster.member(1).dataDir()).err()).contains("has lost its data");
        assertThat(ctl.runOk(recover + cluster.member(2).dataDir())).contains("does not vote", "rises by 1000000000");
        assertHas(cluster.member(2), "first");
    }
}
