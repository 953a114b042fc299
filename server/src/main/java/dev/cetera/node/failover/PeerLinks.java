package dev.cetera.node.failover;

import dev.cetera.raft.ConfState;
import dev.cetera.raft.Message;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Tracks which peers this member exchanges messages with, and which they report to reach. Confined to the "raft" loop.
final class PeerLinks {
    /// A tick before any timeout.
    private static final long NEVER = Integer.MIN_VALUE;

    /// The ticks of the latest events on one link.
    private static final class Link {
        long heard = NEVER;
        long raftHeard = NEVER;
        long reported = NEVER;

        /// When the peer last did not report that it misses this member's messages.
        long acknowledged = NEVER;

        /// When the link was last not cut.
        long intact;

        /// Whether the peer's process seems to be gone.
        boolean isDown;

        @Nullable
        HealthReport report;
    }

    private final long self;
    private final int timeoutTicks;
    private final Map<Long, Link> links = new TreeMap<>();
    private ConfState conf = ConfState.NONE;
    private long now;

    PeerLinks(long self, int timeoutTicks) {
        this.self = self;
        this.timeoutTicks = timeoutTicks;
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

    void onDisconnected(long peer) {
        var link = links.get(peer);
        if (link != null) {
            link.isDown = true;
        }
    }

    void tick(ConfState current) {
        now++;
        if (!current.equals(conf)) {
            conf = current;
            var ids = new ArrayList<>(current.voters());
            ids.addAll(current.votersOutgoing());
            ids.addAll(current.learners());
            ids.removeIf(id -> id == self);
            links.keySet().retainAll(ids);
            ids.forEach(id -> links.computeIfAbsent(id, _ -> new Link()).intact = now);
        }
        links.forEach((id, link) -> {
            if (isConnected(id) || !anyReport(report -> report.connected().contains(id))) {
                link.intact = now;
            }
        });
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

    boolean isConnected(long member) {
        return silentTicks(member) < timeoutTicks;
    }

    /// Returns the ticks for which another member has reached `peer` while this one has not.
    long cutTicks(long peer) {
        var link = links.get(peer);
        return link == null ? 0 : now - link.intact;
    }

    /// Returns the latest report of a peer, or null if it has sent none within the timeout.
    @Nullable
    HealthReport report(long peer) {
        var link = links.get(peer);
        return link == null ? null : freshReport(link);
    }

    private @Nullable HealthReport freshReport(Link link) {
        return now - link.reported < timeoutTicks ? link.report : null;
    }

    boolean anyReport(Predicate<HealthReport> test) {
        return links.values().stream().map(this::freshReport).anyMatch(report -> report != null && test.test(report));
    }

    HealthReport ownReport(boolean isServing, boolean canLead) {
        var heard = new ArrayList<Long>();
        var connected = new ArrayList<Long>();
        links.forEach((id, link) -> {
            if (!link.isDown && now - link.heard < timeoutTicks) {
                heard.add(id);
                // A peer without reports is silent towards all but the leader, so no other member can compare.
                if (isConnected(id) && freshReport(link) != null) {
                    connected.add(id);
                }
            }
        });
        return new HealthReport(isServing, canLead, heard, connected);
    }
}
