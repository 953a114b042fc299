package dev.cetera.node.bootstrap;

import dev.cetera.cluster.Member;
import dev.cetera.node.spi.PeerClient;
import dev.cetera.node.spi.PeerClient.ClusterView;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;

/// Finds the cluster in which a member's ID has run before, through a peer that calls it. That is the only way for a
/// member whose `--initial-cluster` names no other. Immutable; no method blocks.
public record FormerCluster(PeerClient peers, long clusterId, long memberId) {
    /// Fetches the member list of a caller from the first of its URLs that responds for this cluster.
    public CompletableFuture<Optional<ClusterView>> viewOf(List<String> peerUrls) {
        var result = CompletableFuture.completedFuture(Optional.<ClusterView>empty());
        for (var url : peerUrls) {
            result = result.thenCompose(found -> found.isPresent()
                    ? CompletableFuture.completedFuture(found)
                    : peers.members(url)
                            .handle((view, _) ->
                                    Optional.ofNullable(view).filter(other -> other.clusterId() == clusterId)));
        }
        return result;
    }

    /// Returns whether a caller's cluster has removed one of these members, none of which it lists. Fails if the
    /// caller responds at none of its URLs.
    public CompletableFuture<Boolean> hasRemovedAny(List<String> peerUrls, List<Long> ids) {
        var result = CompletableFuture.completedFuture(false);
        for (long id : ids) {
            result = result.thenCompose(
                    found -> found ? CompletableFuture.completedFuture(true) : hasRemoved(peerUrls, id));
        }
        return result;
    }

    private CompletableFuture<Boolean> hasRemoved(List<String> peerUrls, long id) {
        var result = peers.hasRemoved(peerUrls.getFirst(), id);
        for (var url : peerUrls.subList(1, peerUrls.size())) {
            result = result.exceptionallyCompose(_ -> peers.hasRemoved(url, id));
        }
        return result;
    }

    public boolean hasRunIn(ClusterView view) {
        return view.members().stream().anyMatch(member -> member.id() == memberId && member.hasRun());
    }

    /// Returns whether the voters that respond are a quorum without this member. IDs derive from URLs and the
    /// token, so a forgotten member of a cluster that was given up calls its successor too.
    public CompletableFuture<Boolean> hasQuorum(ClusterView view) {
        var voters = view.members().stream().filter(member -> !member.learner()).toList();
        var result = new CompletableFuture<Boolean>();
        var responding = new AtomicInteger();
        var queries = voters.stream()
                .filter(voter -> voter.id() != memberId)
                .map(voter -> viewOf(voter.peerUrls()).thenAccept(other -> {
                    if (other.filter(found -> lists(found, voter)).isPresent()
                            && 2 * responding.incrementAndGet() > voters.size()) {
                        result.complete(true); // without waiting for a voter that is down
                    }
                }))
                .toArray(CompletableFuture[]::new);
        var _ = CompletableFuture.allOf(queries).thenRun(() -> result.complete(false));
        return result;
    }

    private boolean lists(ClusterView view, Member voter) {
        return view.members().stream().anyMatch(member -> member.id() == voter.id());
    }
}
