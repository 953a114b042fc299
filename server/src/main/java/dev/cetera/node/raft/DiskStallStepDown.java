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
    private static final long DISK_FULL_TIMEOUT_NANOS = 2_000_000_000L;

    /// The stall timeout when the disk is not full. Long enough for a slow commit to finish.
    private static final long STALL_TIMEOUT_NANOS = 60_000_000_000L;

    /// The interval between step-down attempts. Peers briefly count as inactive at the end of each election
    /// timeout, so with a whole multiple of that timeout every attempt could hit that moment.
    private static final long RETRY_INTERVAL_NANOS = 2_500_000_000L;

    private static final Log LOG = Log.of("etcdserver");

    private final Supplier<Status> status;
    private final BooleanSupplier isBackendBehind;
    private final BooleanSupplier isDiskFull;
    private final LongSupplier progress;
    private final Runnable stepDown;

    /// The backend's progress at the last check.
    private long lastProgress;

    /// The last time at which the backend made progress or was not behind.
    private long lastProgressNanos;

    /// The time of the last step-down attempt.
    private long lastAttemptNanos;

    /// Whether the current stall has been logged.
    private boolean logged;

    /// Creates the check.
    ///
    /// @param isBackendBehind returns whether writes are delayed by changes that await a backend commit
    /// @param isDiskFull returns whether the disk is full
    /// @param progress returns a number that changes whenever the backend has written something
    /// @param stepDown transfers leadership if the other members have a quorum without this one
    public DiskStallStepDown(
            Supplier<Status> status,
            BooleanSupplier isBackendBehind,
            BooleanSupplier isDiskFull,
            LongSupplier progress,
            Runnable stepDown,
            long nowNanos) {
        this.status = status;
        this.isBackendBehind = isBackendBehind;
        this.isDiskFull = isDiskFull;
        this.progress = progress;
        this.stepDown = stepDown;
        this.lastProgressNanos = nowNanos;
        this.lastAttemptNanos = nowNanos;
    }

    public void check(long nowNanos) {
        long current = progress.getAsLong();
        if (!isBackendBehind.getAsBoolean() || current != lastProgress) {
            lastProgress = current;
            lastProgressNanos = nowNanos;
            logged = false;
            return;
        }
        boolean diskFull = isDiskFull.getAsBoolean();
        boolean due = nowNanos - lastProgressNanos >= (diskFull ? DISK_FULL_TIMEOUT_NANOS : STALL_TIMEOUT_NANOS)
                && nowNanos - lastAttemptNanos >= RETRY_INTERVAL_NANOS;
        if (due && status.get().role() == Role.LEADER) {
            lastAttemptNanos = nowNanos;
            if (!logged) {
                logged = true;
                LOG.warning((diskFull ? "no disk space for the backend file" : "writes to the backend file are stalled")
                        + "; transferring leadership as soon as there is a quorum without this member");
            }
            stepDown.run();
        }
    }
}
