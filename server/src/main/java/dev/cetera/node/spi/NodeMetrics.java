package dev.cetera.node.spi;

/// Receives a member's events as they happen; all other metrics are polled. The loops call it from their own threads,
/// so implementations must be thread-safe and fast.
public interface NodeMetrics {
    /// Ignores all events.
    NodeMetrics NONE = new NodeMetrics() {};

    default void walSynced(long nanos) {}

    default void backendCommitted(long nanos) {}

    /// A snapshot file was encoded and written.
    default void snapshotSaved(long encodingNanos, long nanos) {}

    /// A database snapshot from another member was received and synced to disk.
    default void databaseReceived(long syncNanos, long nanos) {}

    default void defragmented(long nanos) {}

    default void hashed(long nanos) {}

    /// The keys were hashed up to a revision.
    default void hashedKeys(long nanos) {}

    /// A client's range was read.
    default void ranged() {}

    /// A client's transaction was read.
    default void transacted(int ranges) {}

    /// A request was logged as slow.
    default void requestSlow() {}

    /// A compaction removed old revisions from the in-memory index.
    default void indexCompacted(long nanos) {}

    /// One batch of a backend compaction finished.
    default void compactionPaused(long nanos) {}

    /// A compaction of the backend file ended.
    default void compacted(long keys, long nanos) {}

    /// Records were written to the WAL, before their sync.
    default void walWritten(long nanos) {}

    /// A defragmentation started or ended.
    default void defragmenting(boolean underWay) {}

    /// An entry was applied.
    default void requestApplied(String operation, boolean success, long nanos) {}

    /// A client's proposal or read ended.
    default void requestCompleted(String operation, boolean success, long nanos) {}

    /// A range was read from the store; the wait for the read index is not included.
    default void rangeRead(boolean success, long nanos) {}

    default void leaseGranted(long ttlSeconds) {}

    default void leaseRenewed() {}

    default void leaseRevoked() {}

    default void leaderChanged() {}

    default void proposalFailed() {}

    /// This member promoted a learner as the leader.
    default void learnerPromoted() {}

    /// A promotion failed while this member was the leader.
    default void learnerPromotionFailed(String reason) {}

    default void leaseExpired() {}

    /// The leader sent a heartbeat late.
    default void heartbeatLate() {}

    /// The installation of a snapshot from another member started or finished.
    default void installing(boolean underWay) {}

    /// A read index round of [dev.cetera.node.raft.LinearizableReads] was slow or timed out.
    default void readIndexSlow() {}

    default void readIndexFailed() {}
}
