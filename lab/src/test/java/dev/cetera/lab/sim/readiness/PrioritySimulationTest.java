package dev.cetera.lab.sim.readiness;

import static dev.cetera.lab.sim.event.EventQueue.MILLISECOND;
import static dev.cetera.lab.sim.event.EventQueue.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.InternalRaftRequest;
import dev.cetera.api.etcdserverpb.LeaseGrantRequest;
import dev.cetera.api.etcdserverpb.LeaseGrantResponse;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.PutResponse;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.config.MemberSetting;
import dev.cetera.lab.sim.host.Host;
import dev.cetera.lab.sim.runner.SimCommand;
import dev.cetera.mvcc.Outcome;
import dev.cetera.node.Callback;
import dev.cetera.node.CompletableFutures;
import dev.cetera.node.RawRangeResponse;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Leader priorities with the real wait of ten minutes. One member is preferred, and another leads at first.
class PrioritySimulationTest {
    private static final ByteString KEY = ByteString.copyFromUtf8("lock/1");
    private static final PutRequest PUT = PutRequest.newBuilder().setKey(KEY).build();

    @BeforeAll
    static void disableLogging() {
        SimCommand.disableLogging();
    }

    private static FaultyCluster start(long seed, List<FaultState.Fault> faults) throws Exception {
        var cluster = new FaultyCluster(new FaultState(3, 0, faults, FaultState.Load.IDLE, seed), List.of(0, 0, 1));
        cluster.start();
        var leader = cluster.voters().getFirst();
        var target = cluster.voters().stream()
                .filter(host -> host != leader && priority(host) == 0)
                .findFirst()
                .orElseThrow();
        var _ = PrioritySimulationTest.<Long>call(
                leader, callback -> leader.engine().consensus().transferLeader(target.memberId(), callback));
        assertThat(cluster.runUntil(SECOND, target::isLeader)).isTrue();
        cluster.voters().sort(Comparator.comparing(host -> host != target));
        cluster.injectFaults();
        return cluster;
    }

    private static long priority(Host host) {
        return host.config().settings().get(MemberSetting.LEADER_PRIORITY);
    }

    private static Host preferred(FaultyCluster cluster) {
        return cluster.voters().stream()
                .filter(host -> priority(host) > 0)
                .findFirst()
                .orElseThrow();
    }

    private static <T> CompletableFuture<T> call(Host host, Consumer<Callback<T>> request) {
        var started = new CompletableFuture<Boolean>();
        host.schedule(host.incarnation(), 0, () -> started.complete(true));
        return started.thenCompose(_ -> CompletableFutures.of(request));
    }

    @ParameterizedTest
    @ValueSource(longs = {0, 1})
    void aTransferAcrossSlowLinksFailsNoCall(long seed) throws Exception {
        var slow = FaultState.LinkCondition.SLOW;
        var faults = new ArrayList<FaultState.Fault>();
        faults.add(new FaultState.Link(0, 1, slow));
        faults.add(new FaultState.Link(0, 2, slow));
        if (seed > 0) {
            faults.add(new FaultState.Link(1, 2, slow));
        }
        try (var cluster = start(seed, faults)) {
            var preferred = preferred(cluster);
            cluster.runFor(597 * SECOND);
            assertThat(preferred.isLeader()).isFalse();
            var calls = new ArrayList<CompletableFuture<?>>();
            for (int i = 0; i < 200; i++) {
                for (var host : cluster.voters()) {
                    assertThat(host.node().hasLeader())
                            .as("%s admits a call that requires a leader", host)
                            .isTrue();
                    calls.add(PrioritySimulationTest.<PutResponse>call(
                            host, callback -> host.node().put(PUT, callback)));
                    calls.add(PrioritySimulationTest.<Long>call(
                            host, callback -> host.engine().consensus().linearize(callback)));
                    // Like a login or a v2 write, this is not proposed again.
                    var unfenced = InternalRaftRequest.newBuilder().setPut(PUT);
                    calls.add(PrioritySimulationTest.<Outcome<?>>call(
                            host, callback -> host.engine().proposer().propose(unfenced, callback)));
                }
                cluster.runFor(40 * MILLISECOND);
            }
            assertThat(preferred.isLeader()).isTrue();
            cluster.runFor(3 * SECOND);
            assertThat(calls).allSatisfy(call -> assertThat(call).isCompleted());
        }
    }

    @ParameterizedTest
    @ValueSource(longs = {0, 1})
    void aPreferredMemberThatKeepsCrashingNeverLeadsAndADeadClientsLockExpires(long seed) throws Exception {
        try (var cluster = start(seed, List.of())) {
            var leader = cluster.voters().getFirst();
            var preferred = preferred(cluster);
            long term = leader.state().status().term();
            var grant = LeaseGrantRequest.newBuilder().setID(1).setTTL(700).build();
            var _ = PrioritySimulationTest.<LeaseGrantResponse>call(
                    leader, callback -> leader.node().leaseGrant(grant, callback));
            cluster.runFor(SECOND);
            var _ = PrioritySimulationTest.<PutResponse>call(
                    leader,
                    callback -> leader.node().put(PUT.toBuilder().setLease(1).build(), callback));
            for (int crash = 0; crash < 6; crash++) {
                cluster.runFor(SECOND);
                assertThat(isLocked(cluster, leader)).isTrue();
                preferred.kill();
                // Its last report outlasts the faster restart.
                cluster.runFor(seed == 0 ? 100 * MILLISECOND : 5 * SECOND);
                assertThat(preferred.start()).isTrue();
                cluster.runFor(118 * SECOND);
            }
            assertThat(leader.state().status().term()).isEqualTo(term);
            assertThat(isLocked(cluster, leader)).isFalse();
            assertThat(cluster.runUntil(500 * SECOND, preferred::isLeader)).isTrue();
        }
    }

    private static boolean isLocked(FaultyCluster cluster, Host host) throws Exception {
        var request = RangeRequest.newBuilder().setKey(KEY).setCountOnly(true).build();
        CompletableFuture<RawRangeResponse> response =
                call(host, callback -> host.node().range(request, callback));
        assertThat(cluster.runUntil(SECOND, response::isDone)).isTrue();
        return response.join().count() > 0;
    }
}
