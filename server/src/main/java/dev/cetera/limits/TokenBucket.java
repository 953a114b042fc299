package dev.cetera.limits;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.concurrent.TimeUnit;

/// Limits a rate, with a burst of one second. A request passes while any token is left and may then incur a debt,
/// because the size of a response is unknown at admission. Guarded by its own lock.
final class TokenBucket {
    private static final long NANOS_PER_SECOND = TimeUnit.SECONDS.toNanos(1);

    private final long perSecond;

    @GuardedBy("this")
    private double tokens;

    @GuardedBy("this")
    private long lastRefillNanos;

    @GuardedBy("this")
    private long secondStartNanos;

    @GuardedBy("this")
    private long takenThisSecond;

    @GuardedBy("this")
    private long takenLastSecond;

    TokenBucket(long perSecond, long nowNanos) {
        this.perSecond = perSecond;
        this.tokens = (double) perSecond;
        this.lastRefillNanos = nowNanos;
        this.secondStartNanos = nowNanos;
    }

    synchronized boolean hasToken(long nowNanos) {
        advance(nowNanos);
        return tokens >= 1;
    }

    synchronized void take(long amount, long nowNanos) {
        advance(nowNanos);
        tokens -= (double) amount;
        takenThisSecond += amount;
    }

    /// Returns the amount that was taken in the last full second.
    synchronized long rate(long nowNanos) {
        advance(nowNanos);
        return takenLastSecond;
    }

    @GuardedBy("this")
    private void advance(long nowNanos) {
        if (nowNanos - lastRefillNanos > 0) {
            tokens = Math.min(
                    (double) perSecond,
                    tokens + (double) (nowNanos - lastRefillNanos) * (double) perSecond / NANOS_PER_SECOND);
            lastRefillNanos = nowNanos;
        }
        long seconds = (nowNanos - secondStartNanos) / NANOS_PER_SECOND;
        if (seconds > 0) {
            takenLastSecond = seconds == 1 ? takenThisSecond : 0;
            takenThisSecond = 0;
            secondStartNanos += seconds * NANOS_PER_SECOND;
        }
    }
}
