package dev.cetera.index;

import dev.cetera.heap.HeapPlan;
import dev.cetera.heap.HeapPlan.Budget;

/// The sizes within a [KeyIndex]. They do not affect results, and may change between starts. Immutable.
///
/// @param fanout the maximum number of keys or children in a node of a memtable
/// @param memTableBytes the size at which a memtable is written to a file; it bounds the work of a restart
/// @param blockBytes the size of a block in a file, unless one or two keys or their common prefix exceed it
/// @param mergedEntries the number of entries that one step of a merge reads
/// @param scannedTombstones the number of consecutive deleted keys after which a scan tries to skip ahead, and
///     the number of keys that it looks ahead in the memtables
public record IndexLimits(
        int fanout, long memTableBytes, int blockBytes, long cacheBytes, int mergedEntries, int scannedTombstones) {
    /// The memtable in use, and two that wait to be written.
    static final int MEM_TABLES = 3;

    public static final IndexLimits DEFAULTS = new IndexLimits(
            32,
            HeapPlan.CURRENT.bytes(Budget.INDEX_CHANGES) / MEM_TABLES,
            4096,
            HeapPlan.CURRENT.bytes(Budget.INDEX_CACHE),
            100_000,
            256);

    public IndexLimits {
        if (fanout < 3 || memTableBytes < 1 || blockBytes < 1 || mergedEntries < 1 || scannedTombstones < 1) {
            throw new IllegalArgumentException("index limits are too small");
        }
    }

    /// Returns the most heap that an index uses while backpressure works.
    long heapBytes() {
        return MEM_TABLES * memTableBytes + cacheBytes;
    }

    /// Returns the part of the cache that [HashIndex]es may use.
    long hashIndexBytes() {
        return cacheBytes / 4;
    }

    /// Returns the heap in which a [BulkLoad] sorts entries.
    long sortBytes() {
        return 2 * MEM_TABLES * memTableBytes;
    }

    /// Returns the most runs that a [BulkLoad] reads at once: 256 by default.
    int fanIn() {
        return 8 * fanout;
    }
}
