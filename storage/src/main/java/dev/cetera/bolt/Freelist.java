package dev.cetera.bolt;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.TreeMap;

/// Tracks the free pages. A page freed by a commit stays pending until no reader can see it. Guarded by the write lock
/// of [Bolt].
///
/// Page IDs are indexes into a [BitSet], which limits a file to 2^31 pages, or 8 TiB with 4 KiB pages.
final class Freelist {
    /// The exclusive upper bound of page IDs.
    static final long MAX_PAGES = Integer.MAX_VALUE;

    /// A run of contiguous pages.
    record PageRange(long firstPageId, int pageCount) {}

    private final BitSet free;

    /// The pending pages, by the ID of the transaction that freed them.
    private final TreeMap<Long, List<PageRange>> pending = new TreeMap<>();

    private long freePages;
    private long pendingPages;

    /// A lower bound on the IDs of the free pages.
    private int lowestFreePage;

    /// The shortest run length for which allocation has failed since pages were last returned.
    private int failedRunLength = Integer.MAX_VALUE;

    Freelist(BitSet free) {
        this.free = free;
        freePages = free.cardinality();
    }

    /// Returns a copy with only the free pages, for trial allocations.
    Freelist copyFreePages() {
        var copy = new Freelist((BitSet) free.clone());
        copy.lowestFreePage = lowestFreePage;
        return copy;
    }

    long freePages() {
        return freePages;
    }

    /// Returns the number of pages in a stored freelist, which holds both free and pending pages.
    long freeAndPendingCount() {
        return freePages + pendingPages;
    }

    /// Allocates the lowest run of `pageCount` contiguous free pages.
    ///
    /// @return the ID of its first page, or -1 if there is none
    long allocate(int pageCount) {
        if (pageCount >= failedRunLength) {
            return -1;
        }
        for (int from = free.nextSetBit(lowestFreePage); from >= 0; ) {
            int end = pageCount == 1 ? from + 1 : free.nextClearBit(from);
            if (end - from >= pageCount) {
                free.clear(from, from + pageCount);
                freePages -= pageCount;
                if (pageCount == 1) {
                    lowestFreePage = from + 1;
                }
                return from;
            }
            from = free.nextSetBit(end);
        }
        failedRunLength = pageCount;
        return -1;
    }

    /// Marks a run as free, after a rollback or once it is no longer pending.
    void markFree(PageRange range) {
        free.set((int) range.firstPageId, (int) range.firstPageId + range.pageCount);
        freePages += range.pageCount;
        lowestFreePage = (int) Math.min(lowestFreePage, range.firstPageId);
        failedRunLength = Integer.MAX_VALUE;
    }

    /// Returns the first page of the free run that ends at `end`, or `end` if there is no such run. Pending pages
    /// do not count, because readers may still access them.
    long freeTailStart(long end) {
        return free.previousClearBit((int) end - 1) + 1L;
    }

    /// Removes a run of free pages that is no longer part of the file. [#markFree] undoes this.
    void removeTail(PageRange tail) {
        free.clear((int) tail.firstPageId, (int) tail.firstPageId + tail.pageCount);
        freePages -= tail.pageCount;
    }

    /// Marks the runs freed by transaction `txid` as pending.
    void addPending(long txid, List<PageRange> ranges) {
        if (!ranges.isEmpty()) {
            pending.computeIfAbsent(txid, _ -> new ArrayList<>()).addAll(ranges);
            pendingPages += ranges.stream().mapToLong(PageRange::pageCount).sum();
        }
    }

    /// Frees the pending pages of all transactions up to and including the oldest one that is still visible to a
    /// reader.
    void release(long oldestVisibleTxid) {
        while (!pending.isEmpty() && pending.firstKey() <= oldestVisibleTxid) {
            for (var range : pending.pollFirstEntry().getValue()) {
                pendingPages -= range.pageCount;
                markFree(range);
            }
        }
    }

    /// Returns the free and pending pages, plus those in `extraRanges`.
    BitSet freeAndPending(List<PageRange> extraRanges) {
        var pageIds = (BitSet) free.clone();
        for (var ranges : pending.values()) {
            ranges.forEach(range -> pageIds.set((int) range.firstPageId, (int) range.firstPageId + range.pageCount));
        }
        extraRanges.forEach(range -> pageIds.set((int) range.firstPageId, (int) range.firstPageId + range.pageCount));
        return pageIds;
    }
}
