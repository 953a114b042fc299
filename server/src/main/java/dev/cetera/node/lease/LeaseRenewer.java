package dev.cetera.node.lease;

import dev.cetera.api.Refusal;
import dev.cetera.lease.Lessor;
import dev.cetera.lease.RenewResult;
import dev.cetera.loop.TimeSource;
import dev.cetera.metrics.Metrics;
import dev.cetera.node.Callback;
import dev.cetera.node.ForwarderTerm;
import dev.cetera.node.spi.MemberConfig;
import java.util.Comparator;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/// Renews leases while this member is the primary, the one that tracks their expiry.
///
/// A renewal waits for a quorum, but not for the applier, which a large entry can occupy for longer than a TTL. That is
/// safe because the primary has applied all entries of earlier terms, and knows the revocations of its own.
///
/// Thread-safe.
public final class LeaseRenewer {
    private final Lessor lessor;
    private final LeaseCheckpointer checkpointer;
    private final TimeSource time;
    private final Metrics metrics;
    private final long timeoutNanos;
    private final Leadership leadership;
    private final Set<LeadershipCheck> leadershipChecks = ConcurrentHashMap.newKeySet();
    private final AtomicLong nextSequence = new AtomicLong();
    private final ExpiredRenewals expiredRenewals = new ExpiredRenewals();
    private volatile boolean stopping;

    public LeaseRenewer(
            Lessor lessor,
            LeaseCheckpointer checkpointer,
            TimeSource time,
            MemberConfig config,
            Leadership leadership,
            Metrics metrics) {
        this.metrics = metrics;
        this.lessor = lessor;
        this.checkpointer = checkpointer;
        this.time = time;
        this.timeoutNanos = config.requestTimeoutNanos();
        this.leadership = leadership;
    }

    /// Returns whether this member is the primary and still leads the term in which it became so. The lessor alone does
    /// not show that, because its demotion waits in the applier's queue.
    public boolean isPrimary() {
        return lessor.isPrimary() && leadership.isLeaderOf(checkpointer.term());
    }

    /// Resets a lease's TTL after confirming that this member was the leader at the time of the request. The lease
    /// cannot expire during the confirmation. If it had already expired, the call completes after the revocation.
    ///
    /// @param callback receives the remaining TTL in seconds, or 0 if the lease does not exist; fails with
    ///     `NOT_LEADER` if this member is not the primary
    public void renew(long leaseId, ForwarderTerm forwarder, Callback<Long> callback) {
        renew(leaseId, forwarder, callback, time.nanos() + timeoutNanos);
    }

    /// Renews a lease with an explicit deadline.
    ///
    /// @param deadlineNanos the [TimeSource#nanos] time at which the call fails with `TIMED_OUT`
    void renew(long leaseId, Callback<Long> callback, long deadlineNanos) {
        renew(leaseId, ForwarderTerm.NONE, callback, deadlineNanos);
    }

    private void renew(long leaseId, ForwarderTerm forwarder, Callback<Long> callback, long deadlineNanos) {
        long term = checkpointer.term();
        // Keep the lease from expiring: the leadership check may take longer than its remaining TTL.
        if (!leadership.isLeaderOf(term) || !lessor.deferExpiry(leaseId, time.nanos(), deadlineNanos)) {
            callback.onError(stopping ? Refusal.STOPPED : Refusal.NOT_LEADER);
            return;
        }
        // A deposed leader could renew a lease that its successor has revoked.
        var leadershipCheck = new LeadershipCheck(leaseId, callback, deadlineNanos);
        leadershipChecks.add(leadershipCheck);
        if (forwarder.term() == term && leadership.isQuorumWith(forwarder.memberId())) {
            leadershipCheck.onConfirmed(term); // a successor needs the vote of one of the two
        } else {
            leadership.confirmLeader(Callback.andThen(leadershipCheck, _ -> leadershipCheck.onConfirmed(term)));
        }
        // This member may have been demoted before the check was registered.
        if (!lessor.isPrimary()) {
            leadershipCheck.onError(stopping ? Refusal.STOPPED : Refusal.NOT_LEADER);
        }
    }

    /// A renewal that waits for confirmation that this member was the leader. If the member must step down in the
    /// meantime, for example because its disk is stalled, the confirmation may never come.
    private final class LeadershipCheck implements Callback<Long> {
        private final long sequence = nextSequence.getAndIncrement();
        private final long leaseId;
        private final Callback<Long> callback;
        private final long deadlineNanos;

        LeadershipCheck(long leaseId, Callback<Long> callback, long deadlineNanos) {
            this.leaseId = leaseId;
            this.callback = callback;
            this.deadlineNanos = deadlineNanos;
        }

        /// Continues after a quorum has confirmed a leader.
        ///
        /// @param term the term that this member led as the primary when the request arrived
        void onConfirmed(long term) {
            // Read first: a revocation is forgotten only after the end of the term, or its effect, has become visible.
            boolean mayBeRevoked = leadership.hasUnappliedRevocation(leaseId);
            if (!leadership.isLeaderOf(term)) {
                onError(Refusal.NOT_LEADER); // the confirmed leader may be a successor
            } else if (mayBeRevoked) {
                leadership.awaitCommitted(this); // the revocation may fail, or the ID may be granted again
            } else if (!lessor.exists(leaseId)) {
                leadership.linearize(this); // another member may have acknowledged the grant
            } else {
                complete();
            }
        }

        @Override
        public void onSuccess(Long index) {
            complete();
        }

        private void complete() {
            if (leadershipChecks.remove(this)) {
                renewNow(leaseId, callback, deadlineNanos);
            }
        }

        @Override
        public void onError(Refusal refusal) {
            if (leadershipChecks.remove(this)) {
                callback.onError(refusal);
            }
        }
    }

    private void renewNow(long leaseId, Callback<Long> callback, long deadlineNanos) {
        long now = time.nanos();
        long term = checkpointer.term();
        switch (lessor.renew(leaseId, now, deadlineNanos)) {
            case RenewResult.Renewed(long ttlSeconds) -> {
                metrics.requests.leasesRenewed.increment();
                checkpointer.clear(leaseId, term, ttlSeconds, callback);
            }
            case RenewResult.NotFound() -> callback.onSuccess(0L);
            case RenewResult.NotPrimary() -> callback.onError(stopping ? Refusal.STOPPED : Refusal.NOT_LEADER);
            case RenewResult.Expired() -> {
                if (stopping) {
                    callback.onError(Refusal.STOPPED);
                } else if (now - deadlineNanos >= 0) {
                    callback.onError(Refusal.TIMED_OUT);
                } else {
                    expiredRenewals.await(leaseId, () -> renew(leaseId, callback, deadlineNanos), deadlineNanos);
                    // The revocation, demotion or shutdown may have happened before the waiter was registered.
                    if (stopping || !lessor.isPrimary() || !lessor.exists(leaseId)) {
                        expiredRenewals.onRevoked(leaseId);
                    }
                }
            }
        }
    }

    public void onRevoked(long leaseId) {
        expiredRenewals.onRevoked(leaseId);
    }

    /// Fails or retries the pending renewals, because this member is no longer the primary.
    public void onDemoted() {
        // Fail them in arrival order, independent of the set's iteration order.
        leadershipChecks.stream()
                .sorted(Comparator.comparingLong(leadershipCheck -> leadershipCheck.sequence))
                .toList()
                .forEach(leadershipCheck -> leadershipCheck.onError(Refusal.NOT_LEADER));
        expiredRenewals.releaseAll();
    }

    public void expire(long nowNanos) {
        expiredRenewals.expire(nowNanos);
    }

    public void close() {
        stopping = true;
        expiredRenewals.releaseAll();
    }
}
