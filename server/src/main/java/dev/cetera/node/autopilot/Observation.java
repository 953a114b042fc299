package dev.cetera.node.autopilot;

import dev.cetera.api.etcdserverpb.AlarmMember;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;

/// The cluster as one member has just seen it: the only input of [Planner]. Immutable.
///
/// @param leader 0 if none is known
/// @param learnerLimit the maximum number of learners; 0 at a cluster version without learners
/// @param candidates in the order of their first requests
record Observation(
        long self,
        long leader,
        List<ObservedMember> members,
        Set<Long> removed,
        long learnerLimit,
        List<Candidate> candidates,
        List<AlarmMember> alarms) {
    Observation {
        members = List.copyOf(members);
        removed = Set.copyOf(removed);
        candidates = List.copyOf(candidates);
        alarms = List.copyOf(alarms);
    }

    static int quorum(int voters) {
        return voters / 2 + 1;
    }

    List<ObservedMember> membersMatching(Predicate<ObservedMember> condition) {
        return members.stream().filter(condition).toList();
    }

    List<ObservedMember> voters() {
        return membersMatching(ObservedMember::isVoter);
    }

    int healthyVoters() {
        return membersMatching(member -> member.isVoter() && member.isHealthy()).size();
    }

    /// Returns how many healthy voters can fail without a loss of the quorum; negative if it is lost.
    int failureTolerance() {
        return healthyVoters() - quorum(voters().size());
    }

    boolean hasQuorum() {
        return leader != 0 && failureTolerance() >= 0;
    }

    /// Like [#hasQuorum], but also counts the voters that still acknowledge entries although their backend hangs.
    boolean commitsWrites() {
        var stalled = ObservedMember.stalledIds(members);
        var acknowledging = membersMatching(member -> member.isVoter()
                && (member.isHealthy() || (member.hasReportedStall() && !stalled.contains(member.id()))));
        return leader != 0 && acknowledging.size() >= quorum(voters().size());
    }

    /// Returns the member that acts on the plan, or 0 for none: the leader or, if that does not run autopilot, the
    /// first healthy voter that does.
    long coordinator() {
        var leaders = membersMatching(member -> member.id() == leader && member.report() != null);
        if (leaders.isEmpty()) {
            return 0;
        }
        if (leaders.getFirst().hasAutopilot()) {
            return leader;
        }
        var eligible = membersMatching(member -> member.isVoter() && member.isHealthy() && member.hasAutopilot());
        return eligible.isEmpty() ? 0 : eligible.getFirst().id();
    }
}
