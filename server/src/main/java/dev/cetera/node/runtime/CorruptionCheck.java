package dev.cetera.node.runtime;

import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.HashKVResponse;
import dev.cetera.cluster.MemberId;
import dev.cetera.cluster.Membership;
import dev.cetera.golang.GoDuration;
import dev.cetera.logs.Log;
import dev.cetera.mvcc.KvHash;
import dev.cetera.node.BlockingExecutor;
import dev.cetera.node.Callback;
import dev.cetera.node.CompletableFutures;
import dev.cetera.node.StartException;
import dev.cetera.node.engine.Engine;
import dev.cetera.node.spi.MemberConfig;
import dev.cetera.node.spi.PeerClient;
import dev.cetera.node.task.PeerHashes;
import dev.cetera.node.task.PeerHashes.PeerHash;
import dev.cetera.version.Feature;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;

/// Compares the hash of this member's keys with those of the other members at one revision: once before it serves
/// clients ([#initial]), and periodically while it is the leader ([#round]). The leader can also compare the hashes
/// that compactions have computed ([#compactionRound]), which needs no scan.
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
    private volatile long agreedCompaction;

    /// The local operations that a check needs.
    interface LocalState {
        /// Hashes the keys at the current revision. This is slow, so it runs on another thread.
        CompletableFuture<KvHash> hash();

        /// Returns the hashes of the compactions after a revision, newest first.
        List<KvHash> compactionHashes(long afterRevision);

        void linearize(Callback<Long> callback);

        boolean leads();

        /// Returns whether a member may run a release with this feature although the cluster version lacks it.
        default boolean anyMemberMayHave(Feature feature) {
            return false;
        }

        /// Proposes a CORRUPT alarm for a member, on a best-effort basis.
        void raiseCorrupt(long member);
    }

    CorruptionCheck(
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

    /// Creates the check for an engine's keys.
    ///
    /// @param work the executor that computes hashes
    public static CorruptionCheck of(Engine engine, BlockingExecutor work) {
        var state = engine.state();
        var self = new LocalHasher(state, engine.consensus(), engine.proposer(), work);
        return new CorruptionCheck(
                state.memberId(), state::membership, engine.environment().peers(), self, state.config());
    }

    // Initial check

    /// Fails with a [StartException] if the local hash differs from a peer's at the same revision and compact
    /// revision. Skips peers that are unreachable or cannot hash that revision.
    public CompletableFuture<Void> initial() {
        LOG.info(id(memberId) + " starting initial corruption check with timeout " + GoDuration.text(timeoutNanos)
                + "...");
        return localState
                .hash()
                .thenCompose(own -> fetchPeerHashes(own.revision()).thenAccept(peers -> {
                    long different = peers.all().stream()
                            .filter(peerHash -> differsInitially(own, peerHash))
                            .count();
                    if (different > 0) {
                        throw new CompletionException(
                                new StartException(id(memberId) + " found data inconsistency with peers"));
                    }
                    LOG.info(id(memberId) + " succeeded on initial corruption checking: no corruption");
                }));
    }

    private boolean differsInitially(KvHash own, PeerHash peerHash) {
        var hash = peerHash.hash();
        if (hash == null) {
            logUnavailableRevision(own, peerHash);
            return false;
        }
        if (hash.getHash() == own.hash() || !isComparable(own)) {
            return false;
        }
        var peer = id(peerHash.member().id());
        if (hash.getCompactRevision() != own.compactRevision()) {
            LOG.warning(id(memberId) + " cannot check hash of peer(" + peer
                    + "): peer has a different compact revision " + hash.getCompactRevision() + " (revision:"
                    + own.revision() + ")");
            return false;
        }
        LOG.error(id(memberId) + "'s hash " + unsigned(own.hash()) + " != " + peer + "'s hash "
                + unsigned(hash.getHash()) + " (revision " + own.revision() + ", peer revision "
                + hash.getHeader().getRevision() + ", compact revision " + own.compactRevision() + ")");
        return true;
    }

    private void logUnavailableRevision(KvHash own, PeerHash peerHash) {
        var failure = peerHash.failure();
        var why = failure == null ? null : failure.refusal();
        if (why != Refusal.FUTURE_REVISION && why != Refusal.COMPACTED) {
            return;
        }
        var urls = peerHash.member().peerUrls().stream()
                .map(url -> "\"" + url + "\"")
                .toList();
        LOG.warning(id(memberId) + " cannot check the hash of peer([" + String.join(" ", urls) + "]) at revision "
                + own.revision() + ": "
                + (why == Refusal.FUTURE_REVISION ? "peer is lagging behind" : "local node is lagging behind") + "(\""
                + why.text() + "\")");
    }

    // Periodic check on the leader

    /// Runs one comparison, unless this member is not the leader or the previous comparison is still running.
    public void round() {
        if (!localState.leads() || !running.compareAndSet(false, true)) {
            return;
        }
        LOG.debug("comparing the keys of all members");
        var _ = localState
                .hash()
                .thenCompose(before -> fetchPeerHashes(before.revision())
                        .thenCompose(peers -> CompletableFutures.of(localState::linearize)
                                .thenCompose(_ -> localState.hash())
                                .thenAccept(after -> compare(before, after, peers))))
                .whenComplete((_, failed) -> {
                    running.set(false);
                    if (failed != null) {
                        LOG.debug("check hash kv failed "
                                + CompletableFutures.cause(failed).getMessage());
                    }
                });
    }

    /// Compares the hashes, and raises the alarm for at most one member per round: the first with a mismatch.
    private void compare(KvHash before, KvHash after, PeerHashes peers) {
        var suspects = new ArrayList<Long>();
        if (after.hash() != before.hash()
                && after.revision() == before.revision()
                && after.compactRevision() == before.compactRevision()) {
            LOG.warning("mismatched hashes " + unsigned(before.hash()) + " and " + unsigned(after.hash())
                    + " for revision " + before.revision());
            suspects.add(memberId);
        }
        for (var peerHash : peers.all()) {
            var hash = peerHash.hash();
            if (hash != null && suspicious(before, after, peerHash.member().id(), hash)) {
                suspects.add(peerHash.member().id());
            }
        }
        if (!suspects.isEmpty()) {
            localState.raiseCorrupt(suspects.getFirst());
        }
    }

    private boolean suspicious(KvHash before, KvHash after, long member, HashKVResponse hash) {
        boolean suspicious = false;
        long revision = hash.getHeader().getRevision();
        if (revision > after.revision()) {
            LOG.warning(
                    "revision " + revision + " from member " + id(member) + ", expected at most " + after.revision());
            suspicious = true;
        }
        if (hash.getCompactRevision() > after.compactRevision()) {
            LOG.warning("compact revision " + hash.getCompactRevision() + " from member " + id(member)
                    + ", expected at most " + after.compactRevision());
            suspicious = true;
        }
        if (hash.getCompactRevision() == before.compactRevision()
                && hash.getHash() != before.hash()
                && isComparable(before)) {
            LOG.warning("hash " + unsigned(hash.getHash()) + " at revision " + before.revision() + " from member "
                    + id(member) + ", expected hash " + unsigned(before.hash()));
            suspicious = true;
        }
        return suspicious;
    }

    private boolean isComparable(KvHash own) {
        return !own.ambiguous()
                || !(Feature.EMPTY_STORE_HASH_SKIPPED.in(members.get().version())
                        || localState.anyMemberMayHave(Feature.EMPTY_STORE_HASH_SKIPPED));
    }

    // Compaction hashes

    /// Compares the compaction hashes that not all members have confirmed, unless this member is not the leader or
    /// the previous comparison is still running.
    public void compactionRound() {
        if (localState.leads() && comparingCompactions.compareAndSet(false, true)) {
            var _ = compareCompactions(localState.compactionHashes(agreedCompaction))
                    .whenComplete((_, _) -> comparingCompactions.set(false));
        }
    }

    /// Compares compactions from newest to oldest, until one shows a mismatch or all members confirm one.
    private CompletableFuture<Void> compareCompactions(List<KvHash> newestFirst) {
        if (newestFirst.isEmpty()) {
            LOG.info("finished compaction hash check");
            return CompletableFuture.completedFuture(null);
        }
        var own = newestFirst.getFirst();
        return fetchPeerHashes(own.revision())
                .thenCompose(peers -> compareCompactions(
                        isConclusive(own, peers) ? List.of() : newestFirst.subList(1, newestFirst.size())));
    }

    /// Raises the alarm for the members outside the majority, or for member 0 if no hash has a majority.
    private boolean isConclusive(KvHash own, PeerHashes peers) {
        var byHash = peers.membersByHash(memberId, own);
        int memberCount = peers.all().size() + 1;
        if (byHash.size() == 1) {
            boolean allAgree = byHash.firstEntry().getValue().size() == memberCount;
            if (allAgree) {
                agreedCompaction = own.revision();
                LOG.info("successfully checked hash on whole cluster at revision " + own.revision());
            }
            return allAgree;
        }
        byHash.forEach((hash, ids) -> LOG.error("Detected compaction hash mismatch at revision " + own.revision()
                + ": members " + ids.stream().map(CorruptionCheck::id).toList() + " have hash " + unsigned(hash)));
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
        var others = members.get().members().stream()
                .filter(member -> member.id() != memberId && !member.peerUrls().isEmpty())
                .toList();
        return PeerHashes.fetch(peerClient, others, revision).thenApply(peers -> {
            peers.all().forEach(peerHash -> logFailure(peerHash, revision));
            return peers;
        });
    }

    /// Logs a failed hash request. The failure is from the last URL that was tried.
    private void logFailure(PeerHash peerHash, long revision) {
        var failure = peerHash.failure();
        if (failure != null) {
            LOG.warning(id(memberId) + " hash-kv error \"" + failure.getMessage() + "\" on peer \""
                    + peerHash.member().peerUrls().getLast() + "\" with revision " + revision);
        }
    }

    private static String id(long member) {
        return MemberId.text(member);
    }

    private static String unsigned(int hash) {
        return Integer.toUnsignedString(hash);
    }
}
