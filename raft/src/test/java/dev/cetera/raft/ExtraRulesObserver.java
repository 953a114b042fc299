package dev.cetera.raft;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.EnumMap;
import java.util.HashMap;
import java.util.Map;
import java.util.function.LongPredicate;
import java.util.stream.LongStream;

/// Observes the rules that etcd's raft lacks (docs/design/raft-and-wal.md) in a simulated cluster: counts how often
/// each one takes effect, and checks the conditions that its argument relies on. Confined to the test's thread.
final class ExtraRulesObserver implements FakeCluster.Observer {
    enum Rule {
        NON_VOTER_ELECTED,
        REMOVED_LEADER_TRANSFERS,
        TRANSFER_DEFERRED,
        TWO_VOTER_COMMIT_DELAYED,
        COMMIT_INFERRED,
        TERM_INFERRED,
        SNAPSHOT_DEFERRED,
        STALLED_LEADER_STEPS_DOWN,
        VOLUNTARY_STEP_DOWN,
        FORWARDED_READ_DROPPED,
        PROPOSAL_FORWARDED_AGAIN
    }

    /// The observed state of one term's leader.
    private static final class Leadership {
        long ticks;

        /// By peer, the tick of its last response.
        final Map<Long, Long> lastResponseTicks = new HashMap<>();

        /// The oldest write that is not durable, 0 for none, and for how many ticks it has been.
        long oldestWrite;

        int stalledTicks;

        /// The entry that `stepDown` appended, 0 for none.
        long stepDownIndex;
    }

    final Map<Rule, Integer> counts = new EnumMap<>(Rule.class);

    private final FakeCluster cluster;
    private final Map<Long, Leadership> leaderships = new HashMap<>();

    /// By member, the term of a TimeoutNow that arrived while it had a configuration change to apply.
    private final Map<Long, Long> deferredTransfers = new HashMap<>();

    ExtraRulesObserver(FakeCluster cluster) {
        this.cluster = cluster;
    }

    private void count(Rule rule, boolean tookEffect) {
        counts.merge(rule, tookEffect ? 1 : 0, Integer::sum);
    }

    private Leadership leadership(Status leader) {
        return leaderships.computeIfAbsent(leader.term(), _ -> new Leadership());
    }

    private static Membership members(FakeMember member) {
        return new Membership(member.raft().confState());
    }

    private static boolean isCampaigning(Status status) {
        return status.role() == Role.CANDIDATE || status.role() == Role.PRE_CANDIDATE;
    }

    /// The number of configuration changes in the member's log, from its applied index up to `last`.
    private long unappliedConfChanges(FakeMember member, long last) {
        var raft = member.raft();
        return LongStream.rangeClosed(Math.max(raft.status().applied() + 1, raft.firstIndex()), last)
                .filter(index -> cluster.checker.isConfChange(raft.termAt(index), index))
                .count();
    }

    @Override
    public void onSent(FakeMember member, Message message) {
        var status = member.raft().status();
        switch (message) {
            case Message.VoteRequest request
            when isCampaigning(status) && request.lastIndex() == status.lastIndex() ->
                assertThat(unappliedConfChanges(member, status.lastIndex()))
                        .as("changes that candidate %s has not applied", member.id)
                        .isLessThanOrEqualTo(1);
            case Message.TimeoutNow _ ->
                count(Rule.REMOVED_LEADER_TRANSFERS, !members(member).isVoter(member.id));
            case Message.Append append
            when status.role() == Role.LEADER -> {
                count(Rule.TWO_VOTER_COMMIT_DELAYED, append.commit() < status.commit());
                checkAnnouncedCommit(member, append.commit());
            }
            case Message.ReadIndex _, Message.Propose _ ->
                assertThat(message.from()).as("the sender of %s", message).isEqualTo(member.id);
            default -> {}
        }
    }

    @Override
    public void deliver(FakeMember member, Message message) {
        var raft = member.raft();
        var before = raft.status();
        boolean wasAcceptingProposals = raft.acceptsProposals();
        boolean changePending = member.hasPendingConfChange();
        boolean accepted = raft.step(message) == null;
        var after = raft.status();
        boolean isVoter = members(member).isVoter(member.id);
        if (!isVoter && before.role() == Role.FOLLOWER && isCampaigning(after)) {
            assertThat(message)
                    .as("what makes non-voter %s campaign", member.id)
                    .isInstanceOf(Message.VoteRequest.class);
        }
        if (!isVoter && after.role() == Role.LEADER) {
            if (before.role() != Role.LEADER) {
                count(Rule.NON_VOTER_ELECTED, true);
                requireQuorum(member, "has voted", id -> cluster.checker.hasVotedFor(id, after.term(), member.id));
            }
            assertThat(raft.acceptsProposals())
                    .as("non-voter %s takes proposals", member.id)
                    .isFalse();
        }
        boolean hasLeader = accepted && after.role() == Role.FOLLOWER && after.leader() != 0;
        boolean isCurrentTerm = accepted && message.term() == after.term();
        switch (message) {
            case Message.ReadIndex _ -> count(Rule.FORWARDED_READ_DROPPED, hasLeader);
            case Message.Propose _ -> count(Rule.PROPOSAL_FORWARDED_AGAIN, hasLeader);
            case Message.TimeoutNow _
            when hasLeader && isCurrentTerm && changePending -> deferredTransfers.put(member.id, after.term());
            case Message.Append append
            when isCurrentTerm && !append.entries().isEmpty() -> deferredTransfers.remove(member.id);
            case Message.InstallSnapshot install
            when isCurrentTerm && changePending -> {
                count(Rule.SNAPSHOT_DEFERRED, install.snapshot().meta().index() > before.commit());
                assertThat(after.lastIndex())
                        .as("log of %s after a snapshot", member.id)
                        .isEqualTo(before.lastIndex());
            }
            case Message.AppendAccepted _, Message.AppendRejected _, Message.HeartbeatReply _
            when isCurrentTerm && after.role() == Role.LEADER -> {
                var leadership = leadership(after);
                leadership.lastResponseTicks.put(message.from(), leadership.ticks);
                if (wasAcceptingProposals && !raft.acceptsProposals()) {
                    count(Rule.VOLUNTARY_STEP_DOWN, true);
                    requireQuorum(
                            member,
                            "has stored a new entry",
                            id -> leadership.stepDownIndex != 0
                                    && cluster.checker.hasAcknowledged(id, after.term(), leadership.stepDownIndex));
                }
            }
            default -> {}
        }
    }

    private static boolean isQuorum(FakeMember member, LongPredicate predicate) {
        return members(member).voteResult(id -> predicate.test(id) ? Quorum.Vote.YES : Quorum.Vote.NO)
                == Quorum.VoteResult.WON;
    }

    private static void requireQuorum(FakeMember member, String description, LongPredicate predicate) {
        assertThat(isQuorum(member, id -> id != member.id && predicate.test(id)))
                .as("a quorum without %s %s", member.id, description)
                .isTrue();
    }

    private void checkAnnouncedCommit(FakeMember leader, long commit) {
        if (members(leader).hasTwoVoters()) {
            assertThat(unappliedConfChanges(leader, commit))
                    .as("changes that %s announces before its commit index is durable", leader.id)
                    .isLessThanOrEqualTo(unappliedConfChanges(leader, leader.hardState.commit()));
        }
    }

    void stepDown(FakeMember member) {
        var before = member.raft().status();
        member.raft().stepDown();
        if (member.raft().lastIndex() > before.lastIndex()) {
            leadership(before).stepDownIndex = member.raft().lastIndex();
        }
    }

    void tick(FakeMember member) {
        var before = member.raft().status();
        long peerIndex = member.raft().peerQuorumIndex();
        boolean isBehindPeers = peerIndex > member.raft().durableIndex();
        member.raft().tick();
        var after = member.raft().status();
        var members = members(member);
        if (before.role() == Role.FOLLOWER && !members.isVoter(member.id)) {
            assertThat(after.role()).as("non-voter %s after a tick", member.id).isEqualTo(Role.FOLLOWER);
        }
        if (before.role() != Role.LEADER || !member.config().checkQuorum()) {
            return;
        }
        var leadership = leadership(before);
        var oldest = member.pendingWrites.peekFirst();
        long write = oldest == null || members.isOnlyVoter(member.id)
                ? 0
                : oldest.token().sequence();
        boolean arePeersPrompt = isBehindPeers && peerIndex == before.lastIndex();
        leadership.stalledTicks =
                arePeersPrompt && write != 0 && write == leadership.oldestWrite ? leadership.stalledTicks + 1 : 0;
        leadership.oldestWrite = write;
        leadership.ticks++;
        int timeout = member.config().electionTicks();
        if (after.role() == Role.LEADER) {
            assertThat(leadership.stalledTicks)
                    .as("ticks of %s with a stalled WAL", member.id)
                    .isLessThan(2 * timeout);
        } else {
            long windowStart = leadership.ticks - timeout;
            boolean isQuorumActive = isQuorum(
                    member,
                    id -> id == member.id
                            || leadership.lastResponseTicks.getOrDefault(id, Long.MIN_VALUE) >= windowStart);
            count(Rule.STALLED_LEADER_STEPS_DOWN, isQuorumActive && write != 0);
            if (isQuorumActive && write != 0) {
                assertThat(isBehindPeers)
                        .as("%s steps down for a disk that is behind a quorum", member.id)
                        .isTrue();
            }
        }
    }

    @Override
    public void apply(FakeMember member) {
        var before = member.raft().status();
        member.applyOne();
        var after = member.raft().status();
        boolean isTransferDue = before.role() == Role.FOLLOWER
                && deferredTransfers.getOrDefault(member.id, 0L) == before.term()
                && before.term() != 0
                && unappliedConfChanges(member, after.commit()) == 0;
        if (isTransferDue) {
            deferredTransfers.remove(member.id);
            if (members(member).isVoter(member.id)
                    && after.applied() >= member.raft().firstIndex() - 1) {
                count(Rule.TRANSFER_DEFERRED, true);
                assertThat(after.role()).as("transferee %s", member.id).isEqualTo(Role.CANDIDATE);
            }
        }
    }

    void onRestarted(FakeMember member) {
        deferredTransfers.remove(member.id);
        var status = member.raft().status();
        count(Rule.COMMIT_INFERRED, status.commit() > Math.max(member.hardState.commit(), status.applied()));
        count(Rule.TERM_INFERRED, status.term() > member.hardState.term());
        assertThat(status.term())
                .as("term of %s", member.id)
                .isGreaterThanOrEqualTo(member.raft().termAt(status.lastIndex()));
    }
}
