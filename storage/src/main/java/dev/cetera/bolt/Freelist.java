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
    static final long END = Integer.MAX_VALUE;

    /// A run of contiguous pages.
    record Run(long first, int pages) {}

    private final BitSet free;

    /// The pending pages, by the ID of the transaction that freed them.
    private final TreeMap<Long, List<Run>> pending = new TreeMap<>();

    private long freePages;
    private long pendingPages;

    /// A lower bound on the IDs of the free pages.
    private int lowest;

    /// The shortest run length for which allocation has failed since pages were last returned.
    private int failedRunLength = Integer.MAX_VALUE;

    Freelist(BitSet free) {
        this.free = free;
        freePages = free.cardinality();
    }

    /// Returns a copy with only the free pages, for trial allocations.
    Freelist trial() {
        var trial = new Freelist((BitSet) free.clone());
        trial.lowest = lowest;
        return trial;
    }

    long freePages() {
        return freePages;
    }

    /// Returns the number of pages in a stored freelist, which holds both free and pending pages.
    long listedPages() {
        return freePages + pendingPages;
    }

    /// Allocates the lowest run of `pages` contiguous free pages.
    ///
    /// @return the ID of its first page, or -1 if there is none
    long allocate(int pages) {
        if (pages >= failedRunLength) {
            return -1;
        }
        for (int from = free.nextSetBit(lowest); from >= 0; ) {
            int end = pages == 1 ? from + 1 : free.nextClearBit(from);
            if (end - from >= pages) {
                free.clear(from, from + pages);
                freePages -= pages;
                if (pages == 1) {
                    lowest = from + 1;
                }
                return from;
            }
            from = free.nextSetBit(end);
        }
        failedRunLength = pages;
        return -1;
    }

    /// Marks a run as free, after a rollback or once it is no longer pending.
    void putBack(Run run) {
        free.set((int) run.first, (int) run.first + run.pages);
        freePages += run.pages;
        lowest = (int) Math.min(lowest, run.first);
        failedRunLength = Integer.MAX_VALUE;
    }

    /// Returns the first page of the free run that ends at `end`, or `end` if there is no such run. Pending pages
    /// do not count, because readers may still access them.
    long freeTail(long end) {
        return free.previousClearBit((int) end - 1) + 1L;
    }

    /// Removes a run of free pages that is no longer part of the file. [#putBack] undoes this.
    void removeTail(Run tail) {
        free.clear((int) tail.first, (int) tail.first + tail.pages);
        freePages -= tail.pages;
    }

    /// Marks the runs freed by transaction `txid` as pending.
    void addPending(long txid, List<Run> runs) {
        if (!runs.isEmpty()) {
            pending.computeIfAbsent(txid, _ -> new ArrayList<>()).addAll(runs);
            pendingPages += runs.stream().mapToLong(Run::pages).sum();
        }
    }

    /// Frees the pending pages of all transactions up to and including the oldest one that is still visible to a
    /// reader.
    void release(long oldestVisibleTxid) {
        while (!pending.isEmpty() && pending.firstKey() <= oldestVisibleTxid) {
            for (var run : pending.pollFirstEntry().getValue()) {
                pendingPages -= run.pages;
                putBack(run);
            }
        }
    }

    /// Returns the free and pending pages, plus those in `more`.
    BitSet listed(List<Run> more) {
        var all = (BitSet) free.clone();
        for (var runs : pending.values()) {
            runs.forEach(run -> all.set((int) run.first, (int) run.first + run.pages));
        }
        more.forEach(run -> all.set((int) run.first, (int) run.first + run.pages));
        return all;
    }
}
