package dev.cetera.node.raft;

import dev.cetera.cluster.Member;
import dev.cetera.cluster.Membership;
import dev.cetera.node.spi.PeerClient;
import dev.cetera.node.spi.PeerException;
import dev.cetera.node.spi.RaftTransport;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;

/// Fetches the member lists of peers for the [VoteGuard], from the endpoint that etcd serves too. Thread-safe; no
/// method blocks.
///
/// @param raftLoop receives the results
public record MemberLists(
        long clusterId,
        Supplier<Membership> members,
        RaftTransport transport,
        PeerClient client,
        Consumer<RaftLoop.Input> raftLoop) {

    /// Returns the IDs of the members whose URLs are known.
    List<Long> knownIds() {
        return known().map(Member::id).distinct().toList();
    }

    /// Queries a peer at all its URLs at once, because those in a new log may be outdated.
    void fetch(long peer) {
        var listedUrls = known().filter(member -> member.id() == peer).flatMap(member -> member.peerUrls().stream());
        for (var url : Stream.concat(listedUrls, transport.announcedUrls(peer).stream())
                .distinct()
                .toList()) {
            var _ = client.members(url).whenComplete((view, error) -> {
                if (error != null) {
                    raftLoop.accept(new RaftLoop.Input.MemberListFailed(
                            peer, String.valueOf(PeerException.of(error).getMessage())));
                } else if (view.clusterId() == clusterId) {
                    raftLoop.accept(new RaftLoop.Input.MemberList(peer, view.members()));
                }
            });
        }
    }

    private Stream<Member> known() {
        return Stream.concat(members.get().members().stream(), transport.knownRemotes().stream());
    }
}
