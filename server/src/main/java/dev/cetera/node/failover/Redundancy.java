package dev.cetera.node.failover;

import dev.cetera.raft.Raft;
import dev.cetera.raft.Role;
import java.util.List;

/// Decides whether a member that serves must fail its readiness probes all the same, because writes would stop if
/// another member did. Confined to the "raft" loop.
final class Redundancy {
    private final long self;
    private final PeerLinks links;

    Redundancy(long self, PeerLinks links) {
        this.self = self;
        this.links = links;
    }

    /// Returns whether this member is withdrawn for a disk that is too slow or full. If the leader has such a disk
    /// too, one member is enough, preferably the follower with the highest ID.
    boolean isWithdrawnForDisk(Raft raft) {
        var followers = followers(raft);
        if (raft.status().role() == Role.LEADER) {
            return !followers.isEmpty()
                    && followers.stream().map(links::report).allMatch(report -> report != null && report.isReady());
        }
        var leaderReport = links.report(raft.status().leader());
        return leaderReport == null
                || !leaderReport.isUnreliable()
                || followers.stream()
                        .filter(id -> id > self)
                        .map(links::report)
                        .noneMatch(report -> report != null && report.isUnreliable());
    }

    /// Returns whether this member is withdrawn because only the leader reaches all voters, or because its
    /// campaigns could only disrupt an election. One follower is enough for that: of those with a cut link, the one
    /// with the highest ID.
    boolean isWithdrawnForLinks(Raft raft) {
        var followers = followers(raft);
        var leaderReport = links.report(raft.status().leader());
        // A follower that the leader does not reach is not ready anyway.
        if (!followers.contains(self)
                || followers.stream().noneMatch(links::isCut)
                || leaderReport == null
                || !leaderReport.heard().containsAll(followers)) {
            return false;
        }
        int voters = followers.size() + 1;
        boolean hasSpareLink = voters - followers.stream().filter(links::isCut).count() > voters / 2 + 1;
        var reporting =
                followers.stream().filter(leaderReport.connected()::contains).toList();
        return reporting.stream().filter(id -> id != self).allMatch(id -> {
            var report = links.report(id);
            boolean reachesAll = report != null && report.reaches(id, reporting);
            boolean canLead = report != null && report.canLead();
            return reachesAll ? !(canLead && hasSpareLink) : id < self;
        });
    }

    private static List<Long> followers(Raft raft) {
        long leader = raft.status().leader();
        return raft.confState().voters().stream().filter(id -> id != leader).toList();
    }
}
