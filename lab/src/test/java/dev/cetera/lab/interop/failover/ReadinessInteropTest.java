package dev.cetera.lab.interop.failover;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.client.Client;
import dev.cetera.client.EtcdException;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.cluster.SyncDelay;
import dev.cetera.lab.failover.FailoverCluster;
import dev.cetera.lab.failover.MemberFault;
import dev.cetera.lab.tier.Variants;
import dev.cetera.testkit.TestScope;
import java.net.http.HttpTimeoutException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;

/// Some states of `ReadinessSimulation` on real processes. The cases with etcd alone are the control.
@Tag("interop")
class ReadinessInteropTest {
    @RegisterExtension
    final TestScope scope = new TestScope();

    private static Program program(String name) {
        return name.equals("etcd")
                ? Program.etcd("3.7")
                : Program.underTest().withFlags("--initial-cluster-release=3.7");
    }

    @ParameterizedTest
    @Variants(
            eachChange = "cetera, cetera",
            daily = {"etcd, cetera", "etcd, etcd"})
    void probesFailWhileAStopWouldEndWrites(String leaderProgram, String followerProgram) throws Exception {
        var faults = scope.closing(new FailoverCluster(scope.directory()));
        var cluster = faults.start(List.of(program(leaderProgram), program(followerProgram), program(followerProgram)));
        var leader = cluster.member(0);
        var victim = cluster.member(1);
        cluster.moveLeader(leader);

        faults.inject(MemberFault.FOLLOWER_LINK_CUT, victim);
        // A handover would have ended by then.
        Thread.sleep(3000);
        cluster.eventually("one end of the link is ready", () -> isReady(leader) != isReady(victim));
        faults.heal();

        cluster.moveLeader(leader);
        cluster.member(2).kill();
        try (var client = Client.builder().endpoints(List.of(leader.endpoint())).connect();
                var _ = SyncDelay.start(cluster, victim, SyncDelay.HANG)) {
            assertThatThrownBy(() -> client.kv().within(Duration.ofSeconds(2)).put("key", "value"))
                    .isInstanceOf(EtcdException.class);
            cluster.eventually("the leader is not ready", () -> !isReady(leader));
        }
    }

    private static boolean isReady(Member member) throws Exception {
        try {
            return member.get("/readyz").statusCode() == 200;
        } catch (HttpTimeoutException _) {
            return false;
        }
    }
}
