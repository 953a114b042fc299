package dev.cetera.node.apply;

import dev.cetera.logs.Log;
import dev.cetera.loop.TimeSource;
import java.util.function.BooleanSupplier;

/// Decides when the applier must wait for the disk. A committed entry cannot be refused, and a few bytes of log can
/// delete any number of keys, so only waiting bounds the changes in memory.
///
/// Confined to the "apply" loop, except [#isWaiting] and [#isDiskFull].
public final class ApplyBackpressure {
    /// The least pause before an entry that found the disk full is applied again.
    private static final long DISK_FULL_BACKOFF_NANOS = 1_000_000_000;

    private static final Log LOG = Log.of("etcdserver");

    private final BooleanSupplier isMemoryFull;
    private final TimeSource time;
    private volatile boolean waiting;
    private volatile boolean diskFull;

    /// The time of the next attempt, while the disk is full.
    private long retryNanos;

    /// @param isMemoryFull returns whether the changes that wait for the backend or the key index leave no memory for
    ///     another entry
    public ApplyBackpressure(BooleanSupplier isMemoryFull, TimeSource time) {
        this.isMemoryFull = isMemoryFull;
        this.time = time;
    }

    /// Returns whether the next entry must wait.
    boolean mustWait() {
        boolean shouldWait = isMemoryFull.getAsBoolean() || (diskFull && time.nanos() - retryNanos < 0);
        if (shouldWait != waiting) {
            waiting = shouldWait;
        }
        return shouldWait;
    }

    /// Records that an entry was rolled back. Each attempt fills the disk, so the pause is at least as long as it was.
    void onDiskFull(long index, String cause, long attemptNanos) {
        if (!diskFull) {
            LOG.error("entry " + index + " is too large for memory and cannot be written to disk (" + cause
                    + "); no entry is applied until there is disk space");
        }
        retryNanos = time.nanos() + Math.max(DISK_FULL_BACKOFF_NANOS, attemptNanos);
        diskFull = true;
        waiting = true;
    }

    void onApplied() {
        if (diskFull) {
            diskFull = false;
        }
    }

    public boolean isWaiting() {
        return waiting;
    }

    /// Returns whether the next entry has found the disk full.
    public boolean isDiskFull() {
        return diskFull;
    }
}
