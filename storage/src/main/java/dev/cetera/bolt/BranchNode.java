package dev.cetera.bolt;

import dev.cetera.disk.CorruptionException;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// A mutable branch page. Each key points to a page in the file or to the node that replaces it. Confined to its
/// transaction.
final class BranchNode extends Node {
    private long[] children;
    private @Nullable Node[] loaded;

    BranchNode(Page page, long pageId) throws CorruptionException {
        super(pageId, pageId == 0 ? 0 : page.pageCount(), page.count());
        children = new long[page.count()];
        loaded = new Node[page.count()];
        count = page.count();
        for (int i = 0; i < count; i++) {
            keys[i] = page.key(i);
            children[i] = page.child(i);
        }
    }

    /// Creates a branch whose children have already been spilled.
    BranchNode(List<Spill.ChildRef> pieces) {
        super(0, 0, pieces.size());
        children = new long[pieces.size()];
        loaded = new Node[pieces.size()];
        pieces.forEach(this::add);
    }

    @Override
    public boolean isLeaf() {
        return false;
    }

    @Override
    public byte[] value(int i) {
        throw new IllegalStateException("a branch has no values");
    }

    @Override
    public boolean isBucket(int i) {
        return false;
    }

    long child(int i) {
        return children[i];
    }

    /// Returns the i-th child if it has been loaded as a node, otherwise null.
    @Nullable
    Node loaded(int i) {
        return loaded[i];
    }

    @Override
    public Elements child(int i, Pages pages) throws CorruptionException {
        var node = loaded[i];
        return node != null ? node : pages.page(children[i]);
    }

    /// Returns the i-th child as a node, loading it if necessary.
    Node load(int i, Pages pages) throws CorruptionException {
        var node = loaded[i];
        if (node == null) {
            node = Node.load(pages.page(children[i]), PageOrigin.FILE);
            loaded[i] = node;
        }
        return node;
    }

    @Override
    long elementBytes(int i) {
        return (long) Page.ELEMENT_BYTES + keys[i].length;
    }

    @Override
    int minKeys() {
        return 2;
    }

    @Override
    void remove(int i) {
        count--;
        System.arraycopy(keys, i + 1, keys, i, count - i);
        System.arraycopy(children, i + 1, children, i, count - i);
        System.arraycopy(loaded, i + 1, loaded, i, count - i);
        loaded[count] = null;
        unbalanced = true;
    }

    @Override
    void append(Node sibling, Pages pages) throws CorruptionException {
        if (!(sibling instanceof BranchNode branch)) {
            throw pages.corrupt(sibling.pageId * pages.pageSize(), "a branch page has a leaf sibling");
        }
        reserve(count + branch.count);
        System.arraycopy(branch.keys, 0, keys, count, branch.count);
        System.arraycopy(branch.children, 0, children, count, branch.count);
        System.arraycopy(branch.loaded, 0, loaded, count, branch.count);
        count += branch.count;
    }

    /// Spills the loaded children and replaces them with the resulting pages.
    void replaceLoaded(Spill spill) throws CorruptionException {
        var oldKeys = keys;
        var oldChildren = children;
        var oldLoaded = loaded;
        int oldCount = count;
        keys = new byte[oldCount][];
        children = new long[oldCount];
        loaded = new Node[oldCount];
        count = 0;
        for (int i = 0; i < oldCount; i++) {
            var node = oldLoaded[i];
            if (node == null) {
                add(new Spill.ChildRef(oldKeys[i], oldChildren[i]));
            } else {
                spill.layOutNode(node).forEach(this::add);
            }
        }
    }

    private void add(Spill.ChildRef piece) {
        reserve(count + 1);
        keys[count] = piece.firstKey();
        children[count] = piece.pageId();
        count++;
    }

    private void reserve(int minCapacity) {
        if (minCapacity > keys.length) {
            int capacity = grownCapacity(minCapacity);
            keys = Arrays.copyOf(keys, capacity);
            children = Arrays.copyOf(children, capacity);
            loaded = Arrays.copyOf(loaded, capacity);
        }
    }
}
