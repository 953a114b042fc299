package dev.cetera.node.engine;

import static dev.cetera.rpc.GrpcRequests.deleteRangeRequest;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.AlarmRequest;
import dev.cetera.api.etcdserverpb.AlarmType;
import dev.cetera.api.etcdserverpb.InternalRaftRequest;
import dev.cetera.apply.StateLimits;
import dev.cetera.index.IndexLimits;
import dev.cetera.mvcc.StoreLimits;
import dev.cetera.node.engine.Engine.Stage;
import dev.cetera.node.spi.NodeLimits;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Writes that follow a delete of more keys than the memtables of the key index hold.
class BackpressureTest {
    private static final IndexLimits INDEX_LIMITS = new IndexLimits(32, 5_000, 4096, 1 << 20, 1_000, 256);

    private final InMemoryCluster cluster = new InMemoryCluster("a", "b", "c");
    private InMemoryCluster.TestMember leader;

    @BeforeEach
    void deleteManyKeys() throws Exception {
        for (var member : cluster.members.values()) {
            member.limits = NodeLimits.DEFAULTS.withState(
                    StateLimits.DEFAULTS.withStore(StoreLimits.DEFAULTS.withIndex(INDEX_LIMITS)));
            member.start();
        }
        cluster.awaitReady();
        leader = cluster.leader();
        for (int i = 0; i < 100; i++) {
            leader.put("key" + i, "value");
            commit();
        }
        leader.stalledStages.add(Stage.BOLT);
        leader.propose(InternalRaftRequest.newBuilder()
                .setDeleteRange(deleteRangeRequest(ByteString.copyFromUtf8("k"), ByteString.copyFromUtf8("l"))));
        cluster.runUntilIdle();
        assertThat(leader.engine().machine().store().isIndexBehind()).isTrue();
    }

    private void commit() throws Exception {
        cluster.runUntilIdle();
        cluster.members.values().forEach(member -> member.engine().timers().commit());
        cluster.runUntilIdle();
    }

    @AfterEach
    void close() throws Exception {
        leader.stalledStages.clear();
        cluster.close();
    }

    @Test
    void localAndForwardedWritesWaitForTheFlushAndThenSucceed() throws Exception {
        var local = leader.put("local", "1");
        var forwarded = cluster.follower().put("forwarded", "2");
        cluster.advanceTime(1_000);
        assertThat(local.isPending()).isTrue();
        assertThat(forwarded.isPending()).isTrue();

        leader.stalledStages.clear();
        cluster.runUntilIdle(); // without a tick or a periodic commit

        assertThat(local.values).hasSize(1);
        assertThat(forwarded.values).hasSize(1);
    }

    @Test
    void writesThatWaitTooLongAreRejectedAndNeverApplied() throws Exception {
        cluster.follower().kill(); // so that the leader cannot hand over
        var local = leader.put("local", "1");
        cluster.follower().put("forwarded", "2");
        cluster.advanceTime(3_000);
        assertThat(local.isPending()).isTrue();

        cluster.advanceTime(1_000);
        assertThat(local.refusals).containsExactly(Refusal.TOO_MANY_REQUESTS);

        leader.stalledStages.clear();
        cluster.advanceTime(1_000);
        assertThat(leader.get("local")).isNull();
        assertThat(leader.get("forwarded")).isNull();
        assertThat(leader.engine().inFlightCounts().messages()).isZero();
    }

    @Test
    void alarmRequestBypassesBackpressure() throws Exception {
        var alarmResult = leader.propose(InternalRaftRequest.newBuilder()
                .setAlarm(AlarmRequest.newBuilder()
                        .setAction(AlarmRequest.AlarmAction.ACTIVATE)
                        .setAlarm(AlarmType.NOSPACE)
                        .setMemberID(leader.state().memberId())));
        cluster.runUntilIdle();

        assertThat(alarmResult.values).hasSize(1);
    }
}
