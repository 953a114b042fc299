package dev.cetera.node.lease;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.InternalRaftRequest;
import dev.cetera.api.etcdserverpb.LeaseRevokeRequest;
import dev.cetera.node.Callback;
import dev.cetera.node.engine.Engine.Stage;
import dev.cetera.node.engine.InMemoryCluster;
import dev.cetera.node.engine.InMemoryCluster.TestMember;
import dev.cetera.node.engine.SteppedEngine;
import dev.cetera.node.engine.SteppedEngine.RecordingCallback;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Renewals while a large entry occupies the applier. A stalled "apply" loop stands for that entry.
class RenewalDuringApplyTest {
    private static final long LOCK = 1;
    private static final long OTHER = 2;
    private static final long LOCK_TTL = 5;
    private static final long OTHER_TTL = 600;

    private static InMemoryCluster start(String names) throws Exception {
        var cluster = InMemoryCluster.started(names.split(",", -1));
        cluster.leader().propose(SteppedEngine.grant(LOCK, LOCK_TTL));
        cluster.leader().propose(SteppedEngine.grant(OTHER, OTHER_TTL));
        cluster.leader().propose(SteppedEngine.put("lock", "held", LOCK));
        cluster.advanceTime(100);
        return cluster;
    }

    private static InternalRaftRequest.Builder revoke(long lease) {
        return InternalRaftRequest.newBuilder()
                .setLeaseRevoke(LeaseRevokeRequest.newBuilder().setID(lease));
    }

    private static RecordingCallback<Long> renew(InMemoryCluster cluster, TestMember member, long lease)
            throws Exception {
        var callback = new RecordingCallback<Long>();
        member.engine().tasks().leaseRouter().renew(lease, callback);
        cluster.runUntilIdle();
        return callback;
    }

    private static void resume(InMemoryCluster cluster) throws Exception {
        cluster.members.values().forEach(member -> member.stalledStages.clear());
        cluster.runUntilIdle();
    }

    @ParameterizedTest
    @ValueSource(strings = {"a", "a,b,c"})
    void lockOutlastsTheRevocationOfAnotherLease(String names) throws Exception {
        try (var cluster = start(names)) {
            cluster.members.values().forEach(member -> member.stalledStages.add(Stage.APPLY));
            cluster.leader().propose(revoke(OTHER));
            for (int round = 0; round < 5; round++) {
                for (var member : cluster.members.values()) {
                    cluster.advanceTime(4_000);
                    assertThat(renew(cluster, member, LOCK).values).containsExactly(LOCK_TTL);
                }
            }
            resume(cluster);
            assertThat(cluster.leader().get("lock")).isEqualTo("held");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"a", "a,b,c"})
    void leaseWithACommittedRevocationIsNotRenewed(String names) throws Exception {
        try (var cluster = start(names)) {
            for (var member : cluster.members.values()) {
                cluster.leader().stalledStages.add(Stage.APPLY);
                member.propose(revoke(OTHER));
                cluster.runUntilIdle();
                var renewal = renew(cluster, member, OTHER);
                assertThat(renewal.isPending()).isTrue();
                resume(cluster);
                assertThat(renewal.values).containsExactly(0L);

                member.propose(SteppedEngine.grant(OTHER, OTHER_TTL));
                cluster.runUntilIdle();
            }
        }
    }

    @ParameterizedTest
    @ValueSource(longs = {OTHER, 3})
    void renewalWaitsForAnUnappliedGrantButNotAfterwards(long lease) throws Exception {
        try (var cluster = start("a,b,c")) {
            var leader = cluster.leader();
            leader.stalledStages.add(Stage.APPLY);
            cluster.follower().propose(revoke(OTHER));
            cluster.follower().propose(SteppedEngine.grant(lease, 77));
            cluster.runUntilIdle();
            var renewal = renew(cluster, leader, lease);
            resume(cluster);
            assertThat(renewal.values).containsExactly(77L);

            leader.stalledStages.add(Stage.APPLY);
            leader.put("key", "value");
            cluster.runUntilIdle();
            assertThat(renew(cluster, leader, lease).values).containsExactly(77L);
        }
    }

    /// The successor responds to the old leader's ReadIndex request, whose lessor is still the primary.
    @Test
    void deposedLeaderDoesNotRenewWhatItsSuccessorRevoked() throws Exception {
        try (var cluster = start("a,b,c")) {
            var oldLeader = cluster.leader();
            oldLeader.stalledStages.add(Stage.APPLY);
            oldLeader.paused = true;
            cluster.partition(oldLeader);
            cluster.advanceTime(4_000);
            var revocation = cluster.leader().propose(revoke(OTHER));
            cluster.runUntilIdle();
            assertThat(revocation.values).hasSize(1);

            oldLeader.paused = false;
            var renewal = renew(cluster, oldLeader, OTHER);
            assertThat(oldLeader.isLeader()).isTrue();
            cluster.heal();
            cluster.advanceTime(1_000);
            assertThat(oldLeader.engine().machine().lessor().isPrimary()).isTrue();
            assertThat(renewal.values).containsExactly(0L);
        }
    }

    @Test
    void reelectedLeaderFirstAppliesTheTermsInBetween() throws Exception {
        try (var cluster = start("a,b,c")) {
            var first = cluster.leader();
            var second = cluster.follower();
            first.stalledStages.add(Stage.APPLY);
            first.engine().consensus().transferLeader(second.id(), Callback.noop());
            cluster.runUntilIdle();
            assertThat(renew(cluster, first, LOCK).values).containsExactly(LOCK_TTL);
            second.propose(revoke(OTHER));
            cluster.runUntilIdle();
            second.engine().consensus().transferLeader(first.id(), Callback.noop());
            cluster.runUntilIdle();
            assertThat(first.isLeader()).isTrue();

            var renewal = renew(cluster, first, OTHER);
            resume(cluster);
            cluster.advanceTime(100);
            assertThat(renewal.values).containsExactly(0L);
        }
    }

    @Test
    void waitingReadsDoNotUseUpTheCapacityForRenewals() throws Exception {
        try (var cluster = start("a,b,c")) {
            var leader = cluster.leader();
            leader.stalledStages.add(Stage.APPLY);
            leader.propose(revoke(OTHER));
            cluster.runUntilIdle();
            var read = leader.linearize();
            while (read.isPending()) {
                read = leader.linearize();
            }
            assertThat(read.refusals).containsExactly(Refusal.TOO_MANY_REQUESTS);
            assertThat(renew(cluster, leader, LOCK).values).containsExactly(LOCK_TTL);
        }
    }
}
