package dev.cetera.lab.interop.failover;

import static dev.cetera.lab.failover.MemberFault.FOLLOWER_DISK_HUNG;
import static dev.cetera.lab.failover.MemberFault.FOLLOWER_ISOLATED;
import static dev.cetera.lab.failover.MemberFault.FOLLOWER_LINK_CUT;
import static dev.cetera.lab.failover.MemberFault.LEADER_KILLED;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.lab.cluster.ApiServer;
import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.ClusterTls;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.cluster.SyncDelay;
import dev.cetera.lab.failover.FailoverCluster;
import dev.cetera.lab.interop.Ceteractl;
import dev.cetera.testkit.TestScope;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// Faults of one member, with real clients. `bin/lab failover` measures how much of them a client notices.
@Tag("interop")
class FailoverInteropTest {
    private static final Program CETERA = Program.underTest().withFlags("--initial-cluster-release=3.7");
    private static final String CONFIG_MAPS = "/api/v1/namespaces/default/configmaps";
    private static final String FIRST_SEGMENT = "0000000000000000-0000000000000000.wal";

    @RegisterExtension
    final TestScope scope = new TestScope();

    @Test
    void goClientIsRedirectedAndNoWriteOrEventIsLostOrRepeated() throws Exception {
        var faults = scope.closing(new FailoverCluster(scope.directory()));
        var cluster = faults.start(List.of(CETERA, CETERA, Program.etcd("3.7")));
        cluster.moveLeader(cluster.member(2));

        // Each run fails on a lost or repeated write or event.
        var _ = faults.measure(LEADER_KILLED, 3);
        assertThat(cluster.member(0).logFrom(0)).contains("not waiting for the election timeout");
        var victim = faults.victimOf(FOLLOWER_ISOLATED);
        var _ = faults.measure(FOLLOWER_ISOLATED, 7);

        assertThat(victim.get("/metrics").body()).containsPattern("action=\"refused_call\"} [1-9]");
        cluster.awaitConvergence();
    }

    /// etcd is silent while it syncs, as a leader and as a follower.
    @Test
    @Tag("release")
    void slowDisksKeepAnEtcdLeaderAndReplaceADeadOne() throws Exception {
        var faults = scope.closing(new FailoverCluster(scope.directory()));
        var cluster = faults.start(List.of(CETERA, CETERA, Program.etcd("3.7")));
        var etcd = cluster.member(2);
        cluster.moveLeader(etcd);
        long term = cluster.status(etcd).getRaftTerm();
        for (var member : cluster.members()) {
            scope.closing(SyncDelay.start(cluster, member, Duration.ofMillis(1600), "member/wal/" + FIRST_SEGMENT));
        }

        for (int i = 0; i < 5; i++) {
            Ceteractl.forMember(etcd).runOk("--command-timeout=30s put key value");
        }
        assertThat(cluster.status(cluster.member(0)).getRaftTerm()).isEqualTo(term);

        ProcessHandle.of(etcd.pid()).orElseThrow().destroyForcibly();
        cluster.eventually(
                "the others commit",
                () -> Ceteractl.forMember(cluster.member(0))
                                .run("put key after")
                                .code()
                        == 0);
        assertThat(cluster.status(cluster.member(0)).getRaftTerm()).isBetween(term + 1, term + 3);
    }

    @Test
    void apiServerKeepsServingAndEtcdTakesOverAMemberThatAppliedEarly() throws Exception {
        var faults = scope.closing(new FailoverCluster(scope.directory()));
        var cluster = faults.start(List.of(CETERA, CETERA, CETERA));
        var endpoints = cluster.members().stream().map(Member::endpoint).collect(Collectors.joining(","));
        var api = scope.closing(new ApiServer(scope.directory(), ClusterTls.generateRsa(scope.directory()), endpoints));
        api.awaitReady();
        cluster.eventually("the default namespace exists", () -> create(api, "first") == 201);

        var victim = faults.victimOf(FOLLOWER_LINK_CUT);
        faults.inject(FOLLOWER_LINK_CUT, victim);
        awaitStatus(cluster, victim, "is without a link to member");
        assertThat(Ceteractl.forMember(victim).doctor("").messages("link-cut")).isNotEmpty();
        assertServes(api, "cut-");
        faults.heal();

        victim = faults.victimOf(FOLLOWER_DISK_HUNG);
        faults.inject(FOLLOWER_DISK_HUNG, victim);
        assertServes(api, "hanging-");
        awaitStatus(cluster, victim, "is on a slow or hung disk");
        awaitStatus(cluster, cluster.leader(), "tolerates 0 failures");
        assertThat(Ceteractl.forMember(cluster.leader()).doctor("").messages("member-stalled"))
                .hasSize(1);
        // A rolling restart stops the next member only while all are ready.
        for (int round = 0; round < 3; round++) {
            assertServes(api, "hung-" + round + "-");
            for (var member : cluster.members()) {
                assertThat(member.get("/readyz").statusCode()).isEqualTo(member == victim ? 503 : 200);
            }
        }
        assertThat(victim.get("/metrics").body()).containsPattern("action=\"early_apply\"} [1-9]");

        ProcessHandle.of(victim.pid()).orElseThrow().destroyForcibly();
        faults.stopTracer();
        var _ = victim.awaitExit();
        api.close();
        victim.start(Program.etcd("3.7"));
        assertThat(cluster.awaitConvergence().historyHash()).isPresent();
    }

    private static void awaitStatus(Cluster cluster, Member member, String text) {
        cluster.eventually(
                "a member " + text,
                () -> Ceteractl.forMember(member).run("cluster status").out().contains(text));
    }

    /// Sends enough requests to reach every endpoint several times.
    private static void assertServes(ApiServer api, String prefix) throws Exception {
        for (int i = 0; i < 12; i++) {
            assertThat(create(api, prefix + i)).isEqualTo(201);
            assertThat(api.get(CONFIG_MAPS)).contains(prefix + i);
        }
    }

    private static int create(ApiServer api, String name) throws Exception {
        return api.post(CONFIG_MAPS, "{\"metadata\":{\"name\":\"" + name + "\"}}");
    }
}
