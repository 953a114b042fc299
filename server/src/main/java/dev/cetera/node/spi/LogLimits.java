package dev.cetera.node.spi;

/// How much of raft's log a member keeps in memory, and of what comes of it; and how much it sends in one message.
/// Immutable.
///
/// @param catchUpEntries most entries that stay behind a snapshot, for members that lag a little
/// @param catchUpBytes   most bytes of data in them
/// @param snapshotBytes  of data, after which a snapshot is made however few entries it is; with the above it
///                       bounds what the log takes
/// @param mostHeldBytes  the log is held back for a member that takes a snapshot, and will need what comes
///                       behind it; but not when it has grown to this: that member may need another snapshot,
///                       this one must not run out of memory
/// @param appendBytes    of entries in one message to another member; one entry may be larger
/// @param unwrittenBytes of entries on their way to the disk, beyond which no more are taken from the leader. It
///                       sends more for every heartbeat that is answered, whether the disk keeps up or not
/// @param pendingBytes   of changes on their way to the backend file, beyond which nothing that brings more is
///                       taken from anybody
public record LogLimits(
        long catchUpEntries,
        long catchUpBytes,
        long snapshotBytes,
        long mostHeldBytes,
        long appendBytes,
        long unwrittenBytes,
        long pendingBytes) {
    /// What suits this JVM.
    public static final LogLimits DEFAULTS = forHeap(Runtime.getRuntime().maxMemory());

    /// As many entries as etcd keeps, and messages as large as etcd's. In a container the heap may be some 100 MiB:
    /// there each limit in bytes is a share of it, such that the log, held back for another member, and the ring of
    /// events leave more than half to all else.
    static LogLimits forHeap(long heapBytes) {
        return new LogLimits(
                5_000,
                Math.min(32L << 20, heapBytes / 16),
                Math.min(64L << 20, heapBytes / 16),
                Math.min(256L << 20, heapBytes / 4),
                1 << 20,
                Math.min(64L << 20, heapBytes / 8),
                Math.min(512L << 20, heapBytes / 8));
    }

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
