package dev.cetera.node.spi;

import dev.cetera.heap.HeapPlan;
import dev.cetera.heap.HeapPlan.Budget;

/// Limits on the memory and disk space of the raft log and its pending writes, and on the size of append messages.
/// Immutable.
///
/// @param catchUpEntries the maximum number of entries kept in memory after a snapshot for slightly lagging members
/// @param catchUpBytes the maximum bytes of data in those entries
/// @param snapshotBytes the bytes of data that trigger a snapshot regardless of the entry count
/// @param memoryBytes the maximum size of the committed entries in memory; older ones are read from the WAL
/// @param appendBytes the maximum bytes of entries in one message; a single entry may exceed it
/// @param unwrittenBytes the bytes of entries waiting for the WAL above which no more are accepted from the leader,
///     which sends more after every heartbeat response whether or not the disk keeps up
/// @param pendingBytes the most bytes of changes that may wait for the backend; the heap pool may allow fewer
/// @param unappliedBytes the bytes of entries queued for the applier above which further ones stay in the log
/// @param walBytes the disk space for catch-up; 0 selects the default. See [dev.cetera.node.snapshot.WalRetention]
public record LogLimits(
        long catchUpEntries,
        long catchUpBytes,
        long snapshotBytes,
        long memoryBytes,
        long appendBytes,
        long unwrittenBytes,
        long pendingBytes,
        long unappliedBytes,
        long walBytes) {
    /// etcd's entry count and message size, with the byte limits of the [HeapPlan].
    public static final LogLimits DEFAULTS = new LogLimits(
            5_000,
            HeapPlan.CURRENT.bytes(Budget.CATCH_UP_LOG),
            HeapPlan.CURRENT.bytes(Budget.RECENT_LOG),
            HeapPlan.CURRENT.bytes(Budget.RECENT_LOG) + HeapPlan.CURRENT.bytes(Budget.RETAINED_LOG),
            1 << 20,
            HeapPlan.CURRENT.bytes(Budget.UNWRITTEN_ENTRIES),
            HeapPlan.CURRENT.bytes(Budget.BACKEND_CHANGES),
            HeapPlan.CURRENT.bytes(Budget.UNAPPLIED_ENTRIES),
            0);

    public LogLimits withCatchUpEntries(long entries) {
        return new LogLimits(
                entries,
                catchUpBytes,
                snapshotBytes,
                memoryBytes,
                appendBytes,
                unwrittenBytes,
                pendingBytes,
                unappliedBytes,
                walBytes);
    }

    public LogLimits withSnapshotBytes(long bytes) {
        return new LogLimits(
                catchUpEntries,
                catchUpBytes,
                bytes,
                memoryBytes,
                appendBytes,
                unwrittenBytes,
                pendingBytes,
                unappliedBytes,
                walBytes);
    }

    public LogLimits withMemoryBytes(long bytes) {
        return new LogLimits(
                catchUpEntries,
                catchUpBytes,
                snapshotBytes,
                bytes,
                appendBytes,
                unwrittenBytes,
                pendingBytes,
                unappliedBytes,
                walBytes);
    }

    public LogLimits withAppendBytes(long bytes) {
        return new LogLimits(
                catchUpEntries,
                catchUpBytes,
                snapshotBytes,
                memoryBytes,
                bytes,
                unwrittenBytes,
                pendingBytes,
                unappliedBytes,
                walBytes);
    }

    public LogLimits withUnwrittenBytes(long bytes) {
        return new LogLimits(
                catchUpEntries,
                catchUpBytes,
                snapshotBytes,
                memoryBytes,
                appendBytes,
                bytes,
                pendingBytes,
                unappliedBytes,
                walBytes);
    }

    public LogLimits withPendingBytes(long bytes) {
        return new LogLimits(
                catchUpEntries,
                catchUpBytes,
                snapshotBytes,
                memoryBytes,
                appendBytes,
                unwrittenBytes,
                bytes,
                unappliedBytes,
                walBytes);
    }

    public LogLimits withUnappliedBytes(long bytes) {
        return new LogLimits(
                catchUpEntries,
                catchUpBytes,
                snapshotBytes,
                memoryBytes,
                appendBytes,
                unwrittenBytes,
                pendingBytes,
                bytes,
                walBytes);
    }

    public LogLimits withWalBytes(long bytes) {
        return new LogLimits(
                catchUpEntries,
                catchUpBytes,
                snapshotBytes,
                memoryBytes,
                appendBytes,
                unwrittenBytes,
                pendingBytes,
                unappliedBytes,
                bytes);
    }
}
