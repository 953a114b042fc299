package dev.cetera.node.autopilot;

import dev.cetera.api.ceterapb.ClientCertificates;
import dev.cetera.api.ceterapb.ClusterStatusResponse;
import dev.cetera.api.ceterapb.MemberStatus;
import dev.cetera.node.certificate.CertificateRecords;

/// Describes an [Observation] for `ceteractl cluster status`. Stateless.
final class StatusResponses {
    private StatusResponses() {}

    static ClusterStatusResponse of(Observation cluster) {
        var response = ClusterStatusResponse.newBuilder()
                .setObserverID(cluster.self())
                .setHasQuorum(cluster.commitsWrites())
                .setFailureTolerance(Math.max(0, cluster.failureTolerance()));
        if (!cluster.commitsWrites() || cluster.coordinator() != 0) {
            var plan = Planner.plan(cluster);
            var step = plan.step();
            if (step != null) {
                response.addActivities(step.description());
            }
            response.addAllActivities(plan.waitReasons());
        }
        for (var observed : cluster.members()) {
            response.addMembers(
                    describe(observed, cluster.leader()).setPriorityObstacle(priorityObstacle(observed, cluster)));
            var report = observed.report();
            if (report != null && observed.id() == cluster.leader()) {
                response.addAllSuccessorIDs(report.getSuccessorIDsList());
            }
            if (report != null && !report.getActivity().isEmpty()) {
                response.addActivities("member " + observed + " is " + report.getActivity());
            }
        }
        var records = cluster.members().stream()
                .map(ObservedMember::report)
                .map(report ->
                        report == null ? ClientCertificates.getDefaultInstance() : report.getClientCertificates())
                .toList();
        return response.setClientCertificates(CertificateRecords.merge(records)).build();
    }

    /// Returns why a preferred member does not lead, or an empty string.
    private static String priorityObstacle(ObservedMember observed, Observation cluster) {
        var report = observed.report();
        var leaderReport = Observation.reports(cluster.membersMatching(member -> member.id() == cluster.leader()))
                .findAny()
                .orElse(null);
        if (leaderReport == null || (report != null && !report.hasLeaderPriority())) {
            return "";
        } else if (leaderReport.hasLeaderPriority()) {
            return leaderReport.getPriorityObstaclesOrDefault(observed.id(), "");
        }
        return report != null && report.getLeaderPriority() > 0
                ? "the leader ignores priorities, because it runs etcd or has failover turned off"
                : "";
    }

    private static MemberStatus.Builder describe(ObservedMember observed, long leader) {
        var member = observed.member();
        var voterRole = member.id() == leader ? MemberStatus.Role.LEADER : MemberStatus.Role.FOLLOWER;
        var status = MemberStatus.newBuilder();
        var report = observed.report();
        if (report != null) {
            status.addAllFaults(report.getFaultsList())
                    .setProgram(report.getProgram())
                    .setCommit(report.getCommit());
        }
        if (report != null && report.hasLeaderPriority()) {
            status.setLeaderPriority(report.getLeaderPriority());
        }
        if (report != null && report.hasClusterCa()) {
            status.setClusterCa(report.getClusterCa());
        }
        return status.setID(member.id())
                .setName(member.name())
                .addAllPeerURLs(member.peerUrls())
                .addAllClientURLs(member.clientUrls())
                .setRole(member.learner() ? MemberStatus.Role.LEARNER : voterRole)
                .setHealth(observed.health())
                .setLag(observed.lag())
                .setAutopilot(observed.hasAutopilot());
    }
}
