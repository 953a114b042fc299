package dev.cetera.node.autopilot;

import dev.cetera.api.ceterapb.MemberReport;
import dev.cetera.api.etcdserverpb.AlarmMember;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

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

    /// Returns how many voters can fail before writes stop at another; negative if they may have stopped. Once a
    /// link is cut, a voter without faults must remain to lead, and each candidate must reach a quorum: one that
    /// cannot win disrupts the others.
    int failureTolerance() {
        var unreliable = reports(members)
                .flatMap(report -> report.getUnreliableIDsList().stream())
                .toList();
        var reliable =
                membersMatching(member -> member.isVoter() && member.isHealthy() && !unreliable.contains(member.id()));
        int spare = reliable.size() - quorum(voters().size());
        var voterIds = voters().stream().map(ObservedMember::id).toList();
        long mostCuts = reports(reliable)
                .mapToLong(report -> report.getCutLinkIDsList().stream()
                        .filter(voterIds::contains)
                        .count())
                .max()
                .orElse(0);
        long faultless =
                reports(reliable).filter(report -> report.getFaultsCount() == 0).count();
        return mostCuts == 0 ? spare : (int) Math.min(spare - mostCuts, faultless - 1);
    }

    static Stream<MemberReport> reports(List<ObservedMember> observed) {
        return observed.stream().flatMap(member -> Stream.ofNullable(member.report()));
    }

    boolean hasQuorum() {
        return leader != 0 && healthyVoters() >= quorum(voters().size());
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
