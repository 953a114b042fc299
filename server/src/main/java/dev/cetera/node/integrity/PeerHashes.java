package dev.cetera.node.integrity;

import dev.cetera.api.etcdserverpb.HashKVResponse;
import dev.cetera.cluster.Member;
import dev.cetera.mvcc.KvHash;
import dev.cetera.node.CompletableFutures;
import dev.cetera.node.spi.PeerClient;
import dev.cetera.node.spi.PeerException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/// The responses of other members to a request for their hash at one revision. The checks that use it differ in whom
/// they query and in what they do about a mismatch. Immutable.
public record PeerHashes(List<PeerHash> peerHashes) {
    /// A peer's response, or the reason why there is none.
    public record PeerHash(
            Member member,
            @Nullable HashKVResponse hash,
            @Nullable PeerException failure) {}

    /// Queries the peers concurrently. The future never fails, and completes within a bounded time.
    public static CompletableFuture<PeerHashes> fetch(PeerClient client, List<Member> peers, long revision) {
        var pending = peers.stream()
                .map(peer -> client.hashKv(peer, revision)
                        .handle((hash, failure) ->
                                new PeerHash(peer, hash, failure == null ? null : PeerException.of(failure))))
                .toList();
        return CompletableFutures.all(pending).thenApply(PeerHashes::new);
    }

    /// Returns the IDs of this member and its peers by their hash. Omits the peers that have failed or have another
    /// compact revision, because their hashes cannot be compared.
    public SortedMap<Integer, List<Long>> membersByHash(long localHasher, KvHash localHash) {
        var byHash = new TreeMap<Integer, List<Long>>();
        byHash.put(localHash.hash(), new ArrayList<>(List.of(localHasher)));
        for (var peer : peerHashes) {
            var hash = peer.hash();
            if (hash != null && hash.getCompactRevision() == localHash.compactRevision()) {
                byHash.computeIfAbsent(hash.getHash(), _ -> new ArrayList<>())
                        .add(peer.member().id());
            }
        }
        return byHash;
    }

    /// Returns the hash that more than half of `members` have, or null if there is none.
    public static @Nullable Integer majority(Map<Integer, List<Long>> membersByHash, int members) {
        return membersByHash.entrySet().stream()
                .filter(group -> group.getValue().size() > members / 2)
                .map(Map.Entry::getKey)
                .findAny()
                .orElse(null);
    }
}
