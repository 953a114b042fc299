package dev.cetera.node.autopilot;

import dev.cetera.api.ceterapb.JoinResponse;
import dev.cetera.api.ceterapb.MemberReport;
import dev.cetera.api.ceterapb.MemberStatus;
import dev.cetera.api.etcdserverpb.AlarmMember;
import dev.cetera.api.etcdserverpb.AlarmType;
import dev.cetera.cluster.Member;
import dev.cetera.cluster.MemberId;
import dev.cetera.logs.Log;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Derives the next membership or alarm change from an [Observation], and from nothing else.
///
/// No step is planned without a quorum of healthy voters, and none lowers their number. Each step stays safe if it
/// takes effect late or twice. Confined to one call of [#plan].
final class Planner {
    /// The lag up to which a learner has caught up.
    private static final long MAX_PROMOTION_LAG = 1_000;

    private final Observation cluster;
    private final List<Plan.Step> steps = new ArrayList<>();
    private final List<String> waitReasons = new ArrayList<>();
    private final Map<Long, JoinResponse> responses = new HashMap<>();

    private Planner(Observation cluster) {
        this.cluster = cluster;
    }

    static Plan plan(Observation cluster) {
        var planner = new Planner(cluster);
        if (cluster.hasQuorum()) {
            cluster.membersMatching(member -> !member.isVoter() && member.hasAutopilot())
                    .forEach(planner::planPromotion);
            cluster.candidates().forEach(planner::planAdmission);
            planner.planOwnRepair();
            cluster.alarms().forEach(planner::planDisarming);
        } else {
            planner.waitForQuorum();
        }
        return new Plan(
                planner.steps.isEmpty() ? null : planner.steps.getFirst(),
                planner.waitReasons.stream().distinct().toList(),
                planner.responses);
    }

    private void waitForQuorum() {
        int voters = cluster.voters().size();
        // Members that have restarted serve only after an election.
        int runningVoters = cluster.membersMatching(member -> member.isVoter()
                        && member.report() != null
                        && !member.report().getDiverged())
                .size();
        var reason = voters == 0 || (cluster.leader() == 0 && runningVoters >= Observation.quorum(voters))
                ? "waiting for a leader"
                : "waiting for a quorum of " + Observation.quorum(voters) + " of the " + voters + " voters; "
                        + cluster.voters().stream()
                                .filter(voter -> !voter.isHealthy())
                                .map(voter ->
                                        voter + " is " + voter.health().name().toLowerCase(Locale.ROOT))
                                .collect(Collectors.joining(", "))
                        + (runningVoters >= Observation.quorum(voters)
                                ? ""
                                : ". Start them with their data. If that is lost, run 'ceteractl cluster recover"
                                        + " --data-dir DIR' on a survivor");
        waitReasons.add(reason);
        cluster.candidates().forEach(candidate -> respond(candidate, reason));
    }

    private void planPromotion(ObservedMember learner) {
        if (learner.isHealthy() && learner.lag() <= MAX_PROMOTION_LAG) {
            steps.add(new Plan.Promote(learner.id(), "promoting learner " + learner + ", which has caught up"));
        } else {
            waitReasons.add("waiting for learner " + learner + " to catch up");
        }
    }

    // Admission

    private void planAdmission(Candidate candidate) {
        if (!cluster.membersMatching(member -> member.id() == candidate.id()).isEmpty()) {
            respond(candidate, "the member has been added");
            return;
        }
        var replacedMembers = cluster.membersMatching(member -> candidate.replaces(member.member()));
        var refusal = rejectionReason(candidate, replacedMembers);
        if (refusal != null) {
            responses.put(
                    candidate.id(),
                    JoinResponse.newBuilder()
                            .setRefused(true)
                            .setReason(refusal)
                            .build());
            return;
        }
        var reason = waitReason(candidate, replacedMembers);
        if (reason != null) {
            waitReasons.add(reason);
            respond(candidate, reason);
            return;
        }
        var step = replacedMembers.isEmpty() ? addStep(candidate) : removeStep(replacedMembers.getFirst(), candidate);
        steps.add(step);
        respond(candidate, step.description());
    }

    private @Nullable String rejectionReason(Candidate candidate, List<ObservedMember> replacedMembers) {
        if (cluster.removed().contains(candidate.id())) {
            return "member " + MemberId.text(candidate.id()) + " was removed before it started";
        }
        return replacedMembers.stream()
                .filter(member -> member.report() != null)
                .findFirst()
                .map(runningMember -> "member " + runningMember + " has this name or peer URL and is running at "
                        + Log.sanitize(String.join(",", runningMember.member().peerUrls()))
                        + "; stop it, or use another --name and peer URL")
                .orElse(null);
    }

    /// Returns what a candidate must wait for, or null. Its former self is removed only if the addition can follow.
    private @Nullable String waitReason(Candidate candidate, List<ObservedMember> replacedMembers) {
        if (!candidate.confirmed()) {
            return "waiting for " + candidate + " to respond at that peer URL";
        }
        for (var member : replacedMembers) {
            if (!candidate.gracePeriodElapsed() && !candidate.occupiesUrlOf(member.member())) {
                return "waiting to see whether member " + member + " returns, before " + candidate + " replaces it";
            }
        }
        var others = cluster.membersMatching(member -> !replacedMembers.contains(member));
        return cluster.learnerLimit() > 0 ? learnerWaitReason(candidate, others) : voterWaitReason(candidate, others);
    }

    private @Nullable String learnerWaitReason(Candidate candidate, List<ObservedMember> others) {
        var learners = others.stream().filter(member -> !member.isVoter()).toList();
        if (learners.size() < cluster.learnerLimit()) {
            return null;
        }
        var learner = learners.getFirst();
        return "waiting for the promotion of learner " + learner + " before " + candidate + " joins"
                + (learner.hasAutopilot()
                        ? ""
                        : "; if it is gone or must not vote, run 'ceteractl cluster leave "
                                + MemberId.text(learner.id()) + "'");
    }

    /// A new voter counts towards the size of the quorum at once, but acknowledges nothing until it has caught up.
    private @Nullable String voterWaitReason(Candidate candidate, List<ObservedMember> others) {
        for (var member : others) {
            if (!member.hasPublished() && !isBeingReplaced(member)) {
                return "waiting for member " + member + " to start before " + candidate + " joins";
            }
        }
        int voters = others.size();
        if (voters == 1 || cluster.healthyVoters() >= Observation.quorum(voters + 1)) {
            return null;
        }
        // Removing a member that is being replaced lowers the size of the quorum, which may unblock another candidate.
        return others.size() < cluster.members().size() && others.stream().anyMatch(this::isBeingReplaced)
                ? null
                : "waiting for more healthy voters before " + candidate
                        + " joins, because the quorum would depend on it";
    }

    private boolean isBeingReplaced(ObservedMember member) {
        return member.report() == null
                && cluster.candidates().stream()
                        .anyMatch(
                                candidate -> candidate.id() != member.id() && candidate.occupiesUrlOf(member.member()));
    }

    private static Plan.Step removeStep(ObservedMember replacedMember, Candidate candidate) {
        return new Plan.Remove(
                replacedMember.id(),
                "removing member " + replacedMember + ", because " + candidate + " has lost its data and replaces it");
    }

    private Plan.Step addStep(Candidate candidate) {
        boolean asLearner = cluster.learnerLimit() > 0;
        return new Plan.Add(
                new Member(candidate.id(), candidate.peerUrls(), candidate.name(), List.of(), asLearner),
                "adding " + (asLearner ? "learner " : "voter ") + MemberId.text(candidate.id()) + ", because "
                        + candidate + " asked to join");
    }

    private void respond(Candidate candidate, String reason) {
        responses.put(
                candidate.id(), JoinResponse.newBuilder().setReason(reason).build());
    }

    // Repair

    /// A diverged member is not healthy, so the quorum that this plan requires consists of the others.
    private void planOwnRepair() {
        var diverged = cluster.membersMatching(
                member -> member.hasAutopilot() && member.health() == MemberStatus.Health.DIVERGED);
        if (diverged.isEmpty()) {
            return;
        }
        var firstDiverged = diverged.getFirst();
        // The members of etcd share its bugs, and one of them loses keys at a compaction.
        var witnesses =
                cluster.membersMatching(member -> member.isVoter() && member.isHealthy() && !member.hasEtcdData());
        if (witnesses.size() < Observation.quorum(cluster.voters().size())) {
            waitReasons.add("waiting for an operator to decide whether member " + firstDiverged
                    + " or the majority has the right data, because the majority includes members of etcd, which can"
                    + " lose keys at a compaction; copy the member's data directory before you replace it");
            return;
        }
        boolean isAnotherJoining = !cluster.candidates().isEmpty()
                || !cluster.membersMatching(member -> member.hasAutopilot()
                                && member.id() != firstDiverged.id()
                                && (!member.isVoter() || !member.hasPublished()))
                        .isEmpty();
        if (isAnotherJoining || cluster.coordinator() == 0 || cluster.leader() == firstDiverged.id()) {
            waitReasons.add("waiting for a healthy coordinator and for other joins to end before member "
                    + firstDiverged + ", which has diverged, is replaced");
        } else if (firstDiverged.id() == cluster.self()) {
            steps.add(new Plan.StopForRepair("stopping this member to replace it, because it has diverged"));
        } else {
            waitReasons.add(
                    "waiting for member " + firstDiverged + ", which has diverged, to stop for its replacement");
        }
    }

    // Alarms

    private void planDisarming(AlarmMember alarm) {
        var owner = MemberId.text(alarm.getMemberID());
        if (alarm.getAlarm() == AlarmType.CORRUPT && cluster.removed().contains(alarm.getMemberID())) {
            steps.add(new Plan.Disarm(alarm, "disarming the CORRUPT alarm of member " + owner + ", which was removed"));
        } else if (alarm.getAlarm() == AlarmType.NOSPACE) {
            var withoutSpace = cluster.membersMatching(member -> !hasSpace(member.report()));
            if (withoutSpace.isEmpty()) {
                steps.add(new Plan.Disarm(
                        alarm, "disarming the NOSPACE alarm of member " + owner + ", because all members have space"));
            }
            withoutSpace.forEach(member -> waitReasons.add("waiting for member " + member
                    + " to report space below its quota"
                    + (member.report() == null || member.hasAutopilot() ? "" : "; run 'ceteractl defrag' on it")));
        }
    }

    private static boolean hasSpace(@Nullable MemberReport report) {
        return report != null
                && !report.getOutOfMemory()
                && QuotaPlanner.hasSpace(report.getBackendBytes(), report.getQuotaBytes());
    }
}
