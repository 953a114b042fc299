package dev.cetera.node.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.api.etcdserverpb.AlarmRequest;
import dev.cetera.api.etcdserverpb.AlarmRequest.AlarmAction;
import dev.cetera.api.etcdserverpb.AlarmType;
import dev.cetera.api.etcdserverpb.InternalRaftRequest;
import dev.cetera.mvcc.Outcome;
import dev.cetera.node.engine.SteppedEngine.RecordingCallback;
import dev.cetera.raft.EntryType;
import dev.cetera.raft.Message.Payload;
import dev.cetera.raft.Message.Propose;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Leases over changes of leader: none is lost, and none ends before its time.
class LeasesInClusterTest {
    private static void grantAndAttachKey(InMemoryCluster cluster, long leaseId, long ttlSeconds, String key)
            throws Exception {
        var granted = new RecordingCallback<Outcome<?>>();
        cluster.leader().engine().proposer().propose(SteppedEngine.grant(leaseId, ttlSeconds), granted);
        cluster.runUntilIdle();
        cluster.leader()
                .engine()
                .proposer()
                .propose(SteppedEngine.put(key, "value", leaseId), new RecordingCallback<>());
        cluster.runUntilIdle();
        assertThat(granted.values).hasSize(1);
        assertThat(cluster.leader().get(key)).isEqualTo("value");
    }

    private static boolean hasLease(InMemoryCluster.TestMember member, long leaseId) {
        return member.engine().machine().lessor().exists(leaseId);
    }

    @Test
    void onlyLeaderExpiresLeasesAndAllMembersRevoke() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            grantAndAttachKey(cluster, 7, 5, "key");
            for (var member : cluster.members.values()) {
                assertThat(member.engine().machine().lessor().isPrimary()).isEqualTo(member.isLeader());
            }
            cluster.advanceTime(4_500);
            assertThat(hasLease(cluster.follower(), 7)).isTrue();
            cluster.advanceTime(1_500);
            for (var member : cluster.members.values()) {
                assertThat(hasLease(member, 7)).isFalse();
                assertThat(member.get("key")).isNull();
            }
        }
    }

    private static InternalRaftRequest.Builder corruptAlarm(AlarmAction action) {
        return InternalRaftRequest.newBuilder()
                .setAlarm(AlarmRequest.newBuilder()
                        .setAction(action)
                        .setAlarm(AlarmType.CORRUPT)
                        .setMemberID(5));
    }

    @Test
    void noRevocationIsProposedDuringCorruptAlarm() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            grantAndAttachKey(cluster, 7, 5, "key");
            var leader = cluster.leader();
            leader.propose(corruptAlarm(AlarmAction.ACTIVATE));
            cluster.advanceTime(1_000);
            assertThat(leader.engine().machine().alarms().list()).hasSize(1);
            long appliedIndex = leader.state().appliedIndex();
            cluster.advanceTime(10_000);
            assertThat(hasLease(leader, 7)).isTrue();
            assertThat(leader.state().appliedIndex()).isEqualTo(appliedIndex);

            leader.propose(corruptAlarm(AlarmAction.DEACTIVATE));
            cluster.advanceTime(1_000);
            assertThat(hasLease(leader, 7)).isFalse();
        }
    }

    @Test
    void newLeaderResetsLeaseTtlsPlusElectionTimeout() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            grantAndAttachKey(cluster, 7, 5, "key");
            cluster.advanceTime(4_000);
            var newLeader = cluster.follower();
            var transfer = new RecordingCallback<Long>();
            cluster.leader().engine().consensus().transferLeader(newLeader.id(), transfer);
            cluster.runUntilIdle();
            assertThat(newLeader.isLeader()).isTrue();

            cluster.advanceTime(5_900);
            assertThat(hasLease(newLeader, 7)).isTrue();
            cluster.advanceTime(1_000);
            assertThat(hasLease(newLeader, 7)).isFalse();
        }
    }

    @Test
    void emptyEntryMidTermDoesNotResetLeaseTtls() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            grantAndAttachKey(cluster, 7, 5, "key");
            cluster.advanceTime(3_000);
            var leader = cluster.leader();
            var emptyEntry = new Payload(EntryType.NORMAL, new byte[0]);
            leader.engine()
                    .receiver()
                    .receive(new Propose(leader.id(), cluster.follower().id(), List.of(emptyEntry)));
            cluster.advanceTime(3_500);
            assertThat(hasLease(leader, 7)).isFalse();
        }
    }

    @Test
    void deposedLeaderIsDemotedAsLeasePrimaryImmediately() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            grantAndAttachKey(cluster, 7, 50, "key");
            var oldLeader = cluster.leader();
            var newLeader = cluster.follower();
            oldLeader.engine().consensus().transferLeader(newLeader.id(), new RecordingCallback<>());
            cluster.runUntilIdle();
            assertThat(oldLeader.engine().machine().lessor().isPrimary()).isFalse();
            assertThat(newLeader.engine().machine().lessor().isPrimary()).isTrue();
        }
    }

    @Test
    void pausedStaleLeaderDoesNotRevokeRenewedLease() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            grantAndAttachKey(cluster, 7, 5, "key");
            var oldLeader = cluster.leader();
            oldLeader.paused = true;
            for (int i = 0; i < 20; i++) {
                cluster.advanceTime(1_000);
                var newLeader = cluster.leader();
                if (newLeader != oldLeader) {
                    newLeader.engine().tasks().leaseRouter().renew(7, new RecordingCallback<>());
                }
            }
            assertThat(hasLease(cluster.leader(), 7)).isTrue();

            // It resumes, still acts as the leader, and by its clock the lease expired long ago.
            oldLeader.paused = false;
            assertThat(oldLeader.isLeader()).isTrue();
            assertThat(oldLeader.engine().machine().lessor().isPrimary()).isTrue();
            oldLeader.engine().timers().sweep();
            cluster.advanceTime(500);
            oldLeader.engine().timers().sweep();
            cluster.advanceTime(2_000);

            for (var member : cluster.members.values()) {
                assertThat(hasLease(member, 7)).isTrue();
                assertThat(member.get("key")).isEqualTo("value");
            }
        }
    }

    @Test
    void leaseRevocationFromPreviousTermIsDropped() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            grantAndAttachKey(cluster, 7, 5, "key");
            var oldLeader = cluster.leader();
            var newLeader = cluster.follower();
            // It is asked for while this member leads, and comes to be proposed when it follows.
            oldLeader.engine().consensus().transferLeader(newLeader.id(), new RecordingCallback<>());
            cluster.time.advance(5_100);
            oldLeader.engine().timers().sweep();
            cluster.runUntilIdle();
            assertThat(newLeader.isLeader()).isTrue();
            assertThat(hasLease(newLeader, 7)).isTrue();
        }
    }
}
