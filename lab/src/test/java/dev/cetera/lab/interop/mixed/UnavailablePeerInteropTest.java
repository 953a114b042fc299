package dev.cetera.lab.interop.mixed;

import static dev.cetera.lab.interop.mixed.MixedCluster.CETERA;
import static dev.cetera.rpc.GrpcRequests.putRequest;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.MemberRemoveRequest;
import dev.cetera.api.etcdserverpb.MoveLeaderRequest;
import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.proxy.Conditions;
import dev.cetera.lab.proxy.Network;
import dev.cetera.testkit.TestScope;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// Cetera and etcd 3.7 react alike to peers that cannot be part of a quorum.
@Tag("release")
class UnavailablePeerInteropTest {
    /// How long a peer must have been connected to count in the check of a removal.
    private static final Duration HEALTH_INTERVAL = Duration.ofSeconds(5);

    @RegisterExtension
    final TestScope scope = new TestScope();

    static List<Named<Program>> programs() {
        return List.of(
                Named.of("etcd", Program.etcd("3.7")),
                Named.of("Cetera", CETERA.withFlags("--initial-cluster-release=3.7", "--logger=zap")));
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("programs")
    @Tag("release")
    void memberWithoutPeersLogsAFailedPublish(Program program) throws Exception {
        var cluster = scope.closing(Cluster.of(scope.directory(), 3));
        Member member = cluster.member(0);

        member.launch(program);

        cluster.eventually(
                "the warning is logged",
                () -> member.logFrom(0).contains("failed to publish local member to cluster through raft"));
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("programs")
    void newLeaderRefusesARemovalThatReliesOnAPeerWhoseSnapshotsFail(Program program) throws Exception {
        var network = scope.closing(new Network());
        var cluster = scope.closing(Cluster.withProxies(
                network, scope.directory(), 3, List.of("--snapshot-count=10", "--snapshot-catchup-entries=5")));
        cluster.start(List.of(program, Program.etcd("3.7"), Program.etcd("3.7")))
                .registerIds(network);
        Member newLeader = cluster.member(0);
        Member oldLeader = cluster.member(1);
        cluster.moveLeader(oldLeader);
        long oldLeaderId = cluster.idOf(oldLeader, newLeader);
        leaveBehind(cluster, network, cluster.member(2));
        long logOffset = newLeader.logLength();

        var transfer = MoveLeaderRequest.newBuilder()
                .setTargetID(cluster.idOf(newLeader, oldLeader))
                .build();
        var _ = cluster.connection(oldLeader).maintenance(Cluster.WAIT_TIMEOUT).moveLeader(transfer);

        cluster.eventually(
                "the peer becomes inactive", () -> newLeader.logFrom(logOffset).contains("became inactive"));
        var removal = MemberRemoveRequest.newBuilder().setID(oldLeaderId).build();
        assertThatThrownBy(() -> cluster.connection(newLeader)
                        .cluster(Cluster.WAIT_TIMEOUT)
                        .memberRemove(removal))
                .hasMessageContaining("etcdserver: unhealthy cluster");
    }

    /// Makes `lagging` need a snapshot that the network aborts, while its streams stay connected.
    private static void leaveBehind(Cluster cluster, Network network, Member lagging) throws Exception {
        lagging.kill();
        for (int i = 0; i < 130; i++) {
            var put = putRequest(ByteString.copyFromUtf8("key" + i), ByteString.EMPTY);
            Requests.retry(
                    cluster,
                    () -> cluster.connection(cluster.member(0))
                            .kv(Requests.DEADLINE)
                            .put(put));
        }
        for (Member sender : cluster.running()) {
            network.set(sender.name(), lagging.name(), Conditions.HEALTHY.withSnapshotsAbortedAfter(1));
        }
        lagging.launch(Program.etcd("3.7"));
        cluster.eventually("a snapshot is aborted", () -> network.abortedSnapshotCount() > 0);
        Thread.sleep(HEALTH_INTERVAL.plusSeconds(1));
    }
}
