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
    CompletableFuture<Boolean> allMatch(Predicate<PeerClient.Versions> predicate) {
        var result = CompletableFuture.completedFuture(true);
        for (var member : otherMembers()) {
            result = result.thenCombine(reportMatches(member, predicate), Boolean::logicalAnd);
        }
        return result;
    }

    /// Returns whether any other member's report satisfies the predicate.
    CompletableFuture<Boolean> anyMatch(Predicate<PeerClient.Versions> predicate) {
        var result = CompletableFuture.completedFuture(false);
        for (var member : otherMembers()) {
            result = result.thenCombine(reportMatches(member, predicate), Boolean::logicalOr);
        }
        return result;
    }

    private List<Member> otherMembers() {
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
