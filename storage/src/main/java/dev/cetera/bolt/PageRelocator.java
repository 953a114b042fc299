package dev.cetera.bolt;

import dev.cetera.disk.CorruptionException;
import java.util.Arrays;

/// Frees the end of the file. It walks all trees once in key order, spread over many commits, and marks every page at
/// or beyond a target for rewriting. Rewriting is enough to move a page, because the lowest free pages are allocated
/// first.
///
/// The target is slightly above the number of pages in use (including those retained for readers) and rises with that
/// number, so there are always more free pages below it than pages to move. The walk is abandoned if the target rises
/// so far that the gain would be too small.
///
/// Guarded by the write lock of [Bolt].
final class PageRelocator {
    /// The minimum number of commits between two walks, because moved pages become free only after their readers
    /// finish. The pause doubles after each walk that gained little, as when no free run fits the large pages.
    private static final int SHORTEST_REST = 4;

    private static final int LONGEST_REST = 1 << 15;

    /// The target leaves spare space equal to the pages in use divided by this number.
    private static final int SPARE_PART = 16;

    private static final byte[] BEGIN = {};

    private final ShrinkPolicy how;
    private boolean walking;
    private long target;

    /// The bucket in which the walk resumes, at the page that covers `key`.
    private byte[] bucket = BEGIN;

    private byte[] key = BEGIN;

    private int rest;
    private int nextRest = SHORTEST_REST;
    private long expectedEnd = Long.MAX_VALUE;

    PageRelocator(ShrinkPolicy how) {
        this.how = how;
    }

    /// Returns whether the policy allows truncating the file.
    boolean mayCut() {
        return how.bytesPerCut() > 0;
    }

    /// Returns the minimum number of trailing free pages for which the high-water mark is lowered.
    long leastCut(int pageSize) {
        return Math.max(1, how.leastFreeBytes() / 16 / pageSize);
    }

    /// Returns whether the next commit should move pages. This advances the walk's state, so call it once per
    /// actual or potential commit.
    ///
    /// @param free the number of free pages, excluding pending ones
    boolean isDue(Meta meta, long free) {
        if (how.bytesPerCommit() == 0) {
            return false;
        }
        long wanted = target(meta, free);
        if (walking) {
            target = Math.max(target, wanted);
            if (!pays(meta, target)) {
                walking = false;
                rest = SHORTEST_REST;
            }
            return walking;
        }
        if (rest > 0) {
            rest--;
            return false;
        }
        long bytes = free * meta.pageSize();
        if (bytes < how.leastFreeBytes() || bytes < how.leastFreeShare() * meta.bytes() || !pays(meta, wanted)) {
            return false;
        }
        nextRest = meta.highWater() > expectedEnd ? Math.min(2 * nextRest, LONGEST_REST) : SHORTEST_REST;
        expectedEnd = (meta.highWater() + wanted) / 2;
        walking = true;
        target = wanted;
        bucket = BEGIN;
        key = BEGIN;
        return true;
    }

    private long target(Meta meta, long free) {
        long used = meta.highWater() - free;
        return used + used / SPARE_PART + 2 * how.bytesPerCommit() / meta.pageSize() + Pages.FIRST;
    }

    private boolean pays(Meta meta, long end) {
        return (meta.highWater() - end) * meta.pageSize() >= how.leastFreeBytes() / 2;
    }

    /// Marks the pages that this commit moves.
    ///
    /// @return an action that advances the walk, to be run only if the commit succeeds
    Runnable move(WriteTx tx, Freelist freelist) throws CorruptionException {
        long pages = how.bytesPerCommit() / tx.base().meta().pageSize();
        var budget = new MoveBudget(freelist, target, pages);
        tx.top().moveFrom(BEGIN, budget);
        for (var name : tx.names().tailSet(bucket)) {
            var from = Arrays.equals(name, bucket) ? key : BEGIN;
            var next = tx.tree(name).moveFrom(from, budget);
            if (next != null) {
                return () -> {
                    bucket = name;
                    key = next;
                };
            }
        }
        return () -> {
            walking = false;
            rest = nextRest;
        };
    }
}
