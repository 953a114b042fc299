package dev.cetera.node.autopilot;

import dev.cetera.api.etcdserverpb.AlarmType;
import dev.cetera.logs.Log;
import dev.cetera.loop.TimeSource;
import dev.cetera.mvcc.KvHash;
import dev.cetera.node.BlockingExecutor;
import dev.cetera.node.CompletableFutures;
import dev.cetera.node.engine.MemberState;
import dev.cetera.node.integrity.PeerHashes;
import dev.cetera.node.spi.PeerClient;
import dev.cetera.node.spi.RaftTransport;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/// Compares the hash of this member's keys with those of the other voters: soon after the start, then hourly, and at
/// once when a CORRUPT alarm is raised. If a majority agrees on another hash twice in a row, this member has diverged.
/// It raises no alarm, because that would stop the writes of all members.
///
/// Confined to the thread that ticks, except for the completion of a round, which ends by clearing `running`.
final class HashCheck {
    private static final long FIRST_DELAY_NANOS = TimeUnit.SECONDS.toNanos(10);
    private static final long INTERVAL_NANOS = TimeUnit.HOURS.toNanos(1);

    /// The age of the revision that is hashed, so that the other members have applied it.
    private static final long REVISION_AGE_NANOS = TimeUnit.MILLISECONDS.toNanos(300);

    private static final Log LOG = Log.of("autopilot");

    /// The result of one comparison.
    enum Verdict {
        AGREES,
        MINORITY,
        /// No hash has a majority, for example because members are down or a compaction has intervened.
        INCONCLUSIVE
    }

    private final MemberState state;
    private final RaftTransport transport;
    private final PeerClient peerClient;
    private final TimeSource time;
    private final BlockingExecutor hashExecutor;

    private volatile boolean running;
    private long nextCheckNanos;
    private long retryNanos = FIRST_DELAY_NANOS;
    private long revision;
    private boolean suspected;
    private boolean wasAlarmActive;

    HashCheck(
            MemberState state,
            RaftTransport transport,
            PeerClient peerClient,
            TimeSource time,
            BlockingExecutor hashExecutor) {
        this.state = state;
        this.transport = transport;
        this.peerClient = peerClient;
        this.time = time;
        this.hashExecutor = hashExecutor;
        this.nextCheckNanos = time.nanos() + FIRST_DELAY_NANOS;
    }

    void tick(long now) {
        if (running || state.divergence() != null) {
            return;
        }
        boolean isAlarmActive = state.machine().alarms().isActive(AlarmType.CORRUPT);
        if (isAlarmActive && !wasAlarmActive) {
            nextCheckNanos = now;
        }
        wasAlarmActive = isAlarmActive;
        if (now - nextCheckNanos < 0) {
            return;
        }
        if (revision == 0) {
            revision = state.machine().store().view().revision();
            nextCheckNanos = now + REVISION_AGE_NANOS;
            return;
        }
        running = true;
        var _ = compare(revision).whenComplete((verdict, error) -> {
            conclude(error == null ? verdict : Verdict.INCONCLUSIVE);
            running = false;
        });
    }

    private CompletableFuture<Verdict> compare(long hashRevision) {
        var voters = state.membership().members().stream()
                .filter(member -> !member.learner())
                .toList();
        var peers = voters.stream()
                .filter(member -> member.id() != state.memberId()
                        && transport.activeSince(member.id()).isPresent())
                .toList();
        if (peers.size() < Observation.quorum(voters.size())) {
            return CompletableFuture.completedFuture(Verdict.INCONCLUSIVE);
        }
        return CompletableFutures.runOn(hashExecutor, () -> state.machine().hashKv(hashRevision, state.usableVersion()))
                .thenCompose(localHash -> PeerHashes.fetch(peerClient, peers, hashRevision)
                        .thenApply(hashes -> verdict(state.memberId(), localHash, hashes, voters.size())));
    }

    static Verdict verdict(long self, KvHash localHash, PeerHashes peers, int voters) {
        var majority = localHash.ambiguous() ? null : PeerHashes.majority(peers.membersByHash(self, localHash), voters);
        return majority == null
                ? Verdict.INCONCLUSIVE
                : majority == localHash.hash() ? Verdict.AGREES : Verdict.MINORITY;
    }

    private void conclude(Verdict verdict) {
        long delayNanos = switch (verdict) {
            case AGREES -> INTERVAL_NANOS;
            case MINORITY -> 0;
            case INCONCLUSIVE -> retryNanos;
        };
        nextCheckNanos = time.nanos() + delayNanos;
        retryNanos = verdict == Verdict.INCONCLUSIVE ? Math.min(2 * retryNanos, INTERVAL_NANOS) : FIRST_DELAY_NANOS;
        if (verdict == Verdict.MINORITY && suspected) {
            var difference = "the hash of its keys at revision " + revision + " differs from that of the majority";
            LOG.error("this member has diverged and stops serving clients: " + difference);
            state.declareDiverged(difference);
        }
        suspected = verdict == Verdict.MINORITY || (suspected && verdict == Verdict.INCONCLUSIVE);
        revision = 0;
    }
}
