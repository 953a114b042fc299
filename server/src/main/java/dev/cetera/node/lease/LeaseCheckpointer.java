package dev.cetera.node.lease;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.InternalRaftRequest;
import dev.cetera.api.etcdserverpb.LeaseCheckpoint;
import dev.cetera.api.etcdserverpb.LeaseCheckpointRequest;
import dev.cetera.cluster.Membership;
import dev.cetera.lease.Lessor;
import dev.cetera.mvcc.Outcome;
import dev.cetera.node.Callback;
import dev.cetera.node.raft.Proposer;
import dev.cetera.version.Feature;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/// Proposes lease checkpoints on the leader, so that its successor counts down from the remaining TTL and not from the
/// granted one.
///
/// Invariant: a renewal is acknowledged only after every checkpoint computed before it has been cleared in the log.
/// Otherwise the next leader would expire the lease early. Checkpoints of other leaders are cleared too, even if this
/// member proposes none. Like those of [LeaseExpiry], all entries are bound to the term in which this member became the
/// primary.
///
/// Below cluster version 3.4 a checkpoint could not be cleared, so it is ignored. A restored backup may contain one.
///
/// Thread-safe. Entries are computed and queued under this object's lock, so that the log has them in that order.
public final class LeaseCheckpointer {
    /// The maximum number of checkpoints in one entry, as in etcd.
    private static final int MAX_PER_ENTRY = 1_000;

    /// A term that no member leads.
    private static final long NO_TERM = -1;

    private final Lessor lessor;
    private final Proposer proposer;
    private final Supplier<Membership> members;
    private final boolean enabled;

    private volatile long term = NO_TERM;

    @GuardedBy("this")
    private long lastRoundNanos;

    /// Creates a checkpointer.
    ///
    /// @param enabled whether to propose checkpoints periodically
    public LeaseCheckpointer(Lessor lessor, Proposer proposer, Supplier<Membership> members, boolean enabled) {
        this.lessor = lessor;
        this.proposer = proposer;
        this.members = members;
        this.enabled = enabled;
    }

    /// Records that this member has become the lease primary in a new term.
    public synchronized void onPromoted(long newTerm, long nowNanos) {
        term = newTerm;
        lastRoundNanos = nowNanos;
    }

    /// Returns the term in which this member last became the lease primary.
    long term() {
        return term;
    }

    /// Proposes a round of checkpoints if one is due. A lost round is not retried; at worst the leases expire later.
    public synchronized void check(long nowNanos) {
        if (!enabled || !isSupported() || nowNanos - lastRoundNanos < lessor.checkpointIntervalNanos()) {
            return;
        }
        lastRoundNanos = nowNanos;
        var checkpoints = lessor.checkpoints(nowNanos);
        for (int from = 0; from < checkpoints.size(); from += MAX_PER_ENTRY) {
            propose(
                    checkpoints.subList(from, Math.min(from + MAX_PER_ENTRY, checkpoints.size())),
                    term,
                    Callback.noop());
        }
    }

    /// Completes a renewal once the lease has no older checkpoint. Must be called after the lease's TTL was reset.
    ///
    /// @param primaryTerm the value of [#term] before the TTL was reset
    /// @param callback fails with `NOT_LEADER` if this member is no longer the primary of that term
    void clear(long leaseId, long primaryTerm, long ttlSeconds, Callback<Long> callback) {
        if (!isSupported() || !lessor.isCheckpointed(leaseId)) {
            callback.onSuccess(ttlSeconds);
            return;
        }
        var cleared = List.of(LeaseCheckpoint.newBuilder().setID(leaseId).build());
        // A proposal can fail at once, and the client's callback must not run under the lock.
        var completion = new CompletableFuture<Runnable>();
        synchronized (this) {
            long round = lessor.checkpointRound();
            propose(cleared, primaryTerm, new Callback<>() {
                @Override
                public void onSuccess(Outcome<?> outcome) {
                    lessor.onCheckpointCleared(leaseId, round);
                    completion.complete(() -> callback.onSuccess(ttlSeconds));
                }

                @Override
                public void onError(Refusal refusal) {
                    var error = refusal == Refusal.STOPPED || lessor.isPrimary() ? refusal : Refusal.NOT_LEADER;
                    completion.complete(() -> callback.onError(error));
                }
            });
        }
        var _ = completion.thenAccept(Runnable::run);
    }

    private boolean isSupported() {
        return Feature.LEASE_CHECKPOINTS.in(members.get().version());
    }

    private void propose(List<LeaseCheckpoint> checkpoints, long primaryTerm, Callback<Outcome<?>> callback) {
        var request = LeaseCheckpointRequest.newBuilder().addAllCheckpoints(checkpoints);
        proposer.proposeInternal(InternalRaftRequest.newBuilder().setLeaseCheckpoint(request), primaryTerm, callback);
    }
}
