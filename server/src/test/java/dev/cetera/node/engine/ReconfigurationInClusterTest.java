package dev.cetera.node.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import dev.cetera.api.Refusal;
import dev.cetera.cluster.Member;
import dev.cetera.cluster.Members;
import dev.cetera.cluster.MembershipRefusal;
import dev.cetera.node.engine.SteppedEngine.RecordingCallback;
import dev.cetera.node.raft.ConfChangeResult;
import dev.cetera.raft.ConfChange;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongFunction;
import org.junit.jupiter.api.Test;

/// Membership changes, and how they reach raft and the transport.
class ReconfigurationInClusterTest {
    private static RecordingCallback<ConfChangeResult> proposeConfChange(
            InMemoryCluster.TestMember via, LongFunction<ConfChange> change) {
        var result = new RecordingCallback<ConfChangeResult>();
        via.engine().proposer().reconfigure(change, result);
        return result;
    }

    private static RecordingCallback<ConfChangeResult> remove(InMemoryCluster.TestMember via, long memberId) {
        return proposeConfChange(via, id -> Members.remove(id, memberId));
    }

    @Test
    void confChangeViaFollowerReturnsNewMembershipAndUpdatesAllMembers() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            var follower = cluster.follower();
            var addition =
                    proposeConfChange(follower, id -> Members.add(id, Member.of(77, List.of("http://d:2380"), "")));
            cluster.runUntilIdle();
            assertThat(addition.values)
                    .singleElement()
                    .isInstanceOfSatisfying(
                            ConfChangeResult.Applied.class,
                            success -> assertThat(success.membership().ids())
                                    .contains(77L)
                                    .hasSize(4));
            cluster.advanceTime(100);
            for (var member : cluster.members.values()) {
                assertThat(member.membershipUpdates.getLast().member(77)).isNotNull();
                assertThat(member.state().confState().voters()).hasSize(4).contains(77L);
            }
        }
    }

    @Test
    void rejectedConfChangeReturnsReasonAndChangesNothing() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            var leader = cluster.leader();
            var duplicateUrl =
                    proposeConfChange(leader, id -> Members.add(id, Member.of(77, List.of("http://a:2380"), "")));
            cluster.runUntilIdle();
            assertThat(duplicateUrl.values)
                    .containsExactly(new ConfChangeResult.Rejected(MembershipRefusal.PEER_URL_EXISTS));
            var unknown = remove(leader, 99);
            cluster.runUntilIdle();
            assertThat(unknown.values).containsExactly(new ConfChangeResult.Rejected(MembershipRefusal.ID_NOT_FOUND));
            cluster.advanceTime(100);
            for (var member : cluster.members.values()) {
                assertThat(member.state().confState().voters()).hasSize(3);
                assertThat(member.membershipUpdates).hasSameSizeAs(cluster.member("a").membershipUpdates);
            }
            var put = leader.put("key", "value");
            cluster.runUntilIdle();
            assertThat(put.values).hasSize(1);
        }
    }

    @Test
    void removedMemberStopsAfterOneSecondAndItsMessagesAreDropped() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            var removedMember = cluster.follower();
            var removal = remove(cluster.leader(), removedMember.id());
            cluster.runUntilIdle();
            assertThat(removal.values).hasSize(1);
            cluster.advanceTime(500);
            assertThat(removedMember.removalCount).isZero();
            cluster.advanceTime(1_000);
            assertThat(removedMember.removalCount).isEqualTo(1);
            cluster.advanceTime(5_000);
            assertThat(removedMember.removalCount).isEqualTo(1);
            var message =
                    new dev.cetera.raft.Message.TimeoutNow(cluster.leader().id(), removedMember.id(), 99);
            assertThat(cluster.leader().engine().receiver().receive(message)).isFalse();
        }
    }

    @Test
    void removedMemberStopsOnPeerNoticeAndAgainAfterRestart() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            var removedMember = cluster.follower();
            for (var peer : cluster.members.values()) {
                if (peer != removedMember) {
                    removedMember.engine().receiver().removed(peer.id());
                    removedMember.engine().receiver().removed(peer.id());
                }
            }
            assertThat(removedMember.removalCount).isEqualTo(1);

            removedMember.stop();
            removedMember.start();
            remove(cluster.leader(), removedMember.id());
            cluster.advanceTime(1_500);
            removedMember.removalCount = 0;
            removedMember.stop();
            removedMember.start();
            cluster.advanceTime(1_500);
            assertThat(removedMember.removalCount).isEqualTo(1);
        }
    }

    @Test
    void removedLeaderTransfersLeadershipAndStops() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            var removedMember = cluster.leader();
            var removal = remove(removedMember, removedMember.id());
            cluster.runUntilIdle();
            assertThat(removal.values).hasSize(1);
            cluster.advanceTime(3_000);
            assertThat(removedMember.removalCount).isEqualTo(1);
            assertThat(cluster.leader()).isNotSameAs(removedMember);
            var put = cluster.leader().put("key", "value");
            cluster.runUntilIdle();
            assertThat(put.values).hasSize(1);
        }
    }

    @Test
    void twoMemberClusterKeepsServingAfterRemovingOne() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b")) {
            var survivor = cluster.leader();
            var removedMember = cluster.follower();
            var removal = remove(survivor, removedMember.id());
            cluster.advanceTime(3_000);
            assertThat(removal.values).hasSize(1);
            assertThat(removedMember.removalCount).isEqualTo(1);
            assertThat(survivor.linearize().values)
                    .as("it answers by itself now")
                    .hasSize(1);
        }
    }

    /// The removed member may have applied and acknowledged everything that was committed with its removal.
    @Test
    void newSoleVoterDelaysReadsUntilCommittedEntriesAreApplied() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b")) {
            var survivor = cluster.leader();
            long appliedIndex = survivor.state().appliedIndex();
            var reads = new ArrayList<RecordingCallback<Long>>();
            survivor.onChange = () -> {
                assertThatCode(() -> survivor.engine().runBatch(Engine.Stage.RAFT))
                        .doesNotThrowAnyException();
                reads.add(survivor.linearize());
            };
            remove(survivor, cluster.follower().id());
            survivor.put("x", "1");
            survivor.put("y", "1");
            cluster.runUntilIdle();
            assertThat(reads)
                    .hasSize(2)
                    .allSatisfy(read -> assertThat(read.values).containsExactly(appliedIndex + 3));
        }
    }

    @Test
    void confChangeIsRejectedWhileAnotherIsPending() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            var leader = cluster.leader();
            var first = proposeConfChange(leader, id -> Members.add(id, Member.of(77, List.of("http://d:2380"), "")));
            var second = proposeConfChange(leader, id -> Members.add(id, Member.of(78, List.of("http://e:2380"), "")));
            cluster.runUntilIdle();
            assertThat(first.values).hasSize(1);
            assertThat(second.refusals).containsExactly(Refusal.TOO_MANY_REQUESTS);
        }
    }

    @Test
    void confChangeWaitsForLeaderAndTimesOutWithoutOne() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            var follower = cluster.follower();
            cluster.allowLinks(_ -> false);
            cluster.advanceTime(3_000);
            var timedOut =
                    proposeConfChange(follower, id -> Members.update(id, follower.id(), List.of("http://x:2380")));
            cluster.advanceTime(7_500);
            assertThat(timedOut.refusals).containsExactly(Refusal.TIMED_OUT);
            var inTime = proposeConfChange(follower, id -> Members.update(id, follower.id(), List.of("http://y:2380")));
            cluster.heal();
            cluster.advanceTime(3_000);
            assertThat(inTime.values).hasSize(1);
            assertThat(cluster.leader().state().membership().member(follower.id()))
                    .satisfies(member -> assertThat(member.peerUrls()).containsExactly("http://y:2380"));
            assertThat(cluster.leader().membershipUpdates.getLast().member(follower.id()))
                    .as("where the leader sends to")
                    .satisfies(member -> assertThat(member.peerUrls()).containsExactly("http://y:2380"));
        }
    }

    @Test
    void snapshotPreservesConfStateWithLearners() throws Exception {
        try (var cluster = InMemoryCluster.started("a")) {
            var first = cluster.member("a");
            var learner = new Member(77, List.of("http://b:2380"), "", List.of(), true);
            proposeConfChange(first, id -> Members.add(id, learner));
            for (int i = 0; i < 1_100; i++) {
                first.put("key", "value" + i);
            }
            cluster.runUntilIdle();
            first.kill();
            first.start();
            assertThat(first.state().appliedIndex()).as("from a snapshot").isGreaterThan(1_000);
            assertThat(first.state().confState().voters()).containsExactly(first.id());
            assertThat(first.state().confState().learners()).containsExactly(77L);
        }
    }

    @Test
    void misaddressedAndSelfSentMessagesAreDropped() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            var leader = cluster.leader();
            var follower = cluster.follower();
            assertThat(leader.engine()
                            .receiver()
                            .receive(new dev.cetera.raft.Message.TimeoutNow(99, follower.id(), 50)))
                    .isFalse();
            assertThat(leader.engine()
                            .receiver()
                            .receive(new dev.cetera.raft.Message.TimeoutNow(leader.id(), leader.id(), 50)))
                    .isFalse();
            cluster.runUntilIdle();
            assertThat(leader.isLeader()).isTrue();
        }
    }
}
