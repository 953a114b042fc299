package dev.cetera.mvcc;

import dev.cetera.heap.HeapPlan;
import dev.cetera.heap.HeapPlan.Budget;
import dev.cetera.index.IndexLimits;

/// The batch and node sizes of a [Store]. Immutable.
///
/// @param compactionBatchRevisions the number of revisions that a [Compaction] scans or removes in one step, which is
///     one bolt transaction of a few milliseconds
/// @param compactionBatchBytes the bytes that one step scans, and those of the leaves that it modifies
/// @param compactionRoundSteps the number of steps in which a compaction collects obsolete records before it removes
///     them. It frees no space meanwhile.
/// @param inlineRangeBytes the size up to which a range is served from memory; a larger one is read again in chunks
/// @param maxHashedBackendBytes the backend size up to which a compaction computes etcd's hash, which scans the whole
/// backend
/// @param txnBytes the estimated heap usage of a transaction's changes above which they spill to disk
public record StoreLimits(
        IndexLimits index,
        int compactionBatchRevisions,
        long compactionBatchBytes,
        int compactionRoundSteps,
        long inlineRangeBytes,
        long maxHashedBackendBytes,
        long txnBytes) {
    /// The other half of the budget is for applied entries that exceed the backend's. A larger transaction would be no
    /// faster in memory.
    private static final long TXN_BYTES = Math.min(HeapPlan.CURRENT.bytes(Budget.TRANSACTION) / 2, 16 << 20);

    public static final StoreLimits DEFAULTS =
            new StoreLimits(IndexLimits.DEFAULTS, 10_000, 16 << 20, 16, 256 << 10, 16 << 20, TXN_BYTES);

    public StoreLimits {
        if (compactionBatchRevisions < 1
                || compactionBatchBytes < 1
                || compactionRoundSteps < 1
                || inlineRangeBytes < 0
                || txnBytes < 1) {
            throw new IllegalArgumentException("store limits are too small");
        }
    }

    public StoreLimits withIndex(IndexLimits indexLimits) {
        return new StoreLimits(
                indexLimits,
                compactionBatchRevisions,
                compactionBatchBytes,
                compactionRoundSteps,
                inlineRangeBytes,
                maxHashedBackendBytes,
                txnBytes);
    }

    public StoreLimits withCompactionBatchRevisions(int revisions) {
        return new StoreLimits(
                index,
                revisions,
                compactionBatchBytes,
                compactionRoundSteps,
                inlineRangeBytes,
                maxHashedBackendBytes,
                txnBytes);
    }

    public StoreLimits withCompactionRoundSteps(int steps) {
        return new StoreLimits(
                index,
                compactionBatchRevisions,
                compactionBatchBytes,
                steps,
                inlineRangeBytes,
                maxHashedBackendBytes,
                txnBytes);
    }

    public StoreLimits withMaxHashedBackendBytes(long bytes) {
        return new StoreLimits(
                index,
                compactionBatchRevisions,
                compactionBatchBytes,
                compactionRoundSteps,
                inlineRangeBytes,
                bytes,
                txnBytes);
    }

    public StoreLimits withTxnBytes(long bytes) {
        return new StoreLimits(
                index,
                compactionBatchRevisions,
                compactionBatchBytes,
                compactionRoundSteps,
                inlineRangeBytes,
                maxHashedBackendBytes,
                bytes);
    }
}
