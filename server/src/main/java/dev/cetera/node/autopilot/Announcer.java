package dev.cetera.node.autopilot;

import dev.cetera.api.ceterapb.KnownMember;
import dev.cetera.api.ceterapb.MemberReport;
import dev.cetera.loop.TimeSource;
import dev.cetera.node.bootstrap.ClusterHistory;
import dev.cetera.node.engine.MemberState;
import dev.cetera.node.spi.PeerClient;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/// Makes the cluster known at the peer URLs of its former members and of `--join`. Raft does not dial them, so a
/// member that starts empty there would otherwise bootstrap a second cluster.
///
/// [#tick] is confined to one thread; the requests complete on any.
final class Announcer {
    /// Several rounds fit into the two election timeouts for which an initial member listens before it bootstraps.
    private static final int ROUNDS_PER_ELECTION = 2;

    private final MemberState state;
    private final PeerClient peerClient;
    private final Set<String> inFlight = ConcurrentHashMap.newKeySet();
    private long nextRoundNanos;

    Announcer(MemberState state, TimeSource time, PeerClient peerClient) {
        this.state = state;
        this.peerClient = peerClient;
        this.nextRoundNanos = time.nanos();
    }

    void tick(long now, ClusterHistory history) {
        if (now - nextRoundNanos < 0) {
            return;
        }
        nextRoundNanos = now + state.config().electionNanos() / ROUNDS_PER_ELECTION;
        for (var knownMember : history.members()) {
            var url = knownMember.getPeerURL();
            if (isFormerMember(knownMember) && inFlight.add(url)) {
                var _ = peerClient
                        .report(url)
                        .thenCompose(report -> isRelated(report, url, history)
                                ? peerClient.announce(url, state.config().peerUrls())
                                : CompletableFuture.completedFuture(null))
                        .whenComplete((_, _) -> inFlight.remove(url));
            }
        }
    }

    private boolean isFormerMember(KnownMember knownMember) {
        return state.membership().members().stream()
                .noneMatch(member -> member.peerUrls().contains(knownMember.getPeerURL()));
    }

    /// Returns whether the process at a URL waits to start, and may be a member of this cluster.
    private static boolean isRelated(MemberReport report, String url, ClusterHistory history) {
        return report.getState() != MemberReport.State.RUNNING
                && !history.hasDifferentToken(report.getTokenHashesList())
                && (history.isOnlyJoinUrl(List.of(url))
                        || history.hasMember(report.getName(), List.of(url))
                        || history.overlaps(ClusterHistory.ofInitialCluster(report.getInitialCluster())));
    }
}
