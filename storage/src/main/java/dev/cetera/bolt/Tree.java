package dev.cetera.bolt;

import dev.cetera.disk.CorruptionException;
import org.jspecify.annotations.Nullable;

/// A bucket's B+tree in a [WriteTx]. The paths from the root to the modified leaves are nodes; all other pages are read
/// from the file. Confined to the transaction.
final class Tree {
    static final double DEFAULT_FILL = 0.5;

    private final Pages pages;
    private Elements root;
    private final Node.PageOrigin origin;
    private double fill = DEFAULT_FILL;
    private boolean modified;

    /// Opens an existing tree.
    Tree(Pages pages, Page root) {
        this.pages = pages;
        this.root = root;
        this.origin = root.pageId() == 0 ? Node.PageOrigin.INLINE : Node.PageOrigin.FILE;
    }

    /// Creates an empty tree.
    Tree(Pages pages) {
        this.pages = pages;
        this.root = new LeafNode();
        this.origin = Node.PageOrigin.INLINE;
        this.modified = true;
    }

    boolean isModified() {
        return modified;
    }

    void setFill(double fraction) {
        fill = Math.clamp(fraction, 0.1, 1.0);
    }

    byte @Nullable [] get(byte[] key) throws CorruptionException {
        return Elements.get(root, pages, key);
    }

    Cursor cursor() {
        return new Cursor(root, pages);
    }

    void put(byte[] key, byte[] value, int flag) throws CorruptionException {
        mutableLeaf(key).put(key, value, flag);
    }

    void delete(byte[] key) throws CorruptionException {
        var leaf = Elements.findLeaf(root, pages, key);
        int index = leaf.find(key);
        if (index < 0) {
            return;
        }
        if (leaf.isBucket(index)) {
            throw new IllegalArgumentException("incompatible value");
        }
        mutableLeaf(key).remove(index);
    }

    private LeafNode mutableLeaf(byte[] key) throws CorruptionException {
        modified = true;
        var node = Node.load(root, origin);
        root = node;
        for (int depth = 0; node instanceof BranchNode branch; depth++) {
            pages.checkDepth(depth);
            node = branch.load(branch.childIndexFor(key), pages);
        }
        return (LeafNode) node;
    }

    /// Marks the pages that the budget selects for rewriting, in key order.
    ///
    /// @param from a key in the first page to consider
    /// @return the key at which to resume with a new budget, or null at the end of the tree
    byte @Nullable [] moveFrom(byte[] from, MoveBudget budget) throws CorruptionException {
        var finder = new TailPageFinder(pages, budget);
        finder.search(root, from);
        for (var pagePath : finder.selectedPages()) {
            load(pagePath);
        }
        return finder.resumeKey();
    }

    /// Loads the pages along the path as nodes, so that the commit rewrites them.
    private void load(TailPageFinder.PagePath pagePath) throws CorruptionException {
        modified = true;
        var node = Node.load(root, origin);
        root = node;
        for (int depth = 0; depth < pagePath.depth() && node instanceof BranchNode branch; depth++) {
            node = branch.load(branch.childIndexFor(pagePath.key()), pages);
        }
    }

    /// Spills the tree and returns the bucket's value: an inline bucket if the tree is small enough, otherwise a
    /// header that points to its root.
    byte[] spillAsBucket(Spill spill, long sequence) throws CorruptionException {
        var node = rebalanceRoot(spill);
        if (node instanceof LeafNode leaf && !leaf.hasBuckets() && leaf.bytes() <= pages.pageSize() / 4) {
            spill.free(leaf);
            return spill.inlineBucket(leaf, sequence);
        }
        return Spill.bucketHeader(spill.write(node, fill), sequence);
    }

    /// Spills the tree.
    ///
    /// @return the ID of its root page
    long spill(Spill spill) throws CorruptionException {
        return spill.write(rebalanceRoot(spill), fill);
    }

    /// Merges underfilled nodes with their siblings, and returns the new root.
    private Node rebalanceRoot(Spill spill) throws CorruptionException {
        long startNanos = System.nanoTime();
        var node = Node.load(root, origin);
        if (node instanceof BranchNode branch) {
            rebalance(branch, spill);
        }
        while (node instanceof BranchNode branch && branch.count == 1) {
            spill.free(branch);
            node = branch.load(0, pages);
        }
        if (node instanceof BranchNode branch && branch.count == 0) {
            spill.free(branch);
            node = new LeafNode();
        }
        root = node;
        spill.addRebalanceNanos(System.nanoTime() - startNanos);
        return node;
    }

    private void rebalance(BranchNode branch, Spill spill) throws CorruptionException {
        for (int i = 0; i < branch.count; i++) {
            if (branch.loaded(i) instanceof BranchNode child) {
                rebalance(child, spill);
            }
        }
        for (int i = 0; i < branch.count; ) {
            var node = branch.loaded(i);
            if (node == null || !node.unbalanced || !isUnderfilled(node)) {
                i++;
            } else if (node.count == 0) {
                spill.free(node);
                branch.remove(i);
            } else if (branch.count == 1) {
                i++;
            } else {
                i = Math.max(0, i - 1);
                merge(branch, i, spill);
            }
        }
    }

    private boolean isUnderfilled(Node node) {
        return node.count <= node.minKeys() || node.bytes() <= pages.pageSize() / 4;
    }

    /// Merges the children `i` and `i + 1`. The caller checks again whether the result is underfilled; an oversized
    /// result is split during the spill.
    private void merge(BranchNode branch, int i, Spill spill) throws CorruptionException {
        var left = branch.load(i, pages);
        var right = branch.load(i + 1, pages);
        left.append(right, pages);
        left.unbalanced = true;
        spill.free(right);
        branch.remove(i + 1);
    }
}
