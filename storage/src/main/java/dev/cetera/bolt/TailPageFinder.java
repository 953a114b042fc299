package dev.cetera.bolt;

import dev.cetera.disk.CorruptionException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Searches one tree for pages that are too close to the end of the file. Reads branch pages, but only the leaves that
/// it returns: all leaves have the same depth, so one leaf reveals which pages are leaves. (In an unbalanced tree some
/// pages would be skipped and stay in place.) Confined to one thread.
final class TailPageFinder {
    /// Identifies a page by a key and the number of levels to descend toward it.
    record PagePath(byte[] key, int depth) {}

    private final Pages pages;
    private final MoveBudget budget;
    private final List<PagePath> selectedPages = new ArrayList<>();
    private byte @Nullable [] resumeKey;
    private int leafDepth;

    TailPageFinder(Pages pages, MoveBudget budget) {
        this.pages = pages;
        this.budget = budget;
    }

    List<PagePath> selectedPages() {
        return selectedPages;
    }

    /// Returns the key at which the budget ran out, or null if the search completed.
    byte @Nullable [] resumeKey() {
        return resumeKey;
    }

    /// Searches the tree from the page that covers `from`. Skips modified nodes, which are rewritten anyway.
    void search(Elements root, byte[] from) throws CorruptionException {
        leafDepth = 0;
        for (var node = root; !node.isLeaf(); node = node.child(0, pages)) {
            pages.checkDepth(leafDepth++);
        }
        boolean hasBudget = true;
        if (root instanceof Page page && budget.isBeyondTarget(page.pageId())) {
            hasBudget = select(from, 0, page.pageId());
        }
        if (hasBudget && leafDepth > 0) {
            visit(root, 0, from);
        }
    }

    /// Searches a branch. Returns false if the budget is exhausted.
    private boolean visit(Elements branch, int depth, byte[] from) throws CorruptionException {
        for (int i = branch.childIndexFor(from); i < branch.count(); i++) {
            if (!budget.tryScan()) {
                resumeKey = branch.key(i);
                return false;
            }
            long pageId = unmodifiedChild(branch, i);
            if (budget.isBeyondTarget(pageId) && !select(branch.key(i), depth + 1, pageId)) {
                return false;
            }
            if (depth + 1 < leafDepth) {
                var child = branch.child(i, pages);
                if (!child.isLeaf() && !visit(child, depth + 1, from)) {
                    return false;
                }
            }
        }
        return true;
    }

    private boolean select(byte[] key, int depth, long pageId) throws CorruptionException {
        int run = pages.page(pageId).pageCount();
        if (budget.mustDefer(run)) {
            resumeKey = key;
            return false;
        }
        if (budget.tryReserve(run)) {
            selectedPages.add(new PagePath(key, depth));
        }
        return true;
    }

    /// Returns the page ID of the i-th child, or 0 if that child has been modified.
    private static long unmodifiedChild(Elements branch, int i) {
        return switch (branch) {
            case Page page -> page.child(i);
            case BranchNode node -> node.loaded(i) == null ? node.child(i) : 0;
            case LeafNode _ -> throw new IllegalStateException("a leaf has no children");
        };
    }
}
