package dev.cetera.raft;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;

/// The read that a leader confirms without a round of heartbeats.
class FollowerReadTest {
    private static final byte[] CONTEXT = ReadOnlyQueue.encode(9);

    private static IsolatedMember leaderOf(ConfState conf) {
        var leader = IsolatedMember.withConf(conf);
        leader.raft.campaign();
        leader.settle();
        var peers = Arrays.stream(new Membership(conf).memberIds())
                .filter(id -> id != 1)
                .boxed()
                .toList();
        peers.forEach(id -> leader.receive(IsolatedMember.vote(id, leader.term())));
        peers.forEach(id -> leader.receive(IsolatedMember.accepted(id, leader.term(), 2)));
        assertThat(leader.commit()).isEqualTo(2);
        return leader;
    }

    private static boolean respondsAtOnce(IsolatedMember leader, long follower) {
        return leader.receive(new Message.ReadIndex(1, follower, CONTEXT)).stream()
                .anyMatch(Message.ReadIndexReply.class::isInstance);
    }

    @Test
    void onlyVoterThatCompletesQuorumSkipsRound() {
        var withLearner = new ConfState(List.of(1L, 2L, 3L), List.of(4L), List.of(), List.of(), false);
        assertThat(respondsAtOnce(leaderOf(withLearner), 2)).isTrue();
        assertThat(respondsAtOnce(leaderOf(withLearner), 4)).isFalse();
        assertThat(respondsAtOnce(leaderOf(ConfState.of(List.of(1L, 2L, 3L, 4L))), 2))
                .isFalse();
        assertThat(respondsAtOnce(leaderOf(ConfState.of(List.of(1L, 2L, 3L, 4L, 5L))), 2))
                .isFalse();
    }

    @Test
    void requestWithALongerContextNeedsAQuorumOfHeartbeats() {
        var leader = leaderOf(IsolatedMember.THREE_VOTERS);
        assertThat(leader.receive(new Message.ReadIndex(1, 2, new byte[16])))
                .noneMatch(Message.ReadIndexReply.class::isInstance);
        assertThat(leader.receive(new Message.HeartbeatReply(1, 3, leader.term(), ReadOnlyQueue.encode(1))))
                .anyMatch(Message.ReadIndexReply.class::isInstance);
    }

    @Test
    void jointConfigurationNeedsQuorumInBothHalves() {
        var joint = new ConfState(List.of(1L, 2L, 4L), List.of(), List.of(1L, 2L, 3L), List.of(), false);
        assertThat(respondsAtOnce(leaderOf(joint), 2)).isTrue();
        assertThat(respondsAtOnce(leaderOf(joint), 3)).isFalse();
        assertThat(respondsAtOnce(leaderOf(joint), 4)).isFalse();
    }

    @Test
    void leaderWaitsForFirstCommitOfItsTerm() {
        assertThat(respondsAtOnce(IsolatedMember.withLog().becomeLeader(), 2)).isFalse();
    }

    @Test
    void followersRequestConfirmsNoReadOfLeader() {
        var leader = leaderOf(IsolatedMember.THREE_VOTERS);
        leader.raft.readIndex(1);
        assertThat(respondsAtOnce(leader, 2)).isTrue();
        assertThat(leader.reads).isEmpty();
    }

    @Test
    void followerDropsResponseOfEarlierTerm() {
        var follower = IsolatedMember.withLog();
        follower.receive(IsolatedMember.heartbeat(2, 2, 1));
        follower.raft.readIndex(9);
        follower.receive(IsolatedMember.heartbeat(2, 4, 1));
        follower.receive(new Message.ReadIndexReply(1, 2, 2, 1, CONTEXT));
        assertThat(follower.reads).isEmpty();
        follower.receive(new Message.ReadIndexReply(1, 2, 4, 1, CONTEXT));
        assertThat(follower.reads).containsExactly(new ReadState(9, 1));
    }
}
