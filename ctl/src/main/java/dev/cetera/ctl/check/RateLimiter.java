package dev.cetera.ctl.check;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.OptionalLong;

/// Schedules writes at even intervals until the run ends. After a delay, the missed writes are due immediately, up to a
/// limit. Guarded by its own lock.
public final class RateLimiter {
    private final long intervalNanos;
    private final long backlogNanos;
    private final long endNanos;
    private volatile boolean stopped;

    @GuardedBy("this")
    private long dueNanos;

    /// Creates a limiter for a run of `durationNanos`.
    ///
    /// @param backlog the maximum number of missed writes to catch up on
    /// @param nowNanos the start of the run
    public RateLimiter(int perSecond, int backlog, long nowNanos, long durationNanos) {
        this.intervalNanos = 1_000_000_000L / perSecond;
        this.backlogNanos = backlog * intervalNanos;
        this.endNanos = nowNanos + durationNanos;
        this.dueNanos = nowNanos - intervalNanos;
    }

    /// Ends the run early. The writes that were already scheduled are still made.
    public void stop() {
        stopped = true;
    }

    public boolean isStopped() {
        return stopped;
    }

    /// Returns when the next write is due, which may be in the past, or empty if the run is over.
    synchronized OptionalLong next(long nowNanos) {
        dueNanos = Math.max(dueNanos + intervalNanos, nowNanos - backlogNanos);
        return dueNanos < endNanos && !stopped ? OptionalLong.of(dueNanos) : OptionalLong.empty();
    }
}
