package dev.cetera.raft;

import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.function.LongUnaryOperator;

/// The voters and learners of a configuration. In a joint configuration (§6), decisions need a quorum of both voter
/// sets. Immutable.
final class Membership {
    private final ConfState conf;
    private final long[] voters;
    private final long[] outgoing;

    /// All members that the log is replicated to.
    private final long[] memberIds;

    Membership(ConfState conf) {
        this.conf = conf;
        voters = toArray(conf.voters());
        outgoing = toArray(conf.votersOutgoing());
        var members = new LinkedHashSet<>(conf.voters());
        members.addAll(conf.votersOutgoing());
        members.addAll(conf.learners());
        memberIds = toArray(sorted(members));
    }

    private static long[] toArray(List<Long> ids) {
        return ids.stream().mapToLong(Long::longValue).toArray();
    }

    private static List<Long> sorted(Iterable<Long> ids) {
        var list = new ArrayList<Long>();
        ids.forEach(list::add);
        list.sort(Long::compareUnsigned);
        return list;
    }

    ConfState conf() {
        return conf;
    }

    /// Returns the distinct IDs of all members, in ascending unsigned order.
    long[] memberIds() {
        return memberIds;
    }

    boolean isVoter(long id) {
        return contains(voters, id) || contains(outgoing, id);
    }

    boolean isMember(long id) {
        return contains(memberIds, id);
    }

    boolean hasVoters() {
        return voters.length > 0;
    }

    boolean isJoint() {
        return outgoing.length > 0;
    }

    /// Returns whether the configuration, or either half of a joint one, has exactly two voters. Its quorum then
    /// needs both.
    boolean hasTwoVoters() {
        return voters.length == 2 || outgoing.length == 2;
    }

    /// Returns whether `id` is the only voter.
    boolean isOnlyVoter(long id) {
        return outgoing.length == 0 && voters.length == 1 && voters[0] == id;
    }

    private static boolean contains(long[] ids, long id) {
        for (long candidate : ids) {
            if (candidate == id) {
                return true;
            }
        }
        return false;
    }

    /// Returns whether two members are a quorum, in both halves of a joint configuration.
    boolean isQuorum(long first, long second) {
        return quorumValue(id -> id == first || id == second ? 1 : 0) == 1;
    }

    /// Returns the highest value that a quorum has reached, or 0 if there are no voters.
    long quorumValue(LongUnaryOperator valueOf) {
        if (!hasVoters()) {
            return 0;
        }
        return Math.min(Quorum.quorumValue(voters, valueOf), Quorum.quorumValue(outgoing, valueOf));
    }

    Quorum.VoteResult voteResult(Quorum.Votes votes) {
        var incomingResult = Quorum.voteResult(voters, votes);
        var outgoingResult = Quorum.voteResult(outgoing, votes);
        if (incomingResult == Quorum.VoteResult.LOST || outgoingResult == Quorum.VoteResult.LOST) {
            return Quorum.VoteResult.LOST;
        }
        return incomingResult == Quorum.VoteResult.WON ? outgoingResult : incomingResult;
    }

    /// Returns the configuration after `change`. A joint configuration is returned unchanged, because it does not
    /// allow simple changes. Adding an existing voter as a learner does not demote it.
    Membership with(ConfChange change) {
        long id = change.nodeId();
        if (id == 0 || isJoint()) {
            return this;
        }
        return switch (change.type()) {
            case ADD_NODE ->
                conf.voters().contains(id) ? this : of(plus(conf.voters(), id), minus(conf.learners(), id));
            case ADD_LEARNER -> isMember(id) ? this : of(conf.voters(), plus(conf.learners(), id));
            case REMOVE_NODE -> of(minus(conf.voters(), id), minus(conf.learners(), id));
            case UPDATE_NODE -> this;
        };
    }

    /// Returns the configuration after `change`, or this one if the change is invalid in it. All members reach the
    /// same result.
    Membership with(ConfChangeV2 change) {
        if (change.leavesJoint()) {
            return isJoint() ? leaveJoint() : this;
        }
        if (isJoint()) {
            return this;
        }
        var voters = new ArrayList<>(conf.voters());
        var learners = new ArrayList<>(conf.learners());
        var learnersNext = new ArrayList<Long>();
        for (var single : change.changes()) {
            Long id = single.nodeId();
            if (id == 0 || single.type() == ConfChange.Type.UPDATE_NODE) {
                continue;
            }
            boolean isOutgoingVoter = change.entersJoint() && conf.voters().contains(id);
            voters.remove(id);
            learners.remove(id);
            learnersNext.remove(id);
            switch (single.type()) {
                case ADD_NODE -> voters.add(id);
                // A demoted voter cannot become a learner while it is still in the outgoing voter set.
                case ADD_LEARNER -> (isOutgoingVoter ? learnersNext : learners).add(id);
                case REMOVE_NODE, UPDATE_NODE -> {}
            }
        }
        if (voters.isEmpty()) {
            return this;
        }
        return new Membership(new ConfState(
                sorted(voters),
                sorted(learners),
                change.entersJoint() ? conf.voters() : List.of(),
                sorted(learnersNext),
                change.entersJoint() && change.transition() != ConfChangeV2.Transition.JOINT_EXPLICIT));
    }

    private Membership leaveJoint() {
        var newLearners = new ArrayList<>(conf.learners());
        newLearners.addAll(conf.learnersNext());
        return new Membership(new ConfState(conf.voters(), sorted(newLearners), List.of(), List.of(), false));
    }

    private Membership of(List<Long> newVoters, List<Long> newLearners) {
        return new Membership(
                new ConfState(newVoters, newLearners, conf.votersOutgoing(), conf.learnersNext(), conf.autoLeave()));
    }

    private static List<Long> plus(List<Long> ids, long id) {
        var result = new ArrayList<>(ids);
        result.add(id);
        return sorted(result);
    }

    private static List<Long> minus(List<Long> ids, long id) {
        return ids.stream().filter(candidate -> candidate != id).toList();
    }
}
