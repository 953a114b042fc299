package dev.cetera.raft;

import static dev.cetera.raft.IsolatedMember.accepted;
import static dev.cetera.raft.IsolatedMember.append;
import static dev.cetera.raft.IsolatedMember.entry;
import static dev.cetera.raft.IsolatedMember.heartbeat;
import static dev.cetera.raft.IsolatedMember.vote;
import static dev.cetera.raft.IsolatedMember.voteRequest;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.raft.StepError.Reason;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Tests which messages are rejected, and that a rejected message has no effect.
final class MessageValidatorTest {
    private static void assertRejected(IsolatedMember member, Reason reason, Message message) {
        member.settle();
        var before = member.raft.status();
        var terms = member.terms();
        var stepError = member.raft.step(message);
        assertThat(stepError).as("%s", message).isNotNull();
        if (stepError != null) {
            assertThat(stepError.reason()).as(stepError.text()).isEqualTo(reason);
            assertThat(stepError.from()).isEqualTo(message.from());
        }
        assertThat(member.raft.status()).isEqualTo(before);
        assertThat(member.terms()).isEqualTo(terms);
        assertThat(member.raft.hasReady()).isFalse();
    }

    private static Message.InstallSnapshot snapshot(long from, long term, long snapshotTerm, long index, Long... ids) {
        var meta = new SnapshotMeta(index, snapshotTerm, ConfState.of(List.of(ids)));
        return new Message.InstallSnapshot(1, from, term, new Snapshot(meta, new byte[0]));
    }

    @Test
    void rejectsMessageWithWrongRecipientOrNoSender() {
        var member = IsolatedMember.withLog(2);
        assertRejected(member, Reason.MISDIRECTED, new Message.Heartbeat(2, 3, 2, 1, Message.NO_CONTEXT));
        assertRejected(member, Reason.MISDIRECTED, voteRequest(0, 3, 2, 2));
    }

    @Test
    void rejectsMessageFromOwnMemberId() {
        var member = IsolatedMember.withLog(2).becomeLeader();
        assertRejected(member, Reason.DUPLICATE_MEMBER_ID, voteRequest(1, 9, 8, 9));
        assertRejected(member, Reason.DUPLICATE_MEMBER_ID, append(1, 9, 2, 2, 2));
        assertRejected(member, Reason.DUPLICATE_MEMBER_ID, vote(1, member.term()));
        // Its own ReadIndex request may return to it after a leader change.
        assertThat(member.raft.step(new Message.ReadIndex(1, 1, new byte[8]))).isNull();
    }

    @Test
    void rejectsAppendWithInconsistentIndexesOrTerms() {
        var member = IsolatedMember.withLog(2, 2);
        assertRejected(member, Reason.MALFORMED, append(2, 3, 2, 3, 1, entry(3, 5)));
        assertRejected(member, Reason.MALFORMED, append(2, 3, 2, 3, 1, entry(3, 4), entry(3, 6)));
        assertRejected(member, Reason.MALFORMED, append(2, 3, 2, 3, 1, entry(3, 4), entry(2, 5)));
        assertRejected(member, Reason.MALFORMED, append(2, 3, 2, 3, 1, entry(4, 4)));
        assertRejected(member, Reason.MALFORMED, append(2, 3, 2, 3, 1, entry(1, 4)));
        assertRejected(member, Reason.MALFORMED, append(2, 3, 2, -1, 1));
        assertRejected(member, Reason.MALFORMED, append(2, 3, 2, 3, -1));
        assertRejected(member, Reason.MALFORMED, append(2, 0, 0, 0, 0));
        assertRejected(member, Reason.MALFORMED, append(2, 3, 2, Long.MAX_VALUE, 1, entry(3, 4)));
    }

    @Test
    void rejectsTermOrIndexAboveLongMaxValue() {
        var member = IsolatedMember.withLog(2);
        assertRejected(member, Reason.MALFORMED, heartbeat(2, -1, 1));
        assertRejected(member, Reason.MALFORMED, heartbeat(2, 2, -1));
        assertRejected(member, Reason.MALFORMED, voteRequest(2, -1, 2, 2));
        assertRejected(member, Reason.MALFORMED, voteRequest(2, 3, 2, -2));
        assertRejected(member, Reason.MALFORMED, accepted(2, 2, Long.MIN_VALUE));
        assertRejected(member, Reason.MALFORMED, new Message.AppendRejected(1, 2, 2, 2, -1, 0));
        assertRejected(member, Reason.MALFORMED, new Message.TimeoutNow(1, 2, -9));
    }

    @Test
    void rejectsVoteRequestWhoseLastLogTermIsNotBelowItsTerm() {
        assertRejected(IsolatedMember.withLog(2), Reason.MALFORMED, voteRequest(2, 3, 3, 9));
    }

    @Test
    void rejectsVoteGrantedForFutureTerm() {
        assertRejected(IsolatedMember.withLog(2), Reason.MALFORMED, vote(2, 7));
    }

    @Test
    void rejectsTermJumpThatCouldOverflow() {
        var member = IsolatedMember.withLog(2);
        assertRejected(member, Reason.TERM_TOO_HIGH, heartbeat(2, Long.MAX_VALUE, 1));
        assertRejected(member, Reason.TERM_TOO_HIGH, voteRequest(2, (1L << 62) + 1, 2, 2));
        member.receive(heartbeat(2, 1L << 62, 1));
        assertThat(member.term()).isEqualTo(1L << 62);
        member.receive(voteRequest(3, (1L << 62) + 1, 2, 2));
        assertThat(member.term()).isEqualTo(1L << 62);
        member.tickUntilCandidate();
        assertThat(member.term()).isEqualTo((1L << 62) + 1);
        assertRejected(member, Reason.TERM_TOO_HIGH, heartbeat(2, Long.MAX_VALUE, 1));
    }

    @Test
    void rejectsAppendThatConflictsWithCommittedEntry() {
        var member = IsolatedMember.withLog(2, 2, 3);
        member.receive(append(2, 4, 3, 4, 4));
        assertRejected(member, Reason.CONFLICTS_WITH_COMMITTED, append(2, 4, 2, 4, 4));
        assertRejected(member, Reason.CONFLICTS_WITH_COMMITTED, append(2, 4, 1, 3, 4));
        assertRejected(member, Reason.CONFLICTS_WITH_COMMITTED, append(2, 4, 2, 2, 4, entry(2, 3), entry(4, 4)));
        assertRejected(member, Reason.CONFLICTS_WITH_COMMITTED, append(3, 5, 1, 1, 4, entry(5, 2)));
        assertThat(member.receive(append(2, 4, 2, 2, 4, entry(2, 3), entry(3, 4))))
                .containsExactly(new Message.AppendAccepted(2, 1, 4, 4));
    }

    @Test
    void rejectsHeartbeatWithCommitBeyondLastIndex() {
        assertRejected(IsolatedMember.withLog(2), Reason.COMMIT_OUT_OF_RANGE, heartbeat(2, 2, 3));
        assertRejected(IsolatedMember.withLog(2), Reason.COMMIT_OUT_OF_RANGE, heartbeat(2, 9, Long.MAX_VALUE));
        var leader = IsolatedMember.withLog(2).becomeLeader();
        assertRejected(leader, Reason.COMMIT_OUT_OF_RANGE, heartbeat(2, 9, 99));
    }

    @Test
    void rejectsMessageFromSecondLeaderInSameTerm() {
        var follower = IsolatedMember.withLog(2);
        follower.receive(heartbeat(2, 3, 1));
        assertRejected(follower, Reason.SECOND_LEADER, heartbeat(3, 3, 1));
        assertRejected(follower, Reason.SECOND_LEADER, append(3, 3, 2, 2, 1));
        assertRejected(follower, Reason.SECOND_LEADER, snapshot(3, 3, 3, 9, 1L, 2L, 3L));
        assertRejected(follower, Reason.SECOND_LEADER, new Message.TimeoutNow(1, 3, 3));
        var leader = IsolatedMember.withLog(2).becomeLeader();
        assertRejected(leader, Reason.SECOND_LEADER, heartbeat(2, leader.term(), 1));
        follower.receive(heartbeat(3, 4, 1));
        assertThat(follower.raft.status().leader()).isEqualTo(3);
    }

    @Test
    void rejectsSnapshotThatIsMalformedOrConflictsWithCommittedEntry() {
        var member = IsolatedMember.withLog(2, 3);
        member.receive(append(2, 4, 3, 3, 3));
        assertRejected(member, Reason.MALFORMED, snapshot(2, 4, 4, 0, 1L, 2L));
        assertRejected(member, Reason.MALFORMED, snapshot(2, 4, 5, 9, 1L, 2L));
        assertRejected(member, Reason.MALFORMED, snapshot(2, 4, 4, 9));
        assertRejected(member, Reason.MALFORMED, snapshot(2, 4, 4, 9, 2L, 3L));
        assertRejected(member, Reason.CONFLICTS_WITH_COMMITTED, snapshot(2, 4, 2, 9, 1L, 2L));
        assertRejected(member, Reason.CONFLICTS_WITH_COMMITTED, snapshot(2, 4, 1, 2, 1L, 2L));
    }

    @Test
    void rejectsAppendResponseBeyondLeadersLastIndex() {
        var leader = IsolatedMember.withLog(2).becomeLeader();
        long term = leader.term();
        assertRejected(leader, Reason.INDEX_OUT_OF_RANGE, accepted(2, term, leader.raft.lastIndex() + 1));
        assertRejected(leader, Reason.INDEX_OUT_OF_RANGE, accepted(2, term, Long.MAX_VALUE));
        assertRejected(leader, Reason.INDEX_OUT_OF_RANGE, new Message.AppendRejected(1, 2, term, 99, 0, 0));
    }

    @Test
    void rejectsReadIndexWithOversizedContext() {
        assertRejected(IsolatedMember.withLog(2), Reason.MALFORMED, new Message.ReadIndex(1, 2, new byte[2000]));
    }

    @Test
    void responseFromNonMemberIsIgnoredEvenWithHigherTerm() {
        var leader = IsolatedMember.withLog(2).becomeLeader();
        var before = leader.raft.status();
        for (var reply : List.of(
                accepted(9, 8, 3),
                new Message.AppendRejected(1, 9, 8, 2, 1, 0),
                new Message.HeartbeatReply(1, 9, 8, Message.NO_CONTEXT),
                new Message.VoteReply(1, 9, 8, Message.VoteKind.VOTE, false))) {
            assertThat(leader.receive(reply)).isEmpty();
        }
        assertThat(leader.raft.status()).isEqualTo(before);
    }

    @Test
    void acceptsLeaderOrCandidateOutsideLocalConfiguration() {
        var member = IsolatedMember.withLog(2);
        assertThat(member.receive(voteRequest(8, 3, 2, 2)))
                .containsExactly(new Message.VoteReply(8, 1, 3, Message.VoteKind.VOTE, true));
        assertThat(member.receive(append(9, 4, 2, 2, 1, entry(4, 3))))
                .containsExactly(new Message.AppendAccepted(9, 1, 4, 3));
        assertThat(member.receive(heartbeat(9, 4, 3)))
                .containsExactly(new Message.HeartbeatReply(9, 1, 4, Message.NO_CONTEXT));
        member.receive(snapshot(9, 4, 4, 20, 1L, 9L));
        assertThat(member.restoredSnapshots).hasSize(1);
        assertThat(member.raft.status().leader()).isEqualTo(9);
    }

    @Test
    void readIndexResponseIsAcceptedOnlyFromLeader() {
        var member = IsolatedMember.withLog(2);
        member.receive(heartbeat(2, 2, 1));
        member.raft.readIndex(5);
        member.settle();
        member.receive(new Message.ReadIndexReply(1, 3, 2, 1, ReadOnlyQueue.encode(5)));
        assertThat(member.reads).isEmpty();
        member.receive(new Message.ReadIndexReply(1, 2, 2, 1, ReadOnlyQueue.encode(5)));
        assertThat(member.reads).containsExactly(new ReadState(5, 1));
    }

    @Test
    void followerThatLostAcknowledgedEntriesCatchesUpUnderNextLeader() {
        var cluster = new FakeCluster();
        for (long id = 1; id <= 3; id++) {
            cluster.add(RaftConfig.defaults(id, id), 1, 2, 3);
        }
        cluster.settle();
        cluster.member(1).raft().campaign();
        cluster.settle();
        var follower = cluster.member(3);
        var oldEntries = List.copyOf(follower.entries);
        var oldHardState = follower.hardState;
        for (int n = 0; n < 5; n++) {
            cluster.member(1).raft().propose(new byte[] {1});
            cluster.settle();
        }
        follower.crash(0, 0);
        follower.entries.clear();
        follower.entries.addAll(oldEntries);
        follower.hardState = oldHardState;
        follower.restart(FakeMember.StateAfterCrash.LOST, 3);
        for (int tick = 0; tick < 100; tick++) {
            cluster.runningMembers().forEach(member -> member.raft().tick());
            cluster.settle();
        }
        assertThat(follower.raft().lastIndex())
                .isEqualTo(cluster.member(1).raft().lastIndex());
    }
}
