package dev.cetera.node.autopilot;

import dev.cetera.api.etcdserverpb.AlarmType;
import dev.cetera.logs.Log;
import dev.cetera.loop.TimeSource;
import dev.cetera.mvcc.KvHash;
import dev.cetera.node.BlockingExecutor;
import dev.cetera.node.CompletableFutures;
import dev.cetera.node.engine.MemberState;
import dev.cetera.node.spi.PeerClient;
import dev.cetera.node.spi.RaftTransport;
import dev.cetera.node.task.PeerHashes;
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
    private final BlockingExecutor keyHashes;

    private volatile boolean running;
    private long nextNanos;
    private long retryNanos = FIRST_DELAY_NANOS;
    private long revision;
    private boolean suspected;
    private boolean alarmSeen;

    HashCheck(
            MemberState state,
            RaftTransport transport,
            PeerClient peerClient,
            TimeSource time,
            BlockingExecutor keyHashes) {
        this.state = state;
        this.transport = transport;
        this.peerClient = peerClient;
        this.time = time;
        this.keyHashes = keyHashes;
        this.nextNanos = time.nanos() + FIRST_DELAY_NANOS;
    }

    void tick(long now) {
        if (running || state.divergence() != null) {
            return;
        }
        boolean alarm = state.machine().alarms().raised(AlarmType.CORRUPT);
        if (alarm && !alarmSeen) {
            nextNanos = now;
        }
        alarmSeen = alarm;
        if (now - nextNanos < 0) {
            return;
        }
        if (revision == 0) {
            revision = state.machine().store().view().revision();
            nextNanos = now + REVISION_AGE_NANOS;
            return;
        }
        running = true;
        var _ = compare(revision).whenComplete((verdict, failed) -> {
            conclude(failed == null ? verdict : Verdict.INCONCLUSIVE);
            running = false;
        });
    }

    private CompletableFuture<Verdict> compare(long at) {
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
        return CompletableFutures.on(keyHashes, () -> state.machine().hashKv(at, state.usableVersion()))
                .thenCompose(own -> PeerHashes.fetch(peerClient, peers, at)
                        .thenApply(hashes -> verdict(state.memberId(), own, hashes, voters.size())));
    }

    static Verdict verdict(long self, KvHash own, PeerHashes peers, int voters) {
        var majority = own.ambiguous() ? null : PeerHashes.majority(peers.membersByHash(self, own), voters);
        return majority == null ? Verdict.INCONCLUSIVE : majority == own.hash() ? Verdict.AGREES : Verdict.MINORITY;
    }

    private void conclude(Verdict verdict) {
        long pause = switch (verdict) {
            case AGREES -> INTERVAL_NANOS;
            case MINORITY -> 0;
            case INCONCLUSIVE -> retryNanos;
        };
        nextNanos = time.nanos() + pause;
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
