package dev.cetera.mvcc;

import dev.cetera.heap.HeapPlan;

/// Bounds what all long readers together hold of data that the store itself no longer needs. Immutable.
///
/// @param quotaBytes the size that the backend may reach
/// @param heapBytes the heap of memtables and tails
/// @param indexFiles the number of index files that merges have replaced
public record ReaderLimits(long quotaBytes, long heapBytes, int indexFiles) {
    /// Twice the files of one index, so that no single reader exceeds it.
    private static final int INDEX_FILES = 48;

    private static final long MIN_INDEX_BYTES = 256 << 20;

    /// How much more than now the file may grow between a check and the reuse of an evicted reader's pages.
    private static final int GROWTH_FACTOR = 2;

    /// Pages within this fraction of the quota are always allowed, so that a full backend can be listed and saved.
    private static final int ALLOWANCE_DIVISOR = 100;

    private static final long MIN_ALLOWANCE_BYTES = 1 << 20;

    public static ReaderLimits forQuota(long quotaBytes) {
        return new ReaderLimits(quotaBytes, HeapPlan.CURRENT.bytes(HeapPlan.Budget.READERS), INDEX_FILES);
    }

    /// Returns whether readers may hold pages, because the next commits will not reach the quota.
    ///
    /// @param otherBytes what counts against the quota besides those pages
    /// @param growthBytes the growth of the file in the last commit, plus the uncommitted changes
    boolean allowsPages(long heldBytes, long otherBytes, long growthBytes) {
        long reserveBytes = GROWTH_FACTOR * growthBytes;
        return heldBytes <= Math.max(MIN_ALLOWANCE_BYTES, quotaBytes / ALLOWANCE_DIVISOR)
                || otherBytes + heldBytes + reserveBytes <= quotaBytes;
    }

    /// @param indexBytes the size of the largest index that the store or a reader has
    boolean allowsFiles(long count, long bytes, long indexBytes) {
        return count <= indexFiles && bytes <= Math.max(MIN_INDEX_BYTES, 2 * indexBytes);
    }
}
