package dev.cetera.logs;

import java.util.concurrent.TimeUnit;

/// Limits the rate of one kind of warning, which clients or a stall can cause any number of. Guarded by its own lock.
public final class WarningLimit {
    private final int lines;
    private final long intervalNanos;
    private long startNanos;
    private long count;

    public WarningLimit(int lines, long perSeconds) {
        this.lines = lines;
        this.intervalNanos = TimeUnit.SECONDS.toNanos(perSeconds);
    }

    /// Returns whether a warning may be logged now.
    public synchronized boolean admit(long nowNanos) {
        if (count == 0 || nowNanos - startNanos >= intervalNanos) {
            startNanos = nowNanos;
            count = 0;
        }
        return ++count <= lines;
    }
}
