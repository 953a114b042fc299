package dev.cetera.loop;

import java.util.concurrent.atomic.AtomicLong;

/// Prevents a retry while the previous attempt may still succeed.
///
/// Thread-safe: uses one atomic.
public final class RetryGuard {
    private static final long NONE = Long.MIN_VALUE;

    private final AtomicLong deadlineNanos = new AtomicLong(NONE);

    /// Starts an attempt. Returns false until the previous attempt has called [#end] or has timed out.
    public boolean tryBegin(long nowNanos, long timeoutNanos) {
        long current = deadlineNanos.get();
        boolean isFree = current == NONE || nowNanos - current >= 0;
        return isFree && deadlineNanos.compareAndSet(current, nowNanos + timeoutNanos);
    }

    public void end() {
        deadlineNanos.set(NONE);
    }
}
