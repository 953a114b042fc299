package dev.cetera.logs;

import java.util.concurrent.TimeUnit;

/// Limits one kind of warning per second. After a stall every request is slow, and logging each would prolong the
/// stall. Guarded by its own lock.
public final class WarningLimit {
    private static final int PER_SECOND = 100;

    private long second;
    private int admitted;

    /// Returns whether a warning may be logged now.
    public synchronized boolean admit(long nowNanos) {
        long now = TimeUnit.NANOSECONDS.toSeconds(nowNanos);
        if (now != second) {
            second = now;
            admitted = 0;
        }
        return ++admitted <= PER_SECOND;
    }
}
