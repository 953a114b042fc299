package dev.cetera.bolt;

import java.util.BitSet;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;

/// Tracks the free pages. A page freed by a commit stays pending until no reader can see it. Guarded by the write lock
/// of [Bolt].
///
/// A pending page belongs to the newest version that sees it. When that version is released, the page passes to the
/// next older one, unless it was written after that one: then no remaining version sees it, and it is free. A reader
/// therefore holds at most the pages of its own version, however long it stays open.
///
/// Page IDs are indexes into a [BitSet], which limits a file to 2^31 pages, or 8 TiB with 4 KiB pages.
final class Freelist {
    /// The exclusive upper bound of page IDs.
    static final long MAX_PAGES = Integer.MAX_VALUE;

    /// A run of contiguous pages.
    record PageRange(long firstPageId, int pageCount) {}

    /// What has happened between a version and the next one that is not released.
    private record Interval(PageSet written, PageSet freed) {}

    private final BitSet free;

    /// The superseded versions that are not released, by transaction ID.
    private final TreeMap<Long, Interval> pending = new TreeMap<>();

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

    /// Records the commit that supersedes version `baseTxid`, and takes ownership of both sets.
    void addPending(long baseTxid, PageSet written, PageSet freed) {
        pending.put(baseTxid, new Interval(written, freed));
        pendingPages += freed.size();
    }

    /// Frees the pages that only this superseded version sees. It must have no readers.
    void release(long txid) {
        var released = Objects.requireNonNull(pending.remove(txid));
        var olderEntry = pending.lowerEntry(txid);
        var older = olderEntry == null ? null : olderEntry.getValue();
        if (older != null) {
            older.written.addAll(released.written);
        }
        released.freed.forEach(page -> {
            if (older == null || older.written.contains(page)) {
                pendingPages--;
                markFree(new PageRange(page, 1));
            } else {
                older.freed.add(page);
            }
        });
    }

    /// Returns the number of pending pages that belong to a superseded version.
    long pendingPages(long txid) {
        return Objects.requireNonNull(pending.get(txid)).freed.size();
    }

    /// Returns the free and pending pages, plus those in `extraRanges`.
    BitSet freeAndPending(List<PageRange> extraRanges) {
        var pageIds = (BitSet) free.clone();
        pending.values().forEach(interval -> interval.freed.forEach(pageIds::set));
        extraRanges.forEach(range -> pageIds.set((int) range.firstPageId, (int) range.firstPageId + range.pageCount));
        return pageIds;
    }
}
