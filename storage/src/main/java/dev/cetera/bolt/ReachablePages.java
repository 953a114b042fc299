package dev.cetera.bolt;

import dev.cetera.disk.CorruptionException;
import java.util.BitSet;

/// Finds every page that a commit uses by walking all its trees; the remaining pages are free. Reads the header and
/// elements of each branch and leaf page, but no keys. It rejects a page that is reached twice and elements that
/// overlap, so any later traversal reads no more bytes than the file holds. Confined to one thread.
final class ReachablePages {
    private final Pages pages;
    private final BitSet used = new BitSet();

    private ReachablePages(Pages pages) {
        this.pages = pages;
    }

    /// Returns the unreachable pages below the high-water mark.
    static BitSet findUnreachable(Pages pages, long root) throws CorruptionException {
        var walk = new ReachablePages(pages);
        walk.visit(root, 0);
        var free = new BitSet();
        free.set((int) Pages.FIRST_DATA_PAGE, (int) pages.highWater());
        free.andNot(walk.used);
        return free;
    }

    private void visit(long pageId, int depth) throws CorruptionException {
        pages.checkDepth(depth);
        var page = pages.page(pageId);
        int end = (int) pageId + page.pageCount();
        int firstUsed = used.nextSetBit((int) pageId);
        if (firstUsed >= 0 && firstUsed < end) {
            throw pages.corrupt(pages.offset(pageId), "page " + firstUsed + ": multiple references");
        }
        used.set((int) pageId, end);
        visitElements(page, depth);
    }

    private void visitElements(Page page, int depth) throws CorruptionException {
        long end = page.contentBegin();
        for (int i = 0; i < page.count(); i++) {
            end = page.contentEnd(i, end);
            if (!page.isLeaf()) {
                visit(page.child(i), depth + 1);
            } else if (page.isBucket(i)) {
                var root = page.bucket(i);
                if (root.pageId() != 0) {
                    visit(root.pageId(), depth + 1);
                } else {
                    pages.checkDepth(depth);
                    visitElements(root, depth + 1);
                }
            }
        }
    }
}
