package dev.cetera.node.failover;

import dev.cetera.raft.ConfState;
import dev.cetera.raft.Message;
import dev.cetera.raft.Raft;
import dev.cetera.raft.Role;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Tracks which peers this member exchanges messages with, and which they report to reach.
///
/// Confined to the "raft" loop, except [#onPartialMessage].
final class PeerLinks {
    /// A tick before any timeout.
    private static final long NEVER = Integer.MIN_VALUE;

    /// The ticks of the latest events on one link.
    private final class Link {
        long heard = NEVER;
        long raftHeard = NEVER;
        long reported = NEVER;

        /// When the peer last did not report that it misses this member's messages.
        long acknowledged = NEVER;

        /// When the link was last not cut.
        long intact = now;

        /// For a learner: when either all followers or none last reached it.
        long reachedEqually = now;

        /// When one of its ends was last the leader.
        long led = NEVER;

        /// Whether the peer's process seems to be gone.
        boolean isDown;

        boolean wasUpWhenRefused;

        /// At the leader: the ticks for which the peer has lacked entries and acknowledged none.
        final StallCounter unacknowledged = new StallCounter();

        long match;
        final OverdueSyncs acknowledgments = new OverdueSyncs(thresholds.election(), thresholds);

        @Nullable
        HealthReport report;
    }

    private final long self;
    private final Thresholds thresholds;
    private final Map<Long, Link> links = new TreeMap<>();
    private final Set<Long> partialSenders = ConcurrentHashMap.newKeySet();
    private ConfState conf = ConfState.NONE;
    private long now;

    /// The longest link timeout of any member, because one with a longer election timeout reports less often.
    private int timeoutTicks;

    PeerLinks(long self, Thresholds thresholds) {
        this.self = self;
        this.thresholds = thresholds;
        this.timeoutTicks = thresholds.linkTimeout();
    }

    void onMessage(Message message) {
        var link = links.get(message.from());
        if (link == null) {
            return;
        }
        link.heard = now;
        link.isDown = false;
        if (message instanceof Message.Health health) {
            link.report = HealthReport.decode(health.report());
            link.reported = now;
        } else {
            link.raftHeard = now;
        }
        var report = freshReport(link);
        boolean isResponse = message instanceof Message.ReadIndexReply || message instanceof Message.HeartbeatReply;
        if (report == null || isResponse || report.heard().contains(self)) {
            link.acknowledged = now;
        }
    }

    void onPartialMessage(long peer) {
        partialSenders.add(peer);
    }

    /// The peer's heartbeats and reports wait behind a large message, so its last report still stands.
    private void refresh(Link link) {
        var report = freshReport(link);
        link.heard = now;
        link.raftHeard = now;
        if (report != null) {
            link.reported = now;
        }
        if (report == null || report.heard().contains(self)) {
            link.acknowledged = now;
        }
    }

    void onDisconnected(long peer) {
        var link = links.get(peer);
        if (link != null) {
            link.isDown = true;
            // A follower hears nothing from another that sends no reports.
            link.wasUpWhenRefused = link.report == null || now - link.heard < 2L * timeoutTicks;
        }
    }

    void tick(Raft raft) {
        for (var senders = partialSenders.iterator(); senders.hasNext(); ) {
            var link = links.get(senders.next());
            senders.remove();
            if (link != null) {
                refresh(link);
            }
        }
        now++;
        timeoutTicks = links.values().stream()
                .mapToInt(link -> link.report == null ? 0 : link.report.linkTimeoutMillis() / thresholds.tickMillis())
                .reduce(thresholds.linkTimeout(), Math::max);
        var current = raft.confState();
        boolean isLeader = raft.status().role() == Role.LEADER;
        if (!current.equals(conf)) {
            conf = current;
            var ids = new ArrayList<>(current.voters());
            ids.addAll(current.votersOutgoing());
            ids.addAll(current.learners());
            ids.removeIf(id -> id == self);
            links.keySet().retainAll(ids);
            ids.forEach(id -> links.computeIfAbsent(id, _ -> new Link()));
        }
        links.forEach((id, link) -> {
            long match = raft.matchIndex(id);
            boolean lacksEntries = isLeader && match < raft.lastIndex();
            link.unacknowledged.tick(lacksEntries, match);
            link.acknowledgments.tick(lacksEntries, match != link.match);
            link.match = match;
            link.led = isLeader || id == raft.status().leader() ? now : link.led;
            if (isConnected(id) || !anyReport(report -> report.connected().contains(id))) {
                link.intact = now;
            }
            if (!conf.learners().contains(id)
                    || isReachedEqually(id, raft.status().leader())) {
                link.reachedEqually = now;
            }
        });
    }

    /// The leader's links do not count, because they are of no use once it has stopped.
    private boolean isReachedEqually(long learner, long leader) {
        boolean isReached = connected().contains(learner);
        return conf.voters().stream()
                .filter(id -> id != leader)
                .flatMap(id -> Stream.ofNullable(report(id)))
                .allMatch(report -> report.connected().contains(learner) == isReached);
    }

    /// Returns the learners that this member, as a follower, and another follower lastingly disagree about reaching.
    /// Their reports also differ for a moment whenever a learner starts or stops.
    List<Long> cutLearners() {
        return links.entrySet().stream()
                .filter(entry -> now - entry.getValue().reachedEqually > thresholds.settle())
                .map(Map.Entry::getKey)
                .toList();
    }

    List<Long> peers() {
        return List.copyOf(links.keySet());
    }

    /// Returns the ticks since messages last passed in both directions; 0 for this member, or one that it does not
    /// know.
    long silentTicks(long member) {
        var link = links.get(member);
        return link == null ? 0 : now - link.acknowledged;
    }

    /// Like [#silentTicks], for raft's own messages.
    long raftSilentTicks(long member) {
        var link = links.get(member);
        return link == null ? 0 : now - Math.min(link.raftHeard, link.acknowledged);
    }

    /// Returns the ticks for which `peer` has lacked entries and acknowledged none; 0 unless this member leads.
    long unacknowledgedTicks(long peer) {
        var link = links.get(peer);
        return link == null ? 0 : link.unacknowledged.ticks();
    }

    /// Returns whether `peer` keeps needing over an election timeout to acknowledge this leader's entries.
    boolean acknowledgesLate(long peer) {
        var link = links.get(peer);
        return link != null && link.acknowledgments.isLasting();
    }

    /// Returns whether `peer` needed over an election timeout to acknowledge this leader's latest entries.
    boolean wasLastAcknowledgmentLate(long peer) {
        var link = links.get(peer);
        return link != null && link.acknowledgments.wasLastOverdue();
    }

    /// Returns whether the peer's process seems to have ended. A connection that fails after a silence shows
    /// nothing.
    boolean hasExited(long peer) {
        var link = links.get(peer);
        return link != null && link.isDown && link.wasUpWhenRefused;
    }

    boolean isConnected(long member) {
        return silentTicks(member) < timeoutTicks;
    }

    /// Returns the ticks for which another member has reached `peer` while this one has not.
    long cutTicks(long peer) {
        var link = links.get(peer);
        return link == null ? 0 : now - link.intact;
    }

    /// Returns whether the link is cut. A peer that has just started gets longer, because it may connect to another
    /// member first.
    boolean isCut(long peer) {
        long cutTicks = cutTicks(peer);
        boolean wasConnected = silentTicks(peer) - cutTicks <= thresholds.election();
        return cutTicks > (wasConnected ? thresholds.cutDelay() : thresholds.settle());
    }

    /// Returns whether one end of the link has been the leader since messages last passed.
    boolean wasLeaderCut(long peer) {
        var link = links.get(peer);
        return link != null && link.led > link.acknowledged;
    }

    /// Returns the latest report of a peer, or null if it has sent none within the timeout.
    @Nullable
    HealthReport report(long peer) {
        var link = links.get(peer);
        return link == null ? null : freshReport(link);
    }

    /// Returns the priority in a peer's latest report, however old, or null if it has reported none.
    @Nullable
    Integer lastPriority(long peer) {
        var link = links.get(peer);
        return link == null || link.report == null
                ? null
                : link.report.candidacy().priority();
    }

    private @Nullable HealthReport freshReport(Link link) {
        return now - link.reported < timeoutTicks ? link.report : null;
    }

    Map<Long, HealthReport> reports() {
        var reports = new TreeMap<Long, HealthReport>();
        links.forEach((id, link) -> reports.compute(id, (_, _) -> freshReport(link)));
        return reports;
    }

    boolean anyReport(Predicate<HealthReport> test) {
        return links.values().stream()
                .flatMap(link -> Stream.ofNullable(freshReport(link)))
                .anyMatch(test);
    }

    /// Returns the peers from which this member receives messages.
    List<Long> heard() {
        return links.entrySet().stream()
                .filter(entry -> !entry.getValue().isDown && now - entry.getValue().heard < timeoutTicks)
                .map(Map.Entry::getKey)
                .toList();
    }

    /// Returns those of [#heard] that report to receive this member's messages. A peer without reports is silent
    /// towards all but the leader, so no other member could compare.
    List<Long> connected() {
        return heard().stream()
                .filter(id -> isConnected(id) && report(id) != null)
                .toList();
    }
}
