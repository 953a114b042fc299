package dev.cetera.bolt;

import dev.cetera.disk.CorruptionException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HexFormat;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Checks the pages reachable from a commit against the freelist, like bbolt's `Tx.Check` and with the same messages.
/// Confined to one thread.
final class Checker {
    /// Limits the report for a badly corrupted file.
    private static final int MAX_FINDINGS = 10_000;

    /// The length to which a key is truncated in a finding.
    private static final int MAX_PRINTED_KEY_BYTES = 256;

    private final Pages pages;
    private final List<String> findings = new ArrayList<>();
    private final BitSet freed = new BitSet();
    private final BitSet reachable = new BitSet();

    private Checker(Pages pages) {
        this.pages = pages;
    }

    /// Returns the inconsistencies found.
    ///
    /// @param free the page IDs of the freelist, in its order, or null if there is no freelist
    static List<String> check(Pages pages, Meta meta, long @Nullable [] free) {
        var checker = new Checker(pages);
        if (free != null) {
            checker.markFree(free);
        }
        if (meta.freelist() != Meta.NO_FREELIST) {
            checker.markReachable(meta.freelist(), checker.pageCountOrOne(meta.freelist()));
        }
        checker.visit(meta.root(), null, null, 0);
        if (free != null) {
            for (int page = (int) Pages.FIRST_DATA_PAGE; page < meta.highWater(); page++) {
                if (!checker.reachable.get(page) && !checker.freed.get(page)) {
                    checker.findings.add("page " + page + ": unreachable unfreed");
                }
            }
        }
        return checker.findings;
    }

    private void markFree(long[] free) {
        for (long page : free) {
            if (page < Pages.FIRST_DATA_PAGE || page >= pages.highWater()) {
                findings.add("page " + Long.toUnsignedString(page) + ": out of bounds: " + pages.highWater());
            } else if (freed.get((int) page)) {
                findings.add("page " + page + ": already freed");
            } else {
                freed.set((int) page);
            }
        }
    }

    private long pageCountOrOne(long pageId) {
        try {
            return pages.sizeWithOverflow(pageId) / pages.pageSize();
        } catch (CorruptionException e) {
            findings.add(e.getMessage());
            return 1;
        }
    }

    /// Marks a run of pages as reachable. Returns false if it is out of bounds or was already reached.
    private boolean markReachable(long pageId, long pageCount) {
        if (pageId < Pages.FIRST_DATA_PAGE || pageId >= pages.highWater() || pageCount > pages.highWater() - pageId) {
            findings.add("page " + Long.toUnsignedString(pageId) + ": out of bounds: " + pages.highWater());
            return false;
        }
        boolean firstVisit = true;
        for (int page = (int) pageId; page < pageId + pageCount && findings.size() < MAX_FINDINGS; page++) {
            if (reachable.get(page)) {
                findings.add("page " + page + ": multiple references");
                firstVisit = false;
            }
            reachable.set(page);
            if (freed.get(page)) {
                findings.add("page " + page + ": reachable freed");
            }
        }
        return firstVisit;
    }

    /// Checks the subtree at a page.
    ///
    /// @param lowerBound the inclusive lower bound of its keys, or null if unbounded
    /// @param upperBound the exclusive upper bound of its keys, or null if unbounded
    private void visit(long pageId, byte @Nullable [] lowerBound, byte @Nullable [] upperBound, int depth) {
        if (pageId < Pages.FIRST_DATA_PAGE || pageId >= pages.highWater()) {
            markReachable(pageId, 1);
            return;
        }
        try {
            pages.checkDepth(depth);
            if (markReachable(pageId, pages.sizeWithOverflow(pageId) / pages.pageSize())) {
                visitElements(pages.page(pageId).forScan(), pageId, lowerBound, upperBound, depth);
            }
        } catch (CorruptionException e) {
            findings.add(e.getMessage());
        }
    }

    private void visitElements(
            Page page, long pageId, byte @Nullable [] lowerBound, byte @Nullable [] upperBound, int depth)
            throws CorruptionException {
        byte[] previousKey = lowerBound;
        long end = page.contentBegin();
        for (int i = 0; i < page.count() && findings.size() < MAX_FINDINGS; i++) {
            end = page.contentEnd(i, end);
            var key = page.key(i);
            checkOrder(page, pageId, i, key, previousKey, upperBound);
            previousKey = key;
            if (!page.isLeaf()) {
                visit(page.child(i), key, i + 1 < page.count() ? page.key(i + 1) : upperBound, depth + 1);
            } else if (page.isBucket(i)) {
                var root = page.bucket(i);
                if (root.pageId() == 0) {
                    pages.checkDepth(depth);
                    visitElements(root, pageId, null, null, depth + 1);
                } else {
                    visit(root.pageId(), null, null, depth + 1);
                }
            }
        }
    }

    private void checkOrder(
            Page page, long pageId, int i, byte[] key, byte @Nullable [] previousKey, byte @Nullable [] upperBound) {
        Supplier<String> messagePrefix = () -> "key[" + i + "]=(hex)" + hex(key) + " on "
                + (page.isLeaf() ? "leaf" : "branch") + " page(" + pageId + ") needs to be ";
        if (previousKey != null) {
            int order = Arrays.compareUnsigned(previousKey, key);
            if (i == 0 && order > 0) {
                findings.add(
                        "the first " + messagePrefix.get() + ">= the key in the ancestor (" + hex(previousKey) + ")");
            } else if (i > 0 && order >= 0) {
                findings.add(messagePrefix.get() + "> (found " + (order > 0 ? "<" : "=")
                        + ") than previous element (hex)" + hex(previousKey));
            }
        }
        if (upperBound != null && Arrays.compareUnsigned(key, upperBound) >= 0) {
            findings.add(messagePrefix.get() + "< than key of the next element in ancestor (hex)" + hex(upperBound));
        }
    }

    private static String hex(byte[] key) {
        return HexFormat.of().formatHex(key, 0, Math.min(key.length, MAX_PRINTED_KEY_BYTES));
    }
}
