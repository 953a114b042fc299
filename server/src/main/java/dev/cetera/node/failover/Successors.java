package dev.cetera.node.failover;

import dev.cetera.node.spi.RaftTransport;
import dev.cetera.raft.Raft;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/// Ranks the voters as the next leader: by their fitness, by whether their last acknowledgment was in time, by the
/// preferences of [PriorityPolicy], by whether they have the committed entries, and then as etcd does, by how long they
/// have been connected. Confined to the "raft" loop.
final class Successors {
    /// The ticks within which a healthy follower responds.
    private static final int PROMPT_TICKS = 2;

    /// From best to worst.
    private enum Fitness {
        FIT,
        /// It makes entries durable, but has a slow disk, a backlog or a cut link.
        IMPAIRED,
        UNRESPONSIVE
    }

    private final PeerLinks links;
    private final RaftTransport transport;
    private final Thresholds thresholds;
    private Map<Long, Integer> preferences = Map.of();

    Successors(PeerLinks links, RaftTransport transport, Thresholds thresholds) {
        this.links = links;
        this.transport = transport;
        this.thresholds = thresholds;
    }

    /// Sets the order among voters of equal fitness. A higher value ranks first, and the default is 0.
    void setPreferences(Map<Long, Integer> newPreferences) {
        preferences = newPreferences;
    }

    /// Returns the other voters, best first. Only the leader knows enough for this.
    List<Long> ranking(Raft raft) {
        long commit = raft.status().commit();
        return links.peers().stream()
                .filter(raft.confState().voters()::contains)
                .sorted(Comparator.comparing(this::fitness)
                        .thenComparing(links::wasLastAcknowledgmentLate)
                        .thenComparingInt(id -> -preferences.getOrDefault(id, 0))
                        .thenComparing(id -> raft.matchIndex(id) < commit)
                        .thenComparingLong(id -> transport.activeSince(id).orElse(Long.MAX_VALUE)))
                .toList();
    }

    /// Returns the voters of [#ranking] that have no known fault.
    Stream<Long> fit(Raft raft) {
        return ranking(raft).stream().filter(this::isFit);
    }

    boolean isFit(long peer) {
        return fitness(peer) == Fitness.FIT;
    }

    boolean isUnresponsive(long peer) {
        return fitness(peer) == Fitness.UNRESPONSIVE;
    }

    /// Returns whether a peer reports that it could lead, and is connected to all of `members`.
    boolean reportsReaching(long peer, List<Long> members) {
        var report = links.report(peer);
        return report != null && report.canLead() && report.reaches(peer, members);
    }

    private Fitness fitness(long peer) {
        var report = links.report(peer);
        long delayTicks = Math.max(links.raftSilentTicks(peer), links.unacknowledgedTicks(peer));
        if (delayTicks >= thresholds.election()
                || (report != null && report.stalled().contains(peer))) {
            return Fitness.UNRESPONSIVE;
        }
        boolean isFit = delayTicks <= PROMPT_TICKS && (report == null || reportsReaching(peer, links.connected()));
        return isFit ? Fitness.FIT : Fitness.IMPAIRED;
    }
}
