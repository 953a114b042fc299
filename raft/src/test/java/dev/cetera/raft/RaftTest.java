package dev.cetera.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/// Tests what the scenarios do not cover: recovery, the contracts of the calls, and the contents of [Ready].
final class RaftTest {
    private static final SnapshotMeta SINGLE_VOTER_SNAPSHOT = new SnapshotMeta(10, 2, ConfState.of(List.of(1L)));

    private static Entry entry(long term, long index) {
        return new Entry(term, index, EntryType.NORMAL, new byte[] {(byte) index});
    }

    private static Entry addNodeEntry(long index, long id) {
        return new Entry(1, index, EntryType.CONF_CHANGE, FakeMember.encode(ConfChange.Type.ADD_NODE, id));
    }

    private static Raft raft(RecoveredState recovered) {
        return new Raft(RaftConfig.defaults(1, 1), recovered);
    }

    private static Ready.Write write(Ready ready) {
        return Objects.requireNonNull(ready.write());
    }

    /// Reports all pending work as durable and applied.
    private static void settle(Raft raft) {
        while (raft.hasReady()) {
            var ready = raft.ready();
            if (ready.write() != null) {
                raft.onPersisted(ready.write().token());
            }
            for (var entry : ready.committedEntries()) {
                if (entry.type() != EntryType.NORMAL) {
                    raft.applyConfChange(FakeMember.decode(entry.data()));
                }
                raft.appliedTo(entry.index());
            }
        }
    }

    private static Raft leader() {
        var raft = raft(new RecoveredState(new HardState(2, 1, 10), SINGLE_VOTER_SNAPSHOT, List.of(), 10));
        raft.campaign();
        settle(raft);
        assertThat(raft.status().role()).isEqualTo(Role.LEADER);
        return raft;
    }

    @Test
    void memberWithEmptyStateNeverCampaigns() {
        var raft = raft(RecoveredState.EMPTY);
        for (int tick = 0; tick < 100; tick++) {
            raft.tick();
        }
        raft.campaign();
        assertThat(raft.hasReady()).isFalse();
        assertThat(raft.status()).isEqualTo(new Status(1, 0, 0, Role.FOLLOWER, 0, 0, 0));
        assertThat(raft.propose(new byte[1])).isEqualTo(new ProposalResult.Refused(ProposalResult.Reason.NO_LEADER));
    }

    @Test
    void initialMemberCampaignsOnlyAfterBootstrapEntriesAreApplied() {
        var raft = raft(new RecoveredState(new HardState(1, 0, 1), SnapshotMeta.NONE, List.of(addNodeEntry(1, 1)), 0));
        var committedEntries = raft.ready().committedEntries();
        assertThat(committedEntries).containsExactly(addNodeEntry(1, 1));
        raft.campaign();
        assertThat(raft.status().role()).isEqualTo(Role.FOLLOWER);
        assertThat(raft.applyConfChange(FakeMember.decode(addNodeEntry(1, 1).data())))
                .isEqualTo(ConfState.of(List.of(1L)));
        raft.appliedTo(1);
        raft.campaign();
        assertThat(raft.status().role()).isEqualTo(Role.CANDIDATE);
    }

    @Test
    void appliedEntriesAreNotRedeliveredAfterRestart() {
        var log = List.of(entry(2, 11), entry(2, 12), entry(2, 13));
        var raft = raft(new RecoveredState(new HardState(2, 1, 13), SINGLE_VOTER_SNAPSHOT, log, 12));
        assertThat(raft.ready().committedEntries()).containsExactly(entry(2, 13));
        assertThat(raft.hasReady()).isFalse();
    }

    @Test
    void recoveredCommitIndexIsAtLeastAppliedIndex() {
        var raft = raft(new RecoveredState(
                new HardState(2, 1, 10), SINGLE_VOTER_SNAPSHOT, List.of(entry(2, 11), entry(2, 12)), 11));
        assertThat(raft.status().commit()).isEqualTo(11);
    }

    @Test
    void recoveredEntryWithHigherTermRaisesTermAndClearsVote() {
        var raft = raft(new RecoveredState(new HardState(2, 1, 10), SINGLE_VOTER_SNAPSHOT, List.of(entry(3, 11)), 10));
        assertThat(raft.status().term()).isEqualTo(3);
        assertThat(write(raft.ready()).hardState()).isEqualTo(new HardState(3, 0, 10));
    }

    @Test
    void aLogThatEndsBeforeItsCommitIndexIsRefused() {
        assertThatThrownBy(() -> raft(
                        new RecoveredState(new HardState(2, 1, 12), SINGLE_VOTER_SNAPSHOT, List.of(entry(2, 11)), 10)))
                .isInstanceOf(IllegalStateException.class);
        assertThatThrownBy(() -> raft(
                        new RecoveredState(new HardState(2, 1, 10), SINGLE_VOTER_SNAPSHOT, List.of(entry(2, 12)), 10)))
                .isInstanceOf(IllegalStateException.class);
    }

    @Test
    void manyProposalsMakeOneWriteAndOneBatchToApply() {
        var raft = leader();
        long before = raft.lastIndex();
        for (int n = 0; n < 1000; n++) {
            assertThat(raft.propose(new byte[100])).isInstanceOf(ProposalResult.Accepted.class);
        }
        var write = write(raft.ready());
        assertThat(write.entries()).hasSize(1000);
        assertThat(write.sync()).isTrue();
        assertThat(raft.hasReady()).isFalse();
        raft.onPersisted(write.token());
        var ready = raft.ready();
        assertThat(ready.committedEntries()).hasSize(1000);
        assertThat(write(ready).sync()).isFalse();
        assertThat(write(ready).entries()).isEmpty();
        assertThat(raft.status().commit()).isEqualTo(before + 1000);
        assertThat(raft.hasReady()).isFalse();
    }

    @Test
    void appliedToThrowsUntilApplyConfChangeIsCalled() {
        var raft = leader();
        raft.proposeConfChange(new ConfChange(1, ConfChange.Type.ADD_LEARNER, 2, new byte[0]), new byte[] {'?', '2'});
        raft.onPersisted(write(raft.ready()).token());
        assertThat(raft.ready().committedEntries()).hasSize(1);
        assertThatThrownBy(() -> raft.appliedTo(raft.lastIndex())).isInstanceOf(IllegalStateException.class);
        assertThat(raft.applyConfChange(FakeMember.decode(new byte[] {'?', '2'}))
                        .learners())
                .containsExactly(2L);
        raft.appliedTo(raft.lastIndex());
        assertThat(raft.status().applied()).isEqualTo(raft.lastIndex());
    }

    @Test
    void invalidConfChangeIsNoOpAndUnblocksTheNext() {
        var raft = leader();
        var change = new ConfChange(1, ConfChange.Type.ADD_NODE, 2, new byte[0]);
        assertThat(raft.proposeConfChange(change, new byte[] {'+', '2'})).isInstanceOf(ProposalResult.Accepted.class);
        assertThat(raft.proposeConfChange(change, new byte[] {'+', '2'}))
                .isEqualTo(new ProposalResult.Refused(ProposalResult.Reason.CONFIGURATION_PENDING));
        raft.onPersisted(write(raft.ready()).token());
        raft.ready();
        raft.applyConfChange(new ConfChange(1, ConfChange.Type.ADD_NODE, 0, new byte[0]));
        raft.appliedTo(raft.lastIndex());
        assertThat(raft.confState()).isEqualTo(SINGLE_VOTER_SNAPSHOT.conf());
        assertThat(raft.proposeConfChange(change, new byte[] {'+', '2'})).isInstanceOf(ProposalResult.Accepted.class);
    }

    @Test
    void theNextConfigurationChangeIsAcceptedBeforeTheAppliedIndexIsReported() {
        var raft = leader();
        var change = new ConfChange(1, ConfChange.Type.ADD_LEARNER, 2, new byte[0]);
        raft.proposeConfChange(change, new byte[] {'?', '2'});
        raft.onPersisted(write(raft.ready()).token());
        raft.ready();
        assertThat(raft.proposeConfChange(change, new byte[] {'?', '2'})).isInstanceOf(ProposalResult.Refused.class);
        raft.applyConfChange(change);
        assertThat(raft.proposeConfChange(change, new byte[] {'?', '2'})).isInstanceOf(ProposalResult.Accepted.class);
    }

    @Test
    void logIsCompactedOnlyUpToAppliedIndex() {
        var raft = leader();
        LongStream.range(0, 50).forEach(n -> raft.propose(new byte[10]));
        settle(raft);
        long last = raft.lastIndex();
        raft.compact(last - 5);
        assertThat(raft.firstIndex()).isEqualTo(last - 4);
        assertThat(raft.logBytes()).isEqualTo(50);
        assertThat(raft.termAt(last - 5)).isEqualTo(3);
        raft.compact(3);
        assertThat(raft.firstIndex()).isEqualTo(last - 4);
        raft.propose(new byte[10]);
        assertThatThrownBy(() -> raft.compact(raft.lastIndex())).isInstanceOf(IllegalStateException.class);
    }

    @Test
    void leaderCompactsOnlyEntriesReplicatedToAllMembers() {
        var conf = new ConfState(List.of(1L), List.of(2L), List.of(), List.of(), false);
        var raft = raft(new RecoveredState(new HardState(2, 1, 10), new SnapshotMeta(10, 2, conf), List.of(), 10));
        raft.campaign();
        settle(raft);
        LongStream.range(0, 50).forEach(n -> raft.propose(new byte[10]));
        settle(raft);
        raft.compactReplicated(5);
        assertThat(raft.firstIndex()).isEqualTo(11);
        assertThat(raft.step(new Message.AppendAccepted(1, 2, 3, 30))).isNull();
        raft.compactReplicated(5);
        assertThat(raft.firstIndex()).isEqualTo(26);
    }

    @Test
    void leaderEvictsReplicatedEntriesByCountAndBySize() {
        var conf = new ConfState(List.of(1L), List.of(2L), List.of(), List.of(), false);
        var raft = raft(new RecoveredState(new HardState(2, 1, 10), new SnapshotMeta(10, 2, conf), List.of(), 10));
        raft.campaign();
        settle(raft);
        LongStream.range(0, 50).forEach(n -> raft.propose(new byte[10_000]));
        settle(raft);
        assertThat(raft.step(new Message.AppendAccepted(1, 2, 3, 30))).isNull();
        raft.evictApplied(5, Long.MAX_VALUE);
        assertThat(raft.firstIndexInMemory()).isEqualTo(26);
        raft.evictApplied(5, 25_000);
        assertThat(raft.firstIndexInMemory()).isEqualTo(31);
        assertThat(raft.step(new Message.AppendAccepted(1, 2, 3, 61))).isNull();
        raft.evictApplied(5, 25_000);
        assertThat(raft.firstIndexInMemory()).isEqualTo(60);
        assertThat(raft.firstIndex()).isEqualTo(11);
    }

    @Test
    void applyBatchIsBoundedInBytes() {
        var raft = leader();
        for (int n = 0; n < 10; n++) {
            raft.propose(new byte[400_000]);
        }
        raft.onPersisted(write(raft.ready()).token());
        int deliveredEntries = 0;
        int batches = 0;
        while (raft.hasReady()) {
            var committedEntries = raft.ready().committedEntries();
            assertThat(committedEntries.size()).isBetween(1, 2);
            deliveredEntries += committedEntries.size();
            batches++;
        }
        assertThat(deliveredEntries).isEqualTo(10);
        assertThat(batches).isEqualTo(5);
    }

    @Test
    void applyBatchIsBoundedInEntries() {
        var raft = leader();
        for (int n = 0; n < 10_000; n++) {
            raft.propose(new byte[1]);
        }
        raft.onPersisted(write(raft.ready()).token());
        assertThat(raft.ready().committedEntries()).hasSize(4096);
        assertThat(raft.hasReady()).isTrue();
        assertThat(raft.ready().committedEntries()).hasSize(4096);
        assertThat(raft.ready().committedEntries()).hasSize(10_000 - 2 * 4096);
        assertThat(raft.hasReady()).isFalse();
    }

    @Test
    void secondConfChangeInLogImpliesFirstIsCommitted() {
        var log = List.of(addNodeEntry(11, 2), entry(2, 12), addNodeEntry(13, 3), entry(2, 14));
        var termTwoLog = log.stream()
                .map(e -> new Entry(2, e.index(), e.type(), e.data()))
                .toList();
        var raft = raft(new RecoveredState(new HardState(2, 1, 10), SINGLE_VOTER_SNAPSHOT, termTwoLog, 10));
        assertThat(raft.status().commit()).isEqualTo(11);
        assertThat(raft.ready().committedEntries()).extracting(Entry::index).containsExactly(11L);
    }

    @Test
    void timeoutNowIsResentOnTransfereesHeartbeatResponse() {
        var leader = IsolatedMember.withLog(2).becomeLeader();
        leader.receive(IsolatedMember.accepted(2, 3, 3));
        leader.raft.transferLeader(2);
        var timeoutNow = new Message.TimeoutNow(2, 1, 3);
        assertThat(leader.settle()).containsExactly(timeoutNow);
        assertThat(leader.receive(new Message.HeartbeatReply(1, 3, 3, Message.NO_CONTEXT)))
                .doesNotContain(timeoutNow);
        assertThat(leader.receive(new Message.HeartbeatReply(1, 2, 3, Message.NO_CONTEXT)))
                .contains(timeoutNow);
    }

    @Test
    void stepDownTransfersOnceQuorumOfFollowersAcksNewEntry() {
        var leader = IsolatedMember.withLog(2).becomeLeader();
        leader.receive(IsolatedMember.accepted(2, 3, 3));
        leader.raft.stepDown();
        assertThat(leader.settle()).isEmpty();
        leader.receive(IsolatedMember.accepted(3, 3, 3));
        leader.raft.stepDown();
        leader.settle();
        var timeoutNow = new Message.TimeoutNow(2, 1, 3);
        assertThat(leader.receive(IsolatedMember.accepted(2, 3, 4))).doesNotContain(timeoutNow);
        assertThat(leader.receive(IsolatedMember.accepted(3, 3, 4))).contains(timeoutNow);
    }

    @Test
    void stepDownExpiresIfFollowersDoNotAckWithinElectionTimeout() {
        var leader = IsolatedMember.withLog(2).becomeLeader();
        leader.receive(IsolatedMember.accepted(2, 3, 3));
        leader.receive(IsolatedMember.accepted(3, 3, 3));
        leader.raft.stepDown();
        leader.settle();
        for (int tick = 0; tick < 10; tick++) {
            leader.raft.tick();
            leader.receive(new Message.HeartbeatReply(1, 2, 3, Message.NO_CONTEXT));
            leader.receive(new Message.HeartbeatReply(1, 3, 3, Message.NO_CONTEXT));
        }
        leader.receive(IsolatedMember.accepted(2, 3, 4));
        assertThat(leader.receive(IsolatedMember.accepted(3, 3, 4)))
                .noneMatch(message -> message instanceof Message.TimeoutNow);
        assertThat(leader.role()).isEqualTo(Role.LEADER);
    }

    @Test
    void transfereeCampaignsOncePendingConfChangeIsApplied() {
        var member = IsolatedMember.withLog(2);
        var removal = new Entry(2, 3, EntryType.CONF_CHANGE, FakeMember.encode(ConfChange.Type.REMOVE_NODE, 2));
        member.raft.step(IsolatedMember.append(2, 2, 2, 2, 3, removal));
        member.raft.step(new Message.TimeoutNow(1, 2, 2));
        assertThat(member.role()).isEqualTo(Role.FOLLOWER);
        var sent = member.settle();
        assertThat(member.role()).isEqualTo(Role.CANDIDATE);
        assertThat(IsolatedMember.singleOfType(Message.VoteRequest.class, sent))
                .isEqualTo(new Message.VoteRequest(3, 1, 3, Message.Campaign.TRANSFER, 2, 3));
    }

    @Test
    void newEntriesFromLeaderCancelDeferredTransfer() {
        var member = IsolatedMember.withLog(2);
        var removal = new Entry(2, 3, EntryType.CONF_CHANGE, FakeMember.encode(ConfChange.Type.REMOVE_NODE, 3));
        member.raft.step(IsolatedMember.append(2, 2, 2, 2, 3, removal));
        member.raft.step(new Message.TimeoutNow(1, 2, 2));
        member.raft.step(IsolatedMember.append(2, 2, 2, 3, 3, IsolatedMember.entry(2, 4)));
        member.settle();
        assertThat(member.role()).isEqualTo(Role.FOLLOWER);
    }

    /// Otherwise the older change would be applied on top of the snapshot's configuration.
    @Test
    void snapshotIsIgnoredWhileConfChangeIsPending() {
        var raft = IsolatedMember.withLog().raft;
        var addNode = new Entry(2, 2, EntryType.CONF_CHANGE, FakeMember.encode(ConfChange.Type.ADD_NODE, 4));
        raft.step(IsolatedMember.append(2, 2, 1, 1, 2, addNode));
        raft.onPersisted(write(raft.ready()).token());
        assertThat(raft.ready().committedEntries()).containsExactly(addNode);
        var snapshotWithoutAddedNode = new Snapshot(new SnapshotMeta(9, 2, IsolatedMember.THREE_VOTERS), Entry.NO_DATA);
        var install = new Message.InstallSnapshot(1, 2, 2, snapshotWithoutAddedNode);
        raft.step(install);
        raft.applyConfChange(FakeMember.decode(addNode.data()));
        raft.appliedTo(2);
        raft.step(install);
        assertThat(raft.confState()).isEqualTo(IsolatedMember.THREE_VOTERS);
    }

    @Test
    void preVoteGrantedWithVotersOwnTermCountsAsFromEtcd32() {
        var member = new IsolatedMember(
                RaftConfig.defaults(1, 1).withPreVote(true),
                IsolatedMember.recovered(IsolatedMember.THREE_VOTERS, 0, 1, 2));
        member.raft.campaign();
        member.settle();
        assertThat(member.role()).isEqualTo(Role.PRE_CANDIDATE);
        member.receive(new Message.VoteReply(1, 2, 2, Message.VoteKind.PRE_VOTE, true));
        assertThat(member.role()).isEqualTo(Role.CANDIDATE);
    }

    @Test
    void readIndexWaitsForFirstCommitOfTheTerm() {
        var leader = IsolatedMember.withLog(2, 2).becomeLeader();
        assertThat(leader.receive(new Message.ReadIndex(1, 2, ReadOnlyQueue.encode(4))))
                .isEmpty();
        var sent = leader.receive(IsolatedMember.accepted(2, 3, 4));
        var heartbeat = IsolatedMember.singleOfType(
                Message.Heartbeat.class,
                sent.stream()
                        .filter(m -> m.to() == 2 && m instanceof Message.Heartbeat)
                        .toList());
        var response = IsolatedMember.singleOfType(
                Message.ReadIndexReply.class,
                leader.receive(new Message.HeartbeatReply(1, 3, 3, heartbeat.context())).stream()
                        .filter(Message.ReadIndexReply.class::isInstance)
                        .toList());
        assertThat(response.to()).isEqualTo(2);
        assertThat(response.index()).isEqualTo(4);
        assertThat(response.context()).isEqualTo(ReadOnlyQueue.encode(4));
    }

    @Test
    void appendsForSeveralPeersShareTheirEntries() {
        var leader = IsolatedMember.withLog(2).becomeLeader();
        leader.receive(IsolatedMember.accepted(2, 3, 3));
        leader.receive(IsolatedMember.accepted(3, 3, 3));
        leader.raft.propose(IsolatedMember.DATA);
        var ready = leader.raft.ready();
        var lists = ready.messages().stream()
                .filter(Message.Append.class::isInstance)
                .map(message -> ((Message.Append) message).entries())
                .toList();
        assertThat(lists).hasSize(2);
        assertThat(lists.getFirst()).isSameAs(lists.getLast());
    }

    @Test
    void theElectionTimeoutIsUniformBetweenOnceAndTwiceTheBase() {
        var timeoutCounts = new int[30];
        for (long seed = 0; seed < 1000; seed++) {
            var raft = new Raft(
                    RaftConfig.defaults(1, seed),
                    new RecoveredState(new HardState(2, 1, 10), SINGLE_VOTER_SNAPSHOT, List.of(), 10));
            int ticks = 0;
            while (raft.status().role() == Role.FOLLOWER) {
                raft.tick();
                ticks++;
            }
            timeoutCounts[ticks]++;
        }
        for (int ticks = 0; ticks < timeoutCounts.length; ticks++) {
            if (ticks < 10 || ticks > 19) {
                assertThat(timeoutCounts[ticks]).isZero();
            } else {
                assertThat(timeoutCounts[ticks]).isBetween(60, 140);
            }
        }
    }

    /// Follows member 2 in term 3.
    private static Raft follower() {
        var twoVoterSnapshot = new SnapshotMeta(10, 2, ConfState.of(List.of(1L, 2L)));
        var raft = raft(new RecoveredState(new HardState(2, 0, 10), twoVoterSnapshot, List.of(), 10));
        raft.step(new Message.Heartbeat(1, 2, 3, 10, Message.NO_CONTEXT));
        settle(raft);
        return raft;
    }

    /// The requester may have become the leader, or have been removed.
    @Test
    void followerForwardsOnlyItsOwnReadIndexRequests() {
        var raft = follower();
        for (long requester : new long[] {2, 3}) {
            raft.step(new Message.ReadIndex(1, requester, new byte[] {1}));
            assertThat(raft.hasReady()).isFalse();
        }
        raft.readIndex(7);
        assertThat(raft.ready().messages())
                .usingRecursiveFieldByFieldElementComparator()
                .containsExactly(new Message.ReadIndex(2, 1, ReadOnlyQueue.encode(7)));
    }

    /// The transport limits the number of queued messages.
    @Test
    void forwardedProposalsAreBatched() {
        var raft = follower();
        var proposed = IntStream.range(0, 5_000)
                .mapToObj(n -> ByteBuffer.allocate(400).putInt(n).array())
                .toList();
        proposed.forEach(data -> assertThat(raft.propose(data)).isEqualTo(new ProposalResult.Forwarded(2)));
        assertThat(raft.hasReady()).isTrue();
        var sent = raft.ready().messages();
        assertThat(sent).hasSize(3).allMatch(message -> message.to() == 2 && message.from() == 1);
        assertThat(sent.stream()
                        .flatMap(message -> ((Message.Propose) message).payloads().stream())
                        .map(Message.Payload::data))
                .containsExactlyElementsOf(proposed);
        assertThat(raft.hasReady()).isFalse();
    }

    @Test
    void followerDoesNotForwardTransferToCurrentLeader() {
        var raft = follower();
        raft.transferLeader(2);
        assertThat(raft.hasReady()).isFalse();
    }
}
