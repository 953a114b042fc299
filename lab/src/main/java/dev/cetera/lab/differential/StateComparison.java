package dev.cetera.lab.differential;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/// Compares the state of every running member of both clusters with that of the all-Go leader.
///
/// Confined to the thread of its [Replay].
final class StateComparison {
    /// The number of comparisons before a difference counts. Compaction and lease removal run in the background, so
    /// a difference may be transient.
    private static final int ATTEMPTS = 8;

    private static final Duration PAUSE = Duration.ofMillis(300);
    private static final int REPORTED_ITEMS = 6;

    private final Topology topology;
    private final Deployment mixed;
    private final Deployment reference;

    StateComparison(Topology topology, Deployment mixed, Deployment reference) {
        this.topology = topology;
        this.mixed = mixed;
        this.reference = reference;
    }

    /// Checks the members of both clusters.
    ///
    /// @throws ReplayException if a member differs or has crashed
    void checkBoth() {
        checkReference();
        check(mixed);
    }

    /// Checks the members of the all-Go cluster.
    ///
    /// @throws ReplayException if they differ from each other, or one has crashed
    void checkReference() {
        check(reference);
    }

    private void check(Deployment cluster) {
        cluster.processes().checkForCrash();
        if (!topology.hasQuorum()) {
            return;
        }
        ReplayException difference = findDifference(cluster);
        for (int attempt = 1; difference != null && attempt < ATTEMPTS; attempt++) {
            LockSupport.parkNanos(PAUSE.toNanos());
            difference = findDifference(cluster);
        }
        if (difference != null) {
            throw difference;
        }
    }

    private @Nullable ReplayException findDifference(Deployment cluster) {
        int leader = topology.leader();
        MemberState expected = MemberState.read(reference, leader, topology);
        for (int member : topology.running()) {
            if (cluster == reference && member == leader) {
                continue;
            }
            MemberState actual = MemberState.read(cluster, member, topology);
            List<String> names = actual.differingItems(expected);
            if (!names.isEmpty()) {
                var details = new StringBuilder(
                        "m" + member + " (" + cluster.processes().server(member) + ")");
                details.append(" differs from m").append(leader).append(" of the all-Go cluster");
                for (String name : names.subList(0, Math.min(names.size(), REPORTED_ITEMS))) {
                    details.append("\n  ").append(name);
                    details.append("\n    found:    ").append(actual.items().getOrDefault(name, "nothing"));
                    details.append("\n    expected: ").append(expected.items().getOrDefault(name, "nothing"));
                }
                String kind = names.getFirst().split(" ", -1)[0];
                return cluster.processes().failure(Finding.Kind.STATE, kind, details.toString());
            }
        }
        return null;
    }
}
