package dev.cetera.node;

import java.util.List;
import java.util.Map;

/// A member's view of its own health and that of its peers, at one tick. Immutable.
///
/// @param hasStalledDisk whether its WAL or backend is hung or full, even if memory still hides that
/// @param faults its faults, each as the end of the sentence "The member is ..."
/// @param cutLinks the peers that other members reach and this one does not
/// @param stalledMembers the members that are known to make no entries durable, possibly including this one
/// @param unreliableMembers the members whose disks it has found too slow or full, possibly including this one
/// @param successors the voters that could lead next, best first; empty unless this member is the leader
/// @param expectsBetterSuccessor whether a voter with a higher priority than the first of those may be fit shortly
/// @param priorityObstacles why each peer with a higher priority does not lead; empty unless this member is the leader
public record Assessment(
        Probes probes,
        boolean hasStalledDisk,
        List<String> faults,
        List<Long> cutLinks,
        List<Long> stalledMembers,
        List<Long> unreliableMembers,
        List<Long> successors,
        boolean expectsBetterSuccessor,
        Map<Long, String> priorityObstacles) {
    public static final Assessment HEALTHY = new Assessment(
            new Probes(Verdict.PASS, Verdict.PASS, Verdict.PASS, false, false),
            false,
            List.of(),
            List.of(),
            List.of(),
            List.of(),
            List.of(),
            false,
            Map.of());

    /// The result of one check, from best to worst.
    public enum Verdict {
        PASS,
        /// A disk operation is overdue. A probe waits for it, as it does in etcd, because the disk may only be
        /// slow.
        PENDING,
        FAIL
    }

    /// What the member's probes report.
    ///
    /// @param liveness whether its backend completes its commits, without which etcd fails its liveness probes
    /// @param service whether a member of etcd would serve in its place
    /// @param durability whether it makes entries durable, and so counts towards the quorum
    /// @param isWithdrawn whether it has a fault that would stop writes if another member stopped
    /// @param isBacklogged whether a read of etcd would take about a request timeout in its place
    public record Probes(
            Verdict liveness, Verdict service, Verdict durability, boolean isWithdrawn, boolean isBacklogged) {
        /// Returns whether `/health` passes or waits.
        public boolean isHealthy() {
            return service != Verdict.FAIL && durability != Verdict.FAIL;
        }

        /// Returns whether `/readyz` passes or waits.
        public boolean isReady() {
            return isHealthy() && !isWithdrawn;
        }
    }
}
