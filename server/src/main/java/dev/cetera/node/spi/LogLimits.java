package dev.cetera.node.spi;

import dev.cetera.heap.HeapPlan;
import dev.cetera.heap.HeapPlan.Budget;

/// Limits on the memory that the raft log and its pending writes use, and on the size of append messages. Immutable.
///
/// @param catchUpEntries the maximum number of entries kept after a snapshot for slightly lagging members
/// @param catchUpBytes the maximum bytes of data in those entries
/// @param snapshotBytes the bytes of data that trigger a snapshot regardless of the entry count; together with the
///     catch-up limits, this bounds the log's memory
/// @param mostHeldBytes the maximum size of the log while it is retained for a member that is receiving a snapshot.
///     Beyond it, that member may need another snapshot, but this one does not run out of memory
/// @param appendBytes the maximum bytes of entries in one message; a single entry may exceed it
/// @param unwrittenBytes the bytes of entries waiting for the WAL above which no more are accepted from the leader,
///     which sends more after every heartbeat response whether or not the disk keeps up
/// @param pendingBytes the most bytes of changes that may wait for the backend; the heap pool may allow fewer
public record LogLimits(
        long catchUpEntries,
        long catchUpBytes,
        long snapshotBytes,
        long mostHeldBytes,
        long appendBytes,
        long unwrittenBytes,
        long pendingBytes) {
    /// etcd's entry count and message size, with the byte limits of the [HeapPlan].
    public static final LogLimits DEFAULTS = new LogLimits(
            5_000,
            HeapPlan.CURRENT.bytes(Budget.CATCH_UP_LOG),
            HeapPlan.CURRENT.bytes(Budget.RECENT_LOG),
            HeapPlan.CURRENT.bytes(Budget.RETAINED_LOG),
            1 << 20,
            HeapPlan.CURRENT.bytes(Budget.UNWRITTEN_ENTRIES),
            HeapPlan.CURRENT.bytes(Budget.BACKEND_CHANGES));

    public LogLimits withCatchUpEntries(long entries) {
        return new LogLimits(
                entries, catchUpBytes, snapshotBytes, mostHeldBytes, appendBytes, unwrittenBytes, pendingBytes);
    }

    public LogLimits withSnapshotBytes(long bytes) {
        return new LogLimits(
                catchUpEntries, catchUpBytes, bytes, mostHeldBytes, appendBytes, unwrittenBytes, pendingBytes);
    }

    public LogLimits withAppendBytes(long bytes) {
        return new LogLimits(
                catchUpEntries, catchUpBytes, snapshotBytes, mostHeldBytes, bytes, unwrittenBytes, pendingBytes);
    }

    public LogLimits withUnwrittenBytes(long bytes) {
        return new LogLimits(
                catchUpEntries, catchUpBytes, snapshotBytes, mostHeldBytes, appendBytes, bytes, pendingBytes);
    }

    public LogLimits withPendingBytes(long bytes) {
        return new LogLimits(
                catchUpEntries, catchUpBytes, snapshotBytes, mostHeldBytes, appendBytes, unwrittenBytes, bytes);
    }
}
