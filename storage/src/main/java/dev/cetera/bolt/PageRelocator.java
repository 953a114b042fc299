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
    private static final int MIN_PAUSE_COMMITS = 4;

    private static final int MAX_PAUSE_COMMITS = 1 << 15;

    /// The target leaves spare space equal to the pages in use divided by this number.
    private static final int SPARE_DIVISOR = 16;

    private static final byte[] START_KEY = {};

    private final ShrinkPolicy policy;
    private boolean walking;
    private long target;

    /// The bucket in which the walk resumes, at the page that covers `resumeKey`.
    private byte[] resumeBucket = START_KEY;

    private byte[] resumeKey = START_KEY;

    private int pauseCommits;
    private int nextPauseCommits = MIN_PAUSE_COMMITS;
    private long expectedEnd = Long.MAX_VALUE;

    PageRelocator(ShrinkPolicy policy) {
        this.policy = policy;
    }

    /// Returns whether the policy allows truncating the file.
    boolean mayTruncate() {
        return policy.truncateStepBytes() > 0;
    }

    /// Returns the minimum number of trailing free pages for which the high-water mark is lowered.
    long minTruncatedPages(int pageSize) {
        return Math.max(1, policy.minFreeBytes() / 16 / pageSize);
    }

    /// Returns whether the next commit should move pages. This advances the walk's state, so call it once per
    /// actual or potential commit.
    ///
    /// @param freePages the number of free pages, excluding pending ones
    boolean isDue(Meta meta, long freePages) {
        if (policy.bytesPerCommit() == 0) {
            return false;
        }
        long newTarget = target(meta, freePages);
        if (walking) {
            target = Math.max(target, newTarget);
            if (!isWorthwhile(meta, target)) {
                walking = false;
                pauseCommits = MIN_PAUSE_COMMITS;
            }
            return walking;
        }
        if (pauseCommits > 0) {
            pauseCommits--;
            return false;
        }
        long bytes = freePages * meta.pageSize();
        if (bytes < policy.minFreeBytes()
                || bytes < policy.minFreeFraction() * meta.bytes()
                || !isWorthwhile(meta, newTarget)) {
            return false;
        }
        nextPauseCommits =
                meta.highWater() > expectedEnd ? Math.min(2 * nextPauseCommits, MAX_PAUSE_COMMITS) : MIN_PAUSE_COMMITS;
        expectedEnd = (meta.highWater() + newTarget) / 2;
        walking = true;
        target = newTarget;
        resumeBucket = START_KEY;
        resumeKey = START_KEY;
        return true;
    }

    private long target(Meta meta, long freePages) {
        long usedPages = meta.highWater() - freePages;
        return usedPages
                + usedPages / SPARE_DIVISOR
                + 2 * policy.bytesPerCommit() / meta.pageSize()
                + Pages.FIRST_DATA_PAGE;
    }

    private boolean isWorthwhile(Meta meta, long end) {
        return (meta.highWater() - end) * meta.pageSize() >= policy.minFreeBytes() / 2;
    }

    /// Marks the pages that this commit moves.
    ///
    /// @return an action that advances the walk, to be run only if the commit succeeds
    Runnable move(WriteTx tx, Freelist freelist) throws CorruptionException {
        long pages = policy.bytesPerCommit() / tx.base().meta().pageSize();
        var budget = new MoveBudget(freelist, target, pages);
        tx.rootTree().moveFrom(START_KEY, budget);
        for (var name : tx.bucketNames().tailSet(resumeBucket)) {
            var from = Arrays.equals(name, resumeBucket) ? resumeKey : START_KEY;
            var next = tx.tree(name).moveFrom(from, budget);
            if (next != null) {
                return () -> {
                    resumeBucket = name;
                    resumeKey = next;
                };
            }
        }
        return () -> {
            walking = false;
            pauseCommits = nextPauseCommits;
        };
    }
}
