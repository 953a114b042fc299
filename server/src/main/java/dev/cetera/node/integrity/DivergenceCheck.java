package dev.cetera.node.integrity;

import dev.cetera.cluster.Member;
import dev.cetera.cluster.MemberId;
import dev.cetera.cluster.Membership;
import dev.cetera.logs.Log;
import dev.cetera.loop.TimeSource;
import dev.cetera.node.Callback;
import dev.cetera.node.CompletableFutures;
import dev.cetera.node.Progress;
import dev.cetera.node.spi.PeerClient;
import dev.cetera.node.spi.PeerException;
import dev.cetera.node.spi.RaftTransport;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Compares this member's revision and auth revision with those of the other voters, and reports when it differs from a
/// majority in several consecutive rounds.
///
/// Peers are rarely at the same index, and etcd does not report index and revisions atomically. A round therefore
/// brackets the peers' samples with two of its own, each taken after a linearizable read. Revisions never fall, so:
///
/// - No peer's revision may exceed the later sample, which covers every entry that any member had applied.
/// - A peer that has reached the index of the earlier sample must from then on have at least its revisions.
///
/// Both bounds are exact, and they coincide when no entry changes a revision during the round.
///
/// Thread-safe: an atomic admits one round at a time, and the other mutable fields belong to that round.
public final class DivergenceCheck {
    static final long INTERVAL_NANOS = 5_000_000_000L;

    /// The pause after a round that has found a difference from the majority.
    static final long REPEAT_NANOS = 500_000_000L;

    static final int ROUNDS = 3;

    /// The maximum backoff for a peer that cannot be queried. Retries back off because etcd logs every rejected TLS
    /// connection.
    private static final long MAX_BACKOFF_NANOS = 600_000_000_000L;

    private static final Log LOG = Log.of("etcdserver");

    /// How a peer's sample violates the bounds.
    private enum Difference {
        HIGHER_REVISION,
        LOWER_REVISION,
        HIGHER_AUTH_REVISION,
        LOWER_AUTH_REVISION;

        boolean appliesTo(Progress peer, Progress before, Progress after) {
            boolean caughtUp = peer.index() >= before.index();
            return switch (this) {
                case HIGHER_REVISION -> peer.revision() > after.revision();
                case HIGHER_AUTH_REVISION -> peer.authRevision() > after.authRevision();
                case LOWER_REVISION -> caughtUp && peer.revision() != 0 && peer.revision() < before.revision();
                case LOWER_AUTH_REVISION ->
                    caughtUp && peer.authRevision() != 0 && peer.authRevision() < before.authRevision();
            };
        }
    }

    private record Sample(Member member, Progress progress) {}

    /// The peers' samples, and this member's from before and after them.
    private record Round(List<Sample> samples, Progress before, Progress after) {
        /// Returns whether a peer has caught up, and has revisions within the bounds. The auth revision must be exact,
        /// because no later hash would show a difference that the bounds hide.
        boolean confirms(Progress peer) {
            return peer.index() >= before.index()
                    && before.authRevision() == after.authRevision()
                    && Arrays.stream(Difference.values())
                            .noneMatch(difference -> difference.appliesTo(peer, before, after));
        }
    }

    private record Backoff(long nanos, long untilNanos) {}

    private final long memberId;
    private final Supplier<Membership> members;
    private final Supplier<Progress> localProgress;
    private final Consumer<Callback<Long>> linearize;
    private final RaftTransport transport;
    private final PeerClient client;
    private final TimeSource time;
    private final DivergenceVerdict verdict;
    private final AtomicBoolean running = new AtomicBoolean();

    /// Guarded by itself.
    private final Map<Long, Backoff> backoffs = new HashMap<>();

    private long nextRoundNanos;
    private int failedRounds;
    private long seenEpoch;
    private boolean warned;
    private volatile boolean sawDifference;

    /// The progress on which all voters agreed in the last round, or null if they did not all match this member.
    private @Nullable Progress agreedProgress;

    public DivergenceCheck(
            long memberId,
            Supplier<Membership> members,
            Supplier<Progress> localProgress,
            Consumer<Callback<Long>> linearize,
            RaftTransport transport,
            PeerClient client,
            TimeSource time,
            DivergenceVerdict verdict) {
        this.memberId = memberId;
        this.members = members;
        this.localProgress = localProgress;
        this.linearize = linearize;
        this.transport = transport;
        this.client = client;
        this.time = time;
        this.verdict = verdict;
        this.nextRoundNanos = time.nanos();
    }

    /// Returns whether any round has found a difference from any member.
    public boolean sawDifference() {
        return sawDifference;
    }

    /// Begins a round if one is due. An idle cluster that has agreed is not compared again.
    public void check() {
        long epoch = verdict.epoch();
        if (!verdict.isEnabled() || verdict.difference() != null || !running.compareAndSet(false, true)) {
            return;
        }
        if (epoch != seenEpoch) {
            seenEpoch = epoch;
            failedRounds = 0;
            agreedProgress = null;
        }
        var voters = members.get().voters();
        var otherVoters =
                voters.stream().filter(member -> member.id() != memberId).toList();
        var peers = otherVoters.stream().filter(this::isAvailable).toList();
        if (time.nanos() - nextRoundNanos < 0
                || peers.isEmpty()
                || localProgress.get().equals(agreedProgress)) {
            running.set(false);
            return;
        }
        var _ = sampleAll(peers)
                .thenAccept(round -> evaluate(round, voters.size(), otherVoters.size()))
                .whenComplete((_, _) -> {
                    nextRoundNanos = time.nanos() + (failedRounds > 0 ? REPEAT_NANOS : INTERVAL_NANOS);
                    running.set(false);
                });
    }

    /// Returns the other voters that have this member's revisions. Concurrent writes can hide a difference in the
    /// revision, but the hashes from those writes on then differ.
    CompletableFuture<List<Member>> votersWithSameRevisions() {
        var peers = members.get().voters().stream()
                .filter(member -> member.id() != memberId && isAvailable(member))
                .toList();
        return sampleAll(peers)
                .thenApply(round -> round.samples().stream()
                        .filter(sample -> round.confirms(sample.progress()))
                        .map(Sample::member)
                        .toList());
    }

    private CompletableFuture<Round> sampleAll(List<Member> peers) {
        return linearizedProgress()
                .thenCompose(before -> sample(peers, before)
                        .thenCompose(
                                samples -> linearizedProgress().thenApply(after -> new Round(samples, before, after))));
    }

    private boolean isAvailable(Member peer) {
        synchronized (backoffs) {
            var backoff = backoffs.get(peer.id());
            return transport.activeSince(peer.id()).isPresent()
                    && (backoff == null || time.nanos() - backoff.untilNanos() >= 0);
        }
    }

    private CompletableFuture<Progress> linearizedProgress() {
        return CompletableFutures.of(linearize).thenApply(_ -> localProgress.get());
    }

    private CompletableFuture<List<Sample>> sample(List<Member> peers, Progress before) {
        return CompletableFutures.all(
                        peers.stream().map(peer -> sample(peer, before)).toList())
                .thenApply(samples -> samples.stream().flatMap(List::stream).toList());
    }

    /// Samples one peer. The revisions in a response may be older than its index, so a lower revision counts only
    /// if a second response confirms it.
    private CompletableFuture<List<Sample>> sample(Member peer, Progress before) {
        return client.progress(peer)
                .thenCompose(first -> Difference.LOWER_REVISION.appliesTo(first, before, before)
                                || Difference.LOWER_AUTH_REVISION.appliesTo(first, before, before)
                        ? client.progress(peer)
                        : CompletableFuture.completedFuture(first))
                .handle((progress, failure) -> {
                    recordOutcome(peer.id(), failure);
                    return progress == null ? List.of() : List.of(new Sample(peer, progress));
                });
    }

    private void recordOutcome(long peer, @Nullable Throwable failure) {
        synchronized (backoffs) {
            var previousBackoff = backoffs.remove(peer);
            if (failure == null) {
                return;
            }
            long nanos =
                    previousBackoff == null ? INTERVAL_NANOS : Math.min(2 * previousBackoff.nanos(), MAX_BACKOFF_NANOS);
            backoffs.put(peer, new Backoff(nanos, time.nanos() + nanos));
            if (nanos == 2 * INTERVAL_NANOS) {
                LOG.warning("cannot compare revisions with member " + MemberId.text(peer) + ": "
                        + PeerException.of(failure).getMessage());
            }
        }
    }

    private void evaluate(Round round, int voterCount, int otherVoterCount) {
        var samples = round.samples();
        var before = round.before();
        var after = round.after();
        List<Sample> differing = List.of();
        for (var difference : Difference.values()) {
            var matches = samples.stream()
                    .filter(sample -> difference.appliesTo(sample.progress(), before, after))
                    .toList();
            differing = matches.size() > differing.size() ? matches : differing;
        }
        boolean allCompared = samples.size() == otherVoterCount
                && samples.stream().allMatch(sample -> sample.progress().index() == after.index());
        agreedProgress = differing.isEmpty() && allCompared && before.equals(after) ? after : null;
        if (!differing.isEmpty()) {
            sawDifference = true;
        }
        failedRounds = differing.size() > voterCount / 2 ? failedRounds + 1 : 0;
        if (failedRounds >= ROUNDS) {
            verdict.declare(seenEpoch, describe(after, differing));
        } else if (!differing.isEmpty() && !warned) {
            LOG.warning("members differ in their revisions: " + describe(after, differing));
        }
        warned = agreedProgress == null && (warned || !differing.isEmpty());
    }

    private static String describe(Progress localProgress, List<Sample> peers) {
        return "this member has " + describe(localProgress)
                + peers.stream()
                        .map(peer ->
                                "; member " + MemberId.text(peer.member().id()) + " has " + describe(peer.progress()))
                        .collect(Collectors.joining());
    }

    private static String describe(Progress progress) {
        return "revision " + progress.revision()
                + (progress.authRevision() == 0 ? "" : " and auth revision " + progress.authRevision())
                + " at index " + progress.index();
    }
}
