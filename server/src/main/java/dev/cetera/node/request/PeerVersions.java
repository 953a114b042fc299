package dev.cetera.node.request;

import dev.cetera.cluster.Member;
import dev.cetera.node.engine.MemberState;
import dev.cetera.node.spi.PeerClient;
import dev.cetera.node.spi.RaftTransport;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;

/// Fetches the other members' versions, without caching. Members that are not connected are not waited for and report
/// no version.
///
/// Thread-safe: stateless.
record PeerVersions(MemberState state, RaftTransport transport, PeerClient peerClient) {

    /// Returns whether every other member's report satisfies the predicate.
    CompletableFuture<Boolean> all(Predicate<PeerClient.Versions> predicate) {
        var all = CompletableFuture.completedFuture(true);
        for (var member : others()) {
            all = all.thenCombine(reportMatches(member, predicate), Boolean::logicalAnd);
        }
        return all;
    }

    /// Returns whether any other member's report satisfies the predicate.
    CompletableFuture<Boolean> any(Predicate<PeerClient.Versions> predicate) {
        var any = CompletableFuture.completedFuture(false);
        for (var member : others()) {
            any = any.thenCombine(reportMatches(member, predicate), Boolean::logicalOr);
        }
        return any;
    }

    private List<Member> others() {
        return state.membership().members().stream()
                .filter(member -> member.id() != state.memberId())
                .toList();
    }

    private CompletableFuture<Boolean> reportMatches(Member member, Predicate<PeerClient.Versions> predicate) {
        if (transport.activeSince(member.id()).isEmpty()) {
            return CompletableFuture.completedFuture(false);
        }
        return peerClient.versions(member).handle((versions, _) -> versions != null && predicate.test(versions));
    }
}
