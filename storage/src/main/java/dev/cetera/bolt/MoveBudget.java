package dev.cetera.bolt;

import org.jspecify.annotations.Nullable;

/// Limits which pages, and how many, the [PageRelocator] moves in one commit. Confined to one thread.
final class MoveBudget {
    /// The maximum number of branch elements scanned. This is about 300 pages, which may have to be read from disk.
    private static final int MAX_SCANNED = 1 << 15;

    /// The maximum number of pages with overflow. Each may require a scan of the whole freelist.
    private static final int MAX_RUNS = 32;

    private final Freelist freelist;
    private final long target;
    private final long maxPages;
    private int reservedPages;
    private int overflowRuns;
    private int scanned;
    private @Nullable Freelist trialFreelist;

    MoveBudget(Freelist freelist, long target, long maxPages) {
        this.freelist = freelist;
        this.target = target;
        this.maxPages = maxPages;
    }

    /// Returns whether a page is at or beyond the target and should be moved.
    boolean isBeyondTarget(long pageId) {
        return pageId >= target;
    }

    /// Counts a scanned element. Returns false once the limit is exceeded.
    boolean tryScan() {
        return scanned++ < MAX_SCANNED;
    }

    /// Returns whether a run of pages must wait for a later commit. The first run never does, whatever its size.
    boolean mustDefer(int pageCount) {
        return (reservedPages > 0 && reservedPages + pageCount > maxPages)
                || (pageCount > 1 && overflowRuns == MAX_RUNS);
    }

    /// Reserves space for a page and its overflow pages. Returns false if no free run below the target is long
    /// enough. A single page always fits.
    boolean tryReserve(int pageCount) {
        if (pageCount > 1) {
            if (trialFreelist == null) {
                trialFreelist = freelist.copyFreePages();
                for (int i = 0; i < reservedPages; i++) {
                    trialFreelist.allocate(1);
                }
            }
            overflowRuns++;
            long firstPageId = trialFreelist.allocate(pageCount);
            if (firstPageId < 0 || firstPageId + pageCount > target) {
                return false;
            }
        } else if (trialFreelist != null) {
            trialFreelist.allocate(1);
        }
        reservedPages += pageCount;
        return true;
    }
}
