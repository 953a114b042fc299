package dev.cetera.node.lease;

import dev.cetera.api.Refusal;
import dev.cetera.lease.Lessor;
import dev.cetera.lease.RenewResult;
import dev.cetera.loop.TimeSource;
import dev.cetera.node.Callback;
import dev.cetera.node.spi.MemberConfig;
import dev.cetera.node.spi.NodeMetrics;
import java.util.Comparator;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;

/// Renews leases while this member is the primary, the one that tracks their expiry.
///
/// Thread-safe.
public final class LeaseRenewer {
    private final Lessor lessor;
    private final LeaseCheckpointer checkpointer;
    private final TimeSource time;
    private final NodeMetrics nodeMetrics;
    private final long timeoutNanos;
    private final Consumer<Callback<Long>> linearize;
    private final Set<LeadershipCheck> proofs = ConcurrentHashMap.newKeySet();
    private final AtomicLong asked = new AtomicLong();
    private final ExpiredRenewals waiting = new ExpiredRenewals();
    private volatile boolean stopping;

    /// @param linearize answers once everything is applied that was acknowledged before
    public LeaseRenewer(
            Lessor lessor,
            LeaseCheckpointer checkpointer,
            TimeSource time,
            MemberConfig config,
            Consumer<Callback<Long>> linearize,
            NodeMetrics nodeMetrics) {
        this.nodeMetrics = nodeMetrics;
        this.lessor = lessor;
        this.checkpointer = checkpointer;
        this.time = time;
        this.timeoutNanos = config.requestTimeoutNanos();
        this.linearize = linearize;
    }

    /// Starts the countdown of a lease again, once it is known that this member led when it was asked; the lease
    /// does not end meanwhile. One that had ended by then, and whose revocation is on its way, is only answered
    /// for when it is gone.
    ///
    /// @param callback the seconds until it ends; 0 for a lease that there is not; refused with `NOT_LEADER`
    ///               where somebody else counts
    public void renew(long lease, Callback<Long> callback) {
        renew(lease, callback, time.nanos() + timeoutNanos);
    }

    /// @param deadlineNanos by [TimeSource#nanos]; then it is refused with `TIMED_OUT`
    void renew(long lease, Callback<Long> callback, long deadlineNanos) {
        // What follows may take longer than the lease has left.
        if (!lessor.hold(lease, time.nanos(), deadlineNanos)) {
            callback.refused(stopping ? Refusal.STOPPED : Refusal.NOT_LEADER);
            return;
        }
        // A leader that leads no more and doesn't know it yet would renew what its successor has revoked, and one that
        // lags behind its own log may just not have that lease yet: a client that hears "gone" gives it up.
        var leadershipCheck = new LeadershipCheck(lease, callback, deadlineNanos);
        proofs.add(leadershipCheck);
        linearize.accept(leadershipCheck);
        // Somebody else may have come to count between the question and the waiting.
        if (!lessor.isPrimary()) {
            leadershipCheck.refused(stopping ? Refusal.STOPPED : Refusal.NOT_LEADER);
        }
    }

    /// A renewal that waits for confirmation that this member was the leader. If the member must step down in the
    /// meantime, for example because its disk is stalled, the confirmation may never come.
    private final class LeadershipCheck implements Callback<Long> {
        private final long number = asked.getAndIncrement();
        private final long lease;
        private final Callback<Long> callback;
        private final long deadlineNanos;

        LeadershipCheck(long lease, Callback<Long> callback, long deadlineNanos) {
            this.lease = lease;
            this.callback = callback;
            this.deadlineNanos = deadlineNanos;
        }

        @Override
        public void done(Long index) {
            if (proofs.remove(this)) {
                renewNow(lease, callback, deadlineNanos);
            }
        }

        @Override
        public void refused(Refusal why) {
            if (proofs.remove(this)) {
                callback.refused(why);
            }
        }
    }

    private void renewNow(long lease, Callback<Long> callback, long deadlineNanos) {
        long now = time.nanos();
        long term = checkpointer.term();
        switch (lessor.renew(lease, now, deadlineNanos)) {
            case RenewResult.Renewed(long ttlSeconds) -> {
                nodeMetrics.leaseRenewed();
                checkpointer.clear(lease, term, ttlSeconds, callback);
            }
            case RenewResult.NotFound() -> callback.done(0L);
            case RenewResult.NotPrimary() -> callback.refused(stopping ? Refusal.STOPPED : Refusal.NOT_LEADER);
            case RenewResult.Expired() -> {
                if (stopping) {
                    callback.refused(Refusal.STOPPED);
                } else if (now - deadlineNanos >= 0) {
                    callback.refused(Refusal.TIMED_OUT);
                } else {
                    waiting.await(lease, () -> renew(lease, callback, deadlineNanos), deadlineNanos);
                    // What this one waits for may have come between the question and the waiting.
                    if (stopping || !lessor.isPrimary() || !lessor.exists(lease)) {
                        waiting.revoked(lease);
                    }
                }
            }
        }
    }

    public void revoked(long lease) {
        waiting.revoked(lease);
    }

    /// This member has stopped counting down.
    public void demoted() {
        // In the order in which they came, whatever that of the set is.
        proofs.stream()
                .sorted(Comparator.comparingLong(leadershipCheck -> leadershipCheck.number))
                .toList()
                .forEach(leadershipCheck -> leadershipCheck.refused(Refusal.NOT_LEADER));
        waiting.releaseAll();
    }

    public void expire(long nowNanos) {
        waiting.expire(nowNanos);
    }

    public void close() {
        stopping = true;
        waiting.releaseAll();
    }
}
