package dev.cetera.raft;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.EnumMap;
import java.util.HashMap;
import java.util.Map;
import java.util.function.LongPredicate;
import java.util.stream.LongStream;

/// Observes the rules that etcd's raft lacks (docs/design/raft-and-wal.md) in a simulated cluster: counts how often
/// each one takes effect, and checks the conditions that its argument relies on. Confined to the test's thread.
final class OwnRules implements FakeCluster.Observer {
    enum Rule {
        NON_VOTER_ELECTED,
        REMOVED_LEADER_TRANSFERS,
        TRANSFER_DEFERRED,
        TWO_VOTER_COMMIT_DELAYED,
        COMMIT_INFERRED,
        TERM_INFERRED,
        SNAPSHOT_DEFERRED,
        STALLED_LEADER_STEPS_DOWN,
        STEP_ASIDE,
        FORWARDED_READ_DROPPED,
        PROPOSAL_FORWARDED_AGAIN
    }

    /// The observed state of one term's leader.
    private static final class Leadership {
        long ticks;

        /// By peer, the tick of its last response.
        final Map<Long, Long> responded = new HashMap<>();

        /// The oldest write that is not durable, 0 for none, and for how many ticks it has been.
        long oldestWrite;

        int stalledTicks;

        /// The entry that `stepAside` appended, 0 for none.
        long probe;
    }

    final Map<Rule, Integer> counts = new EnumMap<>(Rule.class);

    private final FakeCluster cluster;
    private final Map<Long, Leadership> leaderships = new HashMap<>();

    /// By member, the term of a TimeoutNow that arrived while it had a configuration change to apply.
    private final Map<Long, Long> deferredTransfers = new HashMap<>();

    OwnRules(FakeCluster cluster) {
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

    private static boolean campaigns(Status status) {
        return status.role() == Role.CANDIDATE || status.role() == Role.PRE_CANDIDATE;
    }

    /// The number of configuration changes in the member's log, from its applied index up to `last`.
    private long unappliedChanges(FakeMember member, long last) {
        var raft = member.raft();
        return LongStream.rangeClosed(Math.max(raft.status().applied() + 1, raft.firstIndex()), last)
                .filter(index -> cluster.checker.isChange(raft.termAt(index), index))
                .count();
    }

    @Override
    public void sent(FakeMember member, Message message) {
        var status = member.raft().status();
        switch (message) {
            case Message.VoteRequest request
            when campaigns(status) && request.lastIndex() == status.lastIndex() ->
                assertThat(unappliedChanges(member, status.lastIndex()))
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
        boolean tookProposals = raft.takesProposals();
        boolean changePending = member.hasChangeToApply();
        boolean accepted = raft.step(message) == null;
        var after = raft.status();
        boolean voter = members(member).isVoter(member.id);
        if (!voter && before.role() == Role.FOLLOWER && campaigns(after)) {
            assertThat(message)
                    .as("what makes non-voter %s campaign", member.id)
                    .isInstanceOf(Message.VoteRequest.class);
        }
        if (!voter && after.role() == Role.LEADER) {
            if (before.role() != Role.LEADER) {
                count(Rule.NON_VOTER_ELECTED, true);
                requireQuorum(member, "has voted", id -> cluster.checker.hasVotedFor(id, after.term(), member.id));
            }
            assertThat(raft.takesProposals())
                    .as("non-voter %s takes proposals", member.id)
                    .isFalse();
        }
        boolean follows = accepted && after.role() == Role.FOLLOWER && after.leader() != 0;
        boolean current = accepted && message.term() == after.term();
        switch (message) {
            case Message.ReadIndex _ -> count(Rule.FORWARDED_READ_DROPPED, follows);
            case Message.Propose _ -> count(Rule.PROPOSAL_FORWARDED_AGAIN, follows);
            case Message.TimeoutNow _
            when follows && current && changePending -> deferredTransfers.put(member.id, after.term());
            case Message.Append append
            when current && !append.entries().isEmpty() -> deferredTransfers.remove(member.id);
            case Message.InstallSnapshot install
            when current && changePending -> {
                count(Rule.SNAPSHOT_DEFERRED, install.snapshot().meta().index() > before.commit());
                assertThat(after.lastIndex())
                        .as("log of %s after a snapshot", member.id)
                        .isEqualTo(before.lastIndex());
            }
            case Message.AppendAccepted _, Message.AppendRejected _, Message.HeartbeatReply _
            when current && after.role() == Role.LEADER -> {
                var leadership = leadership(after);
                leadership.responded.put(message.from(), leadership.ticks);
                if (tookProposals && !raft.takesProposals()) {
                    count(Rule.STEP_ASIDE, true);
                    requireQuorum(
                            member,
                            "has stored a new entry",
                            id -> leadership.probe != 0
                                    && cluster.checker.hasAcknowledged(id, after.term(), leadership.probe));
                }
            }
            default -> {}
        }
    }

    private static boolean isQuorum(FakeMember member, LongPredicate counts) {
        return members(member).voteResult(id -> counts.test(id) ? Quorum.Vote.YES : Quorum.Vote.NO)
                == Quorum.VoteResult.WON;
    }

    private static void requireQuorum(FakeMember member, String what, LongPredicate counts) {
        assertThat(isQuorum(member, id -> id != member.id && counts.test(id)))
                .as("a quorum without %s %s", member.id, what)
                .isTrue();
    }

    private void checkAnnouncedCommit(FakeMember leader, long commit) {
        if (members(leader).hasTwoVoters()) {
            assertThat(unappliedChanges(leader, commit))
                    .as("changes that %s announces before its commit index is durable", leader.id)
                    .isLessThanOrEqualTo(unappliedChanges(leader, leader.hardState.commit()));
        }
    }

    void stepAside(FakeMember member) {
        var before = member.raft().status();
        member.raft().stepAside();
        if (member.raft().lastIndex() > before.lastIndex()) {
            leadership(before).probe = member.raft().lastIndex();
        }
    }

    void tick(FakeMember member) {
        var before = member.raft().status();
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
        var oldest = member.outstanding.peekFirst();
        long write = oldest == null || members.isOnlyVoter(member.id)
                ? 0
                : oldest.done().sequence();
        leadership.stalledTicks = write != 0 && write == leadership.oldestWrite ? leadership.stalledTicks + 1 : 0;
        leadership.oldestWrite = write;
        leadership.ticks++;
        int timeout = member.config().electionTicks();
        if (after.role() == Role.LEADER) {
            assertThat(leadership.stalledTicks)
                    .as("ticks of %s with a stalled WAL", member.id)
                    .isLessThan(2 * timeout);
        } else {
            long since = leadership.ticks - timeout;
            boolean heard = isQuorum(
                    member, id -> id == member.id || leadership.responded.getOrDefault(id, Long.MIN_VALUE) >= since);
            count(Rule.STALLED_LEADER_STEPS_DOWN, heard && write != 0);
        }
    }

    @Override
    public void apply(FakeMember member) {
        var before = member.raft().status();
        member.applyOne();
        var after = member.raft().status();
        boolean due = before.role() == Role.FOLLOWER
                && deferredTransfers.getOrDefault(member.id, 0L) == before.term()
                && before.term() != 0
                && unappliedChanges(member, after.commit()) == 0;
        if (due) {
            deferredTransfers.remove(member.id);
            if (members(member).isVoter(member.id)
                    && after.applied() >= member.raft().firstIndex() - 1) {
                count(Rule.TRANSFER_DEFERRED, true);
                assertThat(after.role()).as("transferee %s", member.id).isEqualTo(Role.CANDIDATE);
            }
        }
    }

    void restarted(FakeMember member) {
        deferredTransfers.remove(member.id);
        var status = member.raft().status();
        count(Rule.COMMIT_INFERRED, status.commit() > Math.max(member.hardState.commit(), status.applied()));
        count(Rule.TERM_INFERRED, status.term() > member.hardState.term());
        assertThat(status.term())
                .as("term of %s", member.id)
                .isGreaterThanOrEqualTo(member.raft().termAt(status.lastIndex()));
    }
}
