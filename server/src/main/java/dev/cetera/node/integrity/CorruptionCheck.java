package dev.cetera.node.integrity;

import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.HashKVResponse;
import dev.cetera.cluster.MemberId;
import dev.cetera.cluster.Membership;
import dev.cetera.golang.GoDuration;
import dev.cetera.logs.Log;
import dev.cetera.mvcc.KvHash;
import dev.cetera.node.Callback;
import dev.cetera.node.CompletableFutures;
import dev.cetera.node.StartException;
import dev.cetera.node.integrity.PeerHashes.PeerHash;
import dev.cetera.node.spi.MemberConfig;
import dev.cetera.node.spi.PeerClient;
import dev.cetera.version.Feature;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;

/// Compares the hash of this member's keys with those of the other members at one revision: once before it serves
/// clients ([#initialCheck]), and periodically while it is the leader ([#periodicCheck]). The leader can also compare
/// the hashes that compactions have computed ([#compactHashCheck]), which needs no scan.
///
/// The periodic check hashes the leader's keys, requests the peers' hashes at the same revision, does a linearizable
/// read and hashes again. It raises the alarm through the log, so all members stop changing keys at the same entry.
///
/// Thread-safe: uses atomics and never blocks.
public final class CorruptionCheck {
    private static final Log LOG = Log.of("etcdserver");

    private final long memberId;
    private final Supplier<Membership> members;
    private final PeerClient peerClient;
    private final LocalState localState;
    private final long timeoutNanos;
    private final AtomicBoolean running = new AtomicBoolean();
    private final AtomicBoolean comparingCompactions = new AtomicBoolean();

    /// The newest compaction at which all members had the same hash.
    private volatile long agreedCompactRevision;

    /// The local operations that a check needs.
    public interface LocalState {
        /// Hashes the keys at the current revision. This is slow, so it runs on another thread.
        CompletableFuture<KvHash> hash();

        /// Returns the hashes of the compactions after a revision, newest first.
        List<KvHash> compactionHashes(long afterRevision);

        void linearize(Callback<Long> callback);

        boolean isLeader();

        /// Returns whether a member may run a release with this feature although the cluster version lacks it.
        default boolean anyMemberMayHave(Feature feature) {
            return false;
        }

        /// Proposes a CORRUPT alarm for a member, on a best-effort basis.
        void raiseCorrupt(long member);
    }

    public CorruptionCheck(
            long memberId,
            Supplier<Membership> members,
            PeerClient peerClient,
            LocalState localState,
            MemberConfig config) {
        this.memberId = memberId;
        this.members = members;
        this.peerClient = peerClient;
        this.localState = localState;
        this.timeoutNanos = config.requestTimeoutNanos();
    }

    // Initial check

    /// Fails with a [StartException] if the local hash differs from a peer's at the same revision and compact
    /// revision. Skips peers that are unreachable or cannot hash that revision.
    public CompletableFuture<Void> initialCheck() {
        LOG.info(formatId(memberId) + " starting initial corruption check with timeout "
                + GoDuration.format(timeoutNanos) + "...");
        return localState
                .hash()
                .thenCompose(localHash -> fetchPeerHashes(localHash.revision()).thenAccept(peers -> {
                    long mismatches = peers.peerHashes().stream()
                            .filter(peerHash -> differsInitially(localHash, peerHash))
                            .count();
                    if (mismatches > 0) {
                        throw new CompletionException(
                                new StartException(formatId(memberId) + " found data inconsistency with peers"));
                    }
                    LOG.info(formatId(memberId) + " succeeded on initial corruption checking: no corruption");
                }));
    }

    private boolean differsInitially(KvHash localHash, PeerHash peerHash) {
        var hash = peerHash.hash();
        if (hash == null) {
            logUnavailableRevision(localHash, peerHash);
            return false;
        }
        if (hash.getHash() == localHash.hash() || !isComparable(localHash)) {
            return false;
        }
        var peer = formatId(peerHash.member().id());
        if (hash.getCompactRevision() != localHash.compactRevision()) {
            LOG.warning(formatId(memberId) + " cannot check hash of peer(" + peer
                    + "): peer has a different compact revision " + hash.getCompactRevision() + " (revision:"
                    + localHash.revision() + ")");
            return false;
        }
        LOG.error(formatId(memberId) + "'s hash " + formatHash(localHash.hash()) + " != " + peer + "'s hash "
                + formatHash(hash.getHash()) + " (revision " + localHash.revision() + ", peer revision "
                + hash.getHeader().getRevision() + ", compact revision " + localHash.compactRevision() + ")");
        return true;
    }

    private void logUnavailableRevision(KvHash localHash, PeerHash peerHash) {
        var failure = peerHash.failure();
        var refusal = failure == null ? null : failure.refusal();
        if (refusal != Refusal.FUTURE_REVISION && refusal != Refusal.COMPACTED) {
            return;
        }
        var urls = peerHash.member().peerUrls().stream()
                .map(url -> "\"" + url + "\"")
                .toList();
        LOG.warning(formatId(memberId) + " cannot check the hash of peer([" + String.join(" ", urls) + "]) at revision "
                + localHash.revision() + ": "
                + (refusal == Refusal.FUTURE_REVISION ? "peer is lagging behind" : "local node is lagging behind")
                + "(\""
                + refusal.text() + "\")");
    }

    // Periodic check on the leader

    /// Runs one comparison, unless this member is not the leader or the previous comparison is still running.
    public void periodicCheck() {
        if (!localState.isLeader() || !running.compareAndSet(false, true)) {
            return;
        }
        LOG.debug("comparing the keys of all members");
        var _ = localState
                .hash()
                .thenCompose(before -> fetchPeerHashes(before.revision())
                        .thenCompose(peers -> CompletableFutures.of(localState::linearize)
                                .thenCompose(_ -> localState.hash())
                                .thenAccept(after -> compare(before, after, peers))))
                .whenComplete((_, error) -> {
                    running.set(false);
                    if (error != null) {
                        LOG.debug("check hash kv failed "
                                + CompletableFutures.unwrap(error).getMessage());
                    }
                });
    }

    /// Compares the hashes, and raises the alarm for at most one member per round: the first with a mismatch.
    private void compare(KvHash before, KvHash after, PeerHashes peers) {
        var suspects = new ArrayList<Long>();
        if (after.hash() != before.hash()
                && after.revision() == before.revision()
                && after.compactRevision() == before.compactRevision()) {
            LOG.warning("mismatched hashes " + formatHash(before.hash()) + " and " + formatHash(after.hash())
                    + " for revision " + before.revision());
            suspects.add(memberId);
        }
        for (var peerHash : peers.peerHashes()) {
            var hash = peerHash.hash();
            if (hash != null && isSuspicious(before, after, peerHash.member().id(), hash)) {
                suspects.add(peerHash.member().id());
            }
        }
        if (!suspects.isEmpty()) {
            localState.raiseCorrupt(suspects.getFirst());
        }
    }

    private boolean isSuspicious(KvHash before, KvHash after, long member, HashKVResponse hash) {
        boolean suspicious = false;
        long revision = hash.getHeader().getRevision();
        if (revision > after.revision()) {
            LOG.warning("revision " + revision + " from member " + formatId(member) + ", expected at most "
                    + after.revision());
            suspicious = true;
        }
        if (hash.getCompactRevision() > after.compactRevision()) {
            LOG.warning("compact revision " + hash.getCompactRevision() + " from member " + formatId(member)
                    + ", expected at most " + after.compactRevision());
            suspicious = true;
        }
        if (hash.getCompactRevision() == before.compactRevision()
                && hash.getHash() != before.hash()
                && isComparable(before)) {
            LOG.warning("hash " + formatHash(hash.getHash()) + " at revision " + before.revision() + " from member "
                    + formatId(member) + ", expected hash " + formatHash(before.hash()));
            suspicious = true;
        }
        return suspicious;
    }

    private boolean isComparable(KvHash localHash) {
        return !localHash.ambiguous()
                || !(Feature.EMPTY_STORE_HASH_SKIPPED.in(members.get().version())
                        || localState.anyMemberMayHave(Feature.EMPTY_STORE_HASH_SKIPPED));
    }

    // Compaction hashes

    /// Compares the compaction hashes that not all members have confirmed, unless this member is not the leader or
    /// the previous comparison is still running.
    public void compactHashCheck() {
        if (localState.isLeader() && comparingCompactions.compareAndSet(false, true)) {
            var _ = compareCompactions(localState.compactionHashes(agreedCompactRevision))
                    .whenComplete((_, _) -> comparingCompactions.set(false));
        }
    }

    /// Compares compactions from newest to oldest, until one shows a mismatch or all members confirm one.
    private CompletableFuture<Void> compareCompactions(List<KvHash> newestFirst) {
        if (newestFirst.isEmpty()) {
            LOG.info("finished compaction hash check");
            return CompletableFuture.completedFuture(null);
        }
        var localHash = newestFirst.getFirst();
        return fetchPeerHashes(localHash.revision())
                .thenCompose(peers -> compareCompactions(
                        isConclusive(localHash, peers) ? List.of() : newestFirst.subList(1, newestFirst.size())));
    }

    /// Raises the alarm for the members outside the majority, or for member 0 if no hash has a majority.
    private boolean isConclusive(KvHash localHash, PeerHashes peers) {
        var byHash = peers.membersByHash(memberId, localHash);
        int memberCount = peers.peerHashes().size() + 1;
        if (byHash.size() == 1) {
            boolean allAgree = byHash.firstEntry().getValue().size() == memberCount;
            if (allAgree) {
                agreedCompactRevision = localHash.revision();
                LOG.info("successfully checked hash on whole cluster at revision " + localHash.revision());
            }
            return allAgree;
        }
        byHash.forEach((hash, ids) ->
                LOG.error("Detected compaction hash mismatch at revision " + localHash.revision() + ": members "
                        + ids.stream().map(CorruptionCheck::formatId).toList() + " have hash " + formatHash(hash)));
        var majority = PeerHashes.majority(byHash, memberCount);
        if (majority != null) {
            byHash.remove(majority);
            byHash.values().forEach(ids -> ids.forEach(localState::raiseCorrupt));
        } else {
            localState.raiseCorrupt(0);
        }
        return true;
    }

    // Fetching hashes

    /// Fetches the hashes of all other members.
    private CompletableFuture<PeerHashes> fetchPeerHashes(long revision) {
        var requests = members.get().members().stream()
                .filter(member -> member.id() != memberId && !member.peerUrls().isEmpty())
                .toList();
        return PeerHashes.fetch(peerClient, requests, revision).thenApply(peers -> {
            peers.peerHashes().forEach(peerHash -> logFailure(peerHash, revision));
            return peers;
        });
    }

    /// Logs a failed hash request. The failure is from the last URL that was tried.
    private void logFailure(PeerHash peerHash, long revision) {
        var failure = peerHash.failure();
        if (failure != null) {
            LOG.warning(formatId(memberId) + " hash-kv error \"" + failure.getMessage() + "\" on peer \""
                    + peerHash.member().peerUrls().getLast() + "\" with revision " + revision);
        }
    }

    private static String formatId(long member) {
        return MemberId.text(member);
    }

    private static String formatHash(int hash) {
        return Integer.toUnsignedString(hash);
    }
}
