package dev.cetera.node.runtime;

import dev.cetera.api.Refusal;
import dev.cetera.cluster.Member;
import dev.cetera.cluster.MemberId;
import dev.cetera.logs.Log;
import dev.cetera.loop.TimeSource;
import dev.cetera.node.Callback;
import dev.cetera.node.engine.Consensus;
import dev.cetera.node.engine.MemberState;
import dev.cetera.node.spi.RaftTransport;
import dev.cetera.raft.Role;
import java.util.Comparator;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;

/// Transfers leadership before a leader stops, so that the cluster need not wait for an election timeout.
///
/// Confined to the thread that stops the member.
public final class LeadershipHandover {
    private static final Log LOG = Log.of("etcdserver");
    private static final long POLL_MILLIS = 50;

    private final MemberState state;
    private final Consensus consensus;
    private final RaftTransport transport;
    private final TimeSource time;
    private final long timeoutNanos;

    /// Whether [#run] has been called before. The reason for skipping the transfer is logged only the first time.
    private boolean hasRun;

    /// The previous transferee, or 0 for none.
    private long lastTransferee;

    /// Creates the handover.
    ///
    /// @param timeoutNanos the timeout of the transfer
    public LeadershipHandover(
            MemberState state, Consensus consensus, RaftTransport transport, TimeSource time, long timeoutNanos) {
        this.state = state;
        this.consensus = consensus;
        this.transport = transport;
        this.time = time;
        this.timeoutNanos = timeoutNanos;
    }

    /// Blocks until another member is the leader or the transfer times out. May be called again if this member
    /// could have regained leadership.
    public void run() throws InterruptedException {
        if (state.status().role() != Role.LEADER) {
            logSkipped("stopping non-leader member");
        } else if (state.membership().members().stream()
                        .filter(member -> !member.learner())
                        .count()
                <= 1) {
            logSkipped("single member cluster");
        } else {
            var transferee = successor();
            if (transferee.isPresent()) {
                transfer(transferee.getAsLong());
            } else {
                logFailure(Refusal.UNHEALTHY.text());
            }
        }
        hasRun = true;
    }

    /// Gives a voter with a higher priority than the best successor's the time to become fit, unless this leader has a
    /// fault. The member serves meanwhile.
    public void awaitPreferredSuccessor(long limitNanos) throws InterruptedException {
        long endNanos = time.nanos() + limitNanos;
        while (!hasRun
                && state.health().current().expectsBetterSuccessor()
                && state.health().current().faults().isEmpty()
                && time.nanos() - endNanos < 0) {
            Thread.sleep(POLL_MILLIS);
        }
    }

    /// Keeps the quorum of two voters while clients have open streams, for at most the timeout. They can then renew
    /// their leases between the two outages of a rolling restart. etcd waits as long for open streams.
    public void lingerForQuorum(BooleanSupplier hasStreams) throws InterruptedException {
        var voters = state.membership().members().stream()
                .filter(member -> !member.learner())
                .map(Member::id)
                .toList();
        if (voters.size() != 2 || !voters.contains(state.memberId())) {
            return;
        }
        long endNanos = time.nanos() + timeoutNanos;
        while (hasStreams.getAsBoolean() && successor().isPresent() && time.nanos() - endNanos < 0) {
            Thread.sleep(POLL_MILLIS);
        }
    }

    private void logSkipped(String reason) {
        if (!hasRun) {
            LOG.info("skipped leadership transfer for " + reason);
        }
    }

    /// Returns the best connected voter by the member's assessment or, before a new leader has made one, the one that
    /// has been connected the longest. The previous transferee is chosen only if all others are stalled.
    private OptionalLong successor() {
        var assessment = state.health().current();
        long now = time.nanos();
        return state.membership().members().stream()
                .filter(member -> !member.learner() && member.id() != state.memberId())
                .mapToLong(Member::id)
                .filter(id -> transport.activeSince(id).isPresent())
                .boxed()
                .max(Comparator.<Long, Boolean>comparing(
                                id -> !assessment.stalledMembers().contains(id))
                        .thenComparing(id -> id != lastTransferee)
                        .thenComparingInt(assessment.successors().reversed()::indexOf)
                        .thenComparingLong(id -> now - transport.activeSince(id).orElse(now)))
                .map(OptionalLong::of)
                .orElse(OptionalLong.empty());
    }

    private void transfer(long transferee) throws InterruptedException {
        lastTransferee = transferee;
        // Completes with the error message, or an empty string on success.
        var failure = new CompletableFuture<String>();
        consensus.transferLeader(transferee, new Callback<>() {
            @Override
            public void onSuccess(Long leader) {
                failure.complete("");
            }

            @Override
            public void onError(Refusal refusal) {
                failure.complete(refusal.text());
            }
        });
        try {
            var reason = failure.get(timeoutNanos, TimeUnit.NANOSECONDS);
            if (!reason.isEmpty()) {
                logFailure(reason);
            }
        } catch (TimeoutException _) {
            logFailure(Refusal.TIMED_OUT_TRANSFER.text());
        } catch (ExecutionException e) {
            throw new IllegalStateException(e);
        }
    }

    private void logFailure(String reason) {
        LOG.warning(MemberId.text(state.memberId()) + " failed to transfer leadership (" + reason + ")");
    }
}
