package dev.cetera.node.raft;

import dev.cetera.logs.Log;
import dev.cetera.raft.Role;
import dev.cetera.raft.Status;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/// Makes the leader step down when its backend has too many pending writes and has made no progress for a long time,
/// because the disk is full or stalled. Such a leader accepts no more requests and would block all writes in the
/// cluster.
///
/// Confined to the thread that runs the periodic sweep.
public final class DiskStallStepDown {
    private static final long PATIENCE_WHEN_FULL_NANOS = 2_000_000_000L;

    /// A commit that is only slow must have the time to end.
    private static final long PATIENCE_NANOS = 60_000_000_000L;

    /// Between two attempts. At the end of each election timeout the others count as silent for a moment; with a
    /// whole number of timeouts, every attempt could come just then.
    private static final long APART_NANOS = 2_500_000_000L;

    private static final Log LOG = Log.of("etcdserver");

    private final Supplier<Status> status;
    private final BooleanSupplier isBehind;
    private final BooleanSupplier isFull;
    private final LongSupplier committedIndex;
    private final Runnable stepAside;

    /// Up to where the file was written at the last check.
    private long reached;

    /// When the file had last taken something, or not too much waited for it.
    private long sinceNanos;

    /// When the last attempt was made.
    private long triedNanos;

    /// Whether the attempts since then have been told of.
    private boolean told;

    /// @param isBehind       whether requests are refused because too much waits for the backend file
    /// @param isFull         whether the disk has no room for it
    /// @param committedIndex up to where it is written
    /// @param stepAside      hands leadership on if others can go on without this member
    public DiskStallStepDown(
            Supplier<Status> status,
            BooleanSupplier isBehind,
            BooleanSupplier isFull,
            LongSupplier committedIndex,
            Runnable stepAside,
            long nowNanos) {
        this.status = status;
        this.isBehind = isBehind;
        this.isFull = isFull;
        this.committedIndex = committedIndex;
        this.stepAside = stepAside;
        this.sinceNanos = nowNanos;
        this.triedNanos = nowNanos;
    }

    public void check(long nowNanos) {
        long index = committedIndex.getAsLong();
        if (!isBehind.getAsBoolean() || index != reached) {
            reached = index;
            sinceNanos = nowNanos;
            told = false;
            return;
        }
        boolean full = isFull.getAsBoolean();
        boolean due = nowNanos - sinceNanos >= (full ? PATIENCE_WHEN_FULL_NANOS : PATIENCE_NANOS)
                && nowNanos - triedNanos >= APART_NANOS;
        if (due && status.get().role() == Role.LEADER) {
            triedNanos = nowNanos;
            if (!told) {
                told = true;
                LOG.warning((full ? "no disk space for the backend file" : "writes to the backend file are stalled")
                        + "; transferring leadership as soon as there is a quorum without this member");
            }
            stepAside.run();
        }
    }
}
