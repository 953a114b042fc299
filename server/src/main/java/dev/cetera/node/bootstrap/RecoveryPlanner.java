package dev.cetera.node.bootstrap;

import dev.cetera.api.ceterapb.MemberReport;
import dev.cetera.cluster.Member;
import dev.cetera.node.CompletableFutures;
import dev.cetera.node.spi.PeerClient;
import dev.cetera.node.spi.PeerException;
import dev.cetera.recovery.PeerState;
import dev.cetera.recovery.RecoveryPlan;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/// Plans the recovery of a running member. It queries the others twice, because one that restarts is silent for a
/// moment, and because members follow a lost leader for a while. Immutable; no method blocks.
///
/// @param afterPause runs a task after [#PAUSE_ELECTIONS] election timeouts
public record RecoveryPlanner(
        Supplier<MemberReport> self, Supplier<List<Member>> members, PeerClient peers, Executor afterPause) {
    public static final int PAUSE_ELECTIONS = 3;

    /// A busy member may miss the timeout of a query.
    private static final int MAX_ATTEMPTS = 3;

    public CompletableFuture<RecoveryPlan> plan(long revisionBump) {
        // A member that yields does so at once, before the other's recovery removes it.
        return plan(revisionBump, Map.of())
                .thenCompose(first -> first.prefersAnother()
                        ? CompletableFuture.completedFuture(first)
                        : CompletableFuture.supplyAsync(first::peers, afterPause)
                                .thenCompose(earlier -> plan(revisionBump, earlier)));
    }

    private CompletableFuture<RecoveryPlan> plan(long revisionBump, Map<Long, PeerState> earlier) {
        var report = self.get();
        var listed = members.get();
        return query(peers, PeerState.peersOf(report.getID(), listed)).thenApply(states -> {
            var merged = new HashMap<>(earlier);
            states.forEach((id, state) -> merged.merge(id, state, PeerState::updatedBy));
            return new RecoveryPlan(report, listed, merged, revisionBump);
        });
    }

    /// Returns the states of members by their IDs. The future never fails.
    static CompletableFuture<Map<Long, PeerState>> query(PeerClient peers, List<Member> members) {
        var queries = members.stream()
                .map(member -> query(peers, member, MAX_ATTEMPTS))
                .toList();
        return CompletableFutures.all(queries).thenApply(states -> {
            var byId = new HashMap<Long, PeerState>();
            for (int i = 0; i < members.size(); i++) {
                byId.put(members.get(i).id(), states.get(i));
            }
            return byId;
        });
    }

    private static CompletableFuture<PeerState> query(PeerClient peers, Member member, int attempts) {
        return peers.report(member)
                .thenApply(PeerState::of)
                .exceptionallyCompose(error -> PeerState.probe(
                        member, String.valueOf(PeerException.of(error).getMessage()), peers::isListening))
                .thenCompose(state -> state.mayBeRunning() && attempts > 1
                        ? query(peers, member, attempts - 1).thenApply(state::updatedBy)
                        : CompletableFuture.completedFuture(state));
    }
}
