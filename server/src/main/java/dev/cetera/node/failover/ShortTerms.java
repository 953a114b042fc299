package dev.cetera.node.failover;

import dev.cetera.raft.Status;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// Doubles the wait of a preferred peer for each of its terms that a fault ends before the first wait has passed. A
/// term that lasts as long resets it. Confined to the "raft" loop.
///
/// Some faults show only under load, or only in a leader. Such a member is fit throughout each wait, and with a fixed
/// wait its terms would renew every longer lease for ever. Each member counts for itself, so the count outlasts a
/// crash of that peer.
final class ShortTerms {
    /// Prevents an overflow. The wait is then longer than any lease.
    private static final int MAX_DOUBLINGS = 30;

    /// The consecutive short terms of a peer, and why the last one ended.
    private record Series(int count, String cause) {}

    private final long firstWaitTicks;
    private final PeerLinks links;
    private final Map<Long, Series> series = new HashMap<>();

    /// The last known leader, and the ticks for which this member has known it as such.
    private long leader;

    private long leaderTicks;

    /// False for the first leader that this member knows, which may have led for any time before.
    private boolean isStartKnown;

    ShortTerms(long firstWaitTicks, PeerLinks links) {
        this.firstWaitTicks = firstWaitTicks;
        this.links = links;
    }

    /// Observes who leads.
    ///
    /// @param transferTerm the latest term that a transfer has begun
    void tick(Status status, long transferTerm) {
        if (status.leader() == 0) {
            return;
        }
        if (status.leader() != leader) {
            if (isStartKnown && leaderTicks < firstWaitTicks) {
                var cause = findCause(status.term() == transferTerm);
                if (cause != null) {
                    series.put(leader, new Series(count(leader) + 1, cause));
                }
            }
            series.keySet().retainAll(links.peers());
            isStartKnown = leader != 0;
            leader = status.leader();
            leaderTicks = 0;
        }
        if (++leaderTicks == firstWaitTicks) {
            series.remove(leader);
        }
    }

    /// Returns null for a transfer without a fault: that of an operator, of a stop, or to a higher priority.
    private @Nullable String findCause(boolean isTransfer) {
        var report = links.report(leader);
        if (report != null && report.candidacy().wouldHandOver()) {
            return "its disk was too slow or full";
        } else if (!isTransfer) {
            return "it failed or lost its quorum";
        }
        return report != null && report.reaches(leader, links.connected()) ? null : "it lost a link";
    }

    private int count(long peer) {
        var known = series.get(peer);
        return known == null ? 0 : known.count();
    }

    /// Returns the ticks for which a peer must be fit before a leader yields to it.
    long waitTicks(long peer) {
        return firstWaitTicks << Math.min(count(peer), MAX_DOUBLINGS);
    }

    /// Returns a clause that explains a longer wait, or an empty text.
    String describe(long peer) {
        var known = series.get(peer);
        return known == null ? "" : ", after a short term in which " + known.cause();
    }
}
