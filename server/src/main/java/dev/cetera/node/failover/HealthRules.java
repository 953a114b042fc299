package dev.cetera.node.failover;

import dev.cetera.node.Assessment.Probes;
import dev.cetera.node.Assessment.Verdict;
import java.util.List;
import java.util.Map;

/// Decides which probes a member passes. Stateless.
///
/// A member that serves is *withdrawn*, and fails `/readyz`, if writes would stop when another member did. Supervisors
/// restart on `/health`, so it fails that too only for a fault with which a member of etcd would.
final class HealthRules {
    /// The lasting state of a member's disks.
    enum Reliability {
        RELIABLE,
        /// Too slow for an election or a write.
        UNRELIABLE,
        /// Also too slow for etcd's `endpoint health`.
        BACKLOGGED,
        /// Also too slow for etcd's `/health`, or full.
        OVERLOADED
    }

    /// A member's disks. Durations are in ticks.
    ///
    /// @param commitWait for how long a commit has waited for the backend's own disk
    /// @param backendWait for how long the backend has made no progress, whatever the cause
    /// @param entryWait for how long entries have waited to become durable
    record Disks(long commitWait, long backendWait, long entryWait, Reliability reliability) {}

    /// The cluster as member `self` sees it.
    ///
    /// @param commits false if it has no leader that commits
    /// @param followers the voters other than the leader
    /// @param wasLeaderCut whether one of `cutLinks` has been a link of the leader while it was cut
    /// @param cutLearners the learners that only some of the followers reach
    record Cluster(
            long self,
            long leader,
            boolean commits,
            List<Long> followers,
            Map<Long, HealthReport> reports,
            List<Long> cutLinks,
            boolean wasLeaderCut,
            List<Long> cutLearners) {}

    private HealthRules() {}

    static Probes judge(Disks disks, Cluster cluster, Thresholds thresholds) {
        var leader = cluster.reports.get(cluster.leader);
        boolean forDisk = disks.reliability != Reliability.RELIABLE && isWithdrawnForDisk(cluster);
        boolean forLinks = leader != null && isWithdrawnForLinks(cluster, leader);
        // Without a handover, etcd's follower at that link would have no leader.
        boolean isCutInEtcd = forLinks && cluster.wasLeaderCut && leader != null && leader.hasOneUnreadyAtMost();
        boolean fails = !cluster.commits || isCutInEtcd || (forDisk && disks.reliability == Reliability.OVERLOADED);
        return new Probes(
                verdict(disks.commitWait, thresholds.election(), thresholds.dead()),
                fails ? Verdict.FAIL : verdict(disks.backendWait, thresholds.election(), thresholds.hung()),
                verdict(disks.entryWait, thresholds.election(), thresholds.hung()),
                forDisk || forLinks,
                forDisk && disks.reliability == Reliability.BACKLOGGED);
    }

    private static Verdict verdict(long ticks, int overdueTicks, int failureTicks) {
        if (ticks < overdueTicks) {
            return Verdict.PASS;
        }
        return ticks < failureTicks ? Verdict.PENDING : Verdict.FAIL;
    }

    /// If the leader's disk is unreliable too, one member is enough, preferably the follower with the highest ID.
    private static boolean isWithdrawnForDisk(Cluster cluster) {
        if (cluster.leader == cluster.self) {
            return !cluster.followers.isEmpty()
                    && cluster.followers.stream()
                            .map(cluster.reports::get)
                            .allMatch(report -> report != null && report.isReady());
        }
        return !isUnreliable(cluster, cluster.leader)
                || cluster.followers.stream().noneMatch(id -> id > cluster.self && isUnreliable(cluster, id));
    }

    private static boolean isUnreliable(Cluster cluster, long peer) {
        var report = cluster.reports.get(peer);
        return report != null && report.isUnreliable();
    }

    /// Applies if only the leader reaches all voters, or if this member's campaigns could only disrupt an election.
    /// One follower is enough for that: of those with a cut link, the one with the highest ID.
    private static boolean isWithdrawnForLinks(Cluster cluster, HealthReport leader) {
        var followers = cluster.followers;
        long cuts = followers.stream().filter(cluster.cutLinks::contains).count();
        // A follower that the leader does not reach is not ready anyway.
        if (cuts == 0 || !followers.contains(cluster.self) || !leader.heard().containsAll(followers)) {
            return false;
        }
        int voters = followers.size() + 1;
        boolean hasSpareLink = voters - cuts > voters / 2 + 1;
        var reporting = followers.stream().filter(leader.connected()::contains).toList();
        var others = reporting.stream().filter(id -> id != cluster.self).toList();
        boolean hasSuccessor = hasSpareLink && others.stream().anyMatch(id -> canSucceedLeader(cluster, id, reporting));
        boolean isOtherWithdrawn =
                others.stream().anyMatch(id -> id > cluster.self && !reachesAll(cluster, id, reporting));
        return !hasSuccessor && !isOtherWithdrawn;
    }

    /// A handover needs the follower's links to the learners too.
    private static boolean canSucceedLeader(Cluster cluster, long follower, List<Long> followers) {
        var report = cluster.reports.get(follower);
        return report != null
                && report.canLead()
                && report.reaches(follower, followers)
                && report.reaches(follower, cluster.cutLearners);
    }

    private static boolean reachesAll(Cluster cluster, long follower, List<Long> followers) {
        var report = cluster.reports.get(follower);
        return report != null && report.reaches(follower, followers);
    }
}
