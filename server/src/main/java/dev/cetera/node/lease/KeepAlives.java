package dev.cetera.node.lease;

import dev.cetera.api.Refusal;
import dev.cetera.lease.Leases;
import dev.cetera.lease.Renewal;
import dev.cetera.loop.Time;
import dev.cetera.node.Answer;
import dev.cetera.node.spi.MemberConfig;
import java.util.Comparator;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;

/// Renews leases where this member counts them down.
///
/// Shared: any thread may call any method.
public final class KeepAlives {
    private final Leases leases;
    private final Time time;
    private final long timeoutNanos;
    private final Consumer<Answer<Long>> linearize;
    private final Set<Proof> proofs = ConcurrentHashMap.newKeySet();
    private final AtomicLong asked = new AtomicLong();
    private final Renewals waiting = new Renewals();
    private volatile boolean stopping;

    /// @param linearize answers once everything is applied that was acknowledged before
    public KeepAlives(Leases leases, Time time, MemberConfig config, Consumer<Answer<Long>> linearize) {
        this.leases = leases;
        this.time = time;
        this.timeoutNanos = config.requestTimeoutNanos();
        this.linearize = linearize;
    }

    /// Starts the countdown of a lease again, once it is known that this member led when it was asked; the lease
    /// does not end meanwhile. One that had ended by then, and whose revocation is on its way, is only answered
    /// for when it is gone.
    ///
    /// @param answer the seconds until it ends; 0 for a lease that there is not; refused with `NOT_LEADER`
    ///               where somebody else counts
    public void renew(long lease, Answer<Long> answer) {
        renew(lease, answer, time.nanos() + timeoutNanos);
    }

    /// @param deadlineNanos by [Time#nanos]; then it is refused with `TIMED_OUT`
    void renew(long lease, Answer<Long> answer, long deadlineNanos) {
        // What follows may take longer than the lease has left.
        if (!leases.hold(lease, time.nanos(), deadlineNanos)) {
            answer.refused(stopping ? Refusal.STOPPED : Refusal.NOT_LEADER);
            return;
        }
        // A leader that leads no more and doesn't know it yet would renew what its successor has revoked, and one that
        // lags behind its own log may just not have that lease yet: a client that hears "gone" gives it up.
        var proof = new Proof(lease, answer, deadlineNanos);
        proofs.add(proof);
        linearize.accept(proof);
        // Somebody else may have come to count between the question and the waiting.
        if (!leases.isPrimary()) {
            proof.refused(stopping ? Refusal.STOPPED : Refusal.NOT_LEADER);
        }
    }

    /// A renewal that waits until it is known that this member led. If it has to hand over meanwhile, it may never
    /// come to know: its disk may hang.
    private final class Proof implements Answer<Long> {
        private final long number = asked.getAndIncrement();
        private final long lease;
        private final Answer<Long> answer;
        private final long deadlineNanos;

        Proof(long lease, Answer<Long> answer, long deadlineNanos) {
            this.lease = lease;
            this.answer = answer;
            this.deadlineNanos = deadlineNanos;
        }

        @Override
        public void done(Long index) {
            if (proofs.remove(this)) {
                renewNow(lease, answer, deadlineNanos);
            }
        }

        @Override
        public void refused(Refusal why) {
            if (proofs.remove(this)) {
                answer.refused(why);
            }
        }
    }

    private void renewNow(long lease, Answer<Long> answer, long deadlineNanos) {
        long now = time.nanos();
        switch (leases.renew(lease, now, deadlineNanos)) {
            case Renewal.Renewed(long ttlSeconds) -> answer.done(ttlSeconds);
            case Renewal.NotFound() -> answer.done(0L);
            case Renewal.NotPrimary() -> answer.refused(stopping ? Refusal.STOPPED : Refusal.NOT_LEADER);
            case Renewal.Expired() -> {
                if (stopping) {
                    answer.refused(Refusal.STOPPED);
                } else if (now - deadlineNanos >= 0) {
                    answer.refused(Refusal.TIMED_OUT);
                } else {
                    waiting.await(lease, () -> renew(lease, answer, deadlineNanos), deadlineNanos);
                    // What this one waits for may have come between the question and the waiting.
                    if (stopping || !leases.isPrimary() || !leases.exists(lease)) {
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
                .sorted(Comparator.comparingLong(proof -> proof.number))
                .toList()
                .forEach(proof -> proof.refused(Refusal.NOT_LEADER));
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
