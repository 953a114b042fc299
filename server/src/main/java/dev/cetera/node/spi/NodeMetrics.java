package dev.cetera.node.spi;

/// Receives a member's events as they happen; all other metrics are polled. The loops call it from their own threads,
/// so implementations must be thread-safe and fast.
public interface NodeMetrics {
    /// Ignores all events.
    NodeMetrics NONE = new NodeMetrics() {};

    default void walSynced(long nanos) {}

    default void backendCommitted(long nanos) {}

    /// Records that a snapshot file was encoded and written.
    default void snapshotSaved(long encodingNanos, long nanos) {}

    /// Records that a database snapshot from another member was received and synced to disk.
    default void databaseReceived(long syncNanos, long nanos) {}

    default void defragmented(long nanos) {}

    default void hashed(long nanos) {}

    /// Records that the keys were hashed up to a revision.
    default void hashedKeys(long nanos) {}

    /// Records a client's range read.
    default void ranged() {}

    /// Records a client's read-only transaction.
    default void transacted(int ranges) {}

    /// Records that a request was logged as slow.
    default void requestSlow() {}

    /// Records that a compaction removed old revisions from the in-memory index.
    default void indexCompacted(long nanos) {}

    /// Records one batch of a backend compaction.
    default void compactionPaused(long nanos) {}

    /// Records the end of a backend compaction.
    default void compacted(long keys, long nanos) {}

    /// Records a WAL write, excluding its sync.
    default void walWritten(long nanos) {}

    /// Records the start or end of a defragmentation.
    default void defragmenting(boolean underWay) {}

    /// Records that an entry was applied.
    default void requestApplied(String operation, boolean success, long nanos) {}

    /// Records the completion of a client's proposal or read.
    default void requestCompleted(String operation, boolean success, long nanos) {}

    /// Records a range read from the store, excluding the wait for the read index.
    default void rangeRead(boolean success, long nanos) {}

    default void leaseGranted(long ttlSeconds) {}

    default void leaseRenewed() {}

    default void leaseRevoked() {}

    default void leaderChanged() {}

    default void proposalFailed() {}

    /// Records that this member promoted a learner as the leader.
    default void learnerPromoted() {}

    /// Records that a promotion failed while this member was the leader.
    default void learnerPromotionFailed(String reason) {}

    default void autopilotActed(AutopilotAction action) {}

    default void leaseExpired() {}

    /// Records that the leader sent a heartbeat late.
    default void heartbeatLate() {}

    /// Records the start or end of the installation of a received snapshot.
    default void installing(boolean underWay) {}

    /// Records that a ReadIndex round of [dev.cetera.node.raft.LinearizableReads] was slow or timed out.
    default void readIndexSlow() {}

    default void readIndexFailed() {}
}
