package dev.cetera.lab.upgrade;

import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.upgrade.GapWriter.Gap;
import dev.cetera.lab.upgrade.GapWriter.Routing;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/// One rolling upgrade of a three-member cluster under writes. One sticky client starts on each member. A fourth client
/// sends its puts round-robin, so it also reaches every member that is starting.
///
/// Confined to the thread that creates it.
final class RollingUpgrade {
    /// Puts that each client completes after a restart, before the next one.
    private static final int PUTS_BETWEEN_RESTARTS = 100;

    /// The program that leads while the cluster is mixed.
    enum MixedLeader {
        /// The followers are replaced first.
        OLD,
        /// The leader is replaced second, and hands over to the member that was replaced first.
        NEW
    }

    /// One restart.
    ///
    /// @param longestGap the longest gap of the sticky clients. The round-robin client's gap appears only in the
    ///     description, because it includes stalls of old members that the sticky clients have left
    record Step(String description, Duration longestGap) {}

    private final Cluster cluster;
    private final Program from;
    private final Program to;
    private final List<GapWriter> writers = new ArrayList<>();
    private final List<Step> steps = new ArrayList<>();

    /// Creates an upgrade of `cluster`, which must have three members that are not started yet.
    RollingUpgrade(Cluster cluster, Program from, Program to) {
        this.cluster = cluster;
        this.from = from;
        this.to = to;
    }

    List<Step> run(MixedLeader mixedLeader) throws IOException, InterruptedException {
        var members = cluster.start(Collections.nCopies(3, from)).members();
        try {
            for (int first = 0; first < members.size(); first++) {
                writers.add(new GapWriter(members, first, Routing.STICKY));
            }
            writers.add(new GapWriter(members, 0, Routing.ROUND_ROBIN));
            var _ = awaitPutsAndTakeGaps(); // warm-up
            var leader = cluster.leader();
            var followers = cluster.membersExcept(leader);
            restart(followers.getFirst(), to);
            if (mixedLeader == MixedLeader.NEW) {
                // etcd 3.2 has no MoveLeader, but a stopping leader transfers to the member that has been connected
                // longest.
                restart(followers.getLast(), from);
                restart(leader, to);
                restart(followers.getLast(), to);
            } else {
                restart(followers.getLast(), to);
                restart(leader, to);
            }
            return List.copyOf(steps);
        } finally {
            writers.forEach(GapWriter::close);
        }
    }

    private void restart(Member member, Program next) throws IOException, InterruptedException {
        var description = (cluster.leader() == member ? "leader " : "follower ")
                + member.program().name() + " -> " + next.name();
        member.terminate();
        member.launch(next);
        member.awaitHealthy(Cluster.WAIT_TIMEOUT);
        var gaps = awaitPutsAndTakeGaps();
        var text = new StringBuilder(
                description + ", then " + cluster.leader().program().name() + " leads");
        gaps.forEach((routing, gap) -> {
            var stalledMember = cluster.member(gap.member());
            text.append(routing == Routing.STICKY ? ": " : "; round-robin client: ")
                    .append(gap.length().toMillis())
                    .append(" ms at ")
                    .append(
                            stalledMember == member
                                    ? "that member"
                                    : stalledMember.program().name());
        });
        steps.add(new Step(
                text.toString(),
                Objects.requireNonNull(gaps.get(Routing.STICKY)).length()));
    }

    private Map<Routing, Gap> awaitPutsAndTakeGaps() {
        var targets = writers.stream()
                .map(writer -> writer.acknowledged() + PUTS_BETWEEN_RESTARTS)
                .toList();
        var gaps = new EnumMap<Routing, Gap>(Routing.class);
        for (int i = 0; i < writers.size(); i++) {
            var writer = writers.get(i);
            long target = targets.get(i);
            cluster.eventually("puts are acknowledged", () -> writer.acknowledged() >= target);
            gaps.merge(writer.routing(), writer.takeLongestGap(), Gap::max);
        }
        return gaps;
    }
}
