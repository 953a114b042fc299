package dev.cetera.loop;

import java.util.concurrent.atomic.AtomicLong;

/// Prevents a retry while the previous attempt may still succeed.
///
/// Thread-safe: uses one atomic.
public final class RetryGuard {
    private static final long NONE = Long.MIN_VALUE;

    private final AtomicLong deadlineNanos = new AtomicLong(NONE);

    /// Starts an attempt. Returns false until the previous attempt has called [#end] or has timed out.
    public boolean begin(long nowNanos, long lastsNanos) {
        long current = deadlineNanos.get();
        boolean free = current == NONE || nowNanos - current >= 0;
        return free && deadlineNanos.compareAndSet(current, nowNanos + lastsNanos);
    }

    public void end() {
        deadlineNanos.set(NONE);
    }
}
