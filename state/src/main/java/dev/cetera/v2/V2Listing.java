package dev.cetera.v2;

import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.stream.StreamSupport;

/// The result of a read: a node and its descendants at one store index. It references the tree instead of copying it,
/// so a response of any size can be written in chunks. Immutable.
public final class V2Listing {
    private final TreeNode node;
    private final int levels;
    private final Instant now;

    V2Listing(TreeNode node, V2Store.Depth depth, Instant now) {
        this(node, depth == V2Store.Depth.TREE ? Integer.MAX_VALUE : 1, now);
    }

    private V2Listing(TreeNode node, int levels, Instant now) {
        this.node = node;
        this.levels = levels;
        this.now = now;
    }

    /// Returns the node without its children.
    public V2Node node() {
        return node.toV2Node(now);
    }

    /// Returns the children in key order, without hidden ones; none below the depth of the read.
    public Iterator<V2Listing> children() {
        if (node.children == null || levels == 0) {
            return Collections.emptyIterator();
        }
        return StreamSupport.stream(node.children.spliterator(), false)
                .filter(child -> !child.isHidden())
                .map(child -> new V2Listing(child, levels - 1, now))
                .iterator();
    }

    /// A node whose children are being copied.
    private record PartialNode(V2Listing listing, Iterator<V2Listing> remaining, List<V2Node> copiedChildren) {
        PartialNode(V2Listing listing) {
            this(listing, listing.children(), new ArrayList<>());
        }

        V2Node build() {
            var node = listing.node();
            return node.dir() && listing.levels > 0 ? node.withNodes(copiedChildren) : node;
        }
    }

    /// Copies the node and its descendants, down to the depth of the read.
    V2Node copy() {
        var stack = new ArrayDeque<PartialNode>();
        stack.push(new PartialNode(this));
        while (true) {
            var remaining = stack.element().remaining;
            if (remaining.hasNext()) {
                stack.push(new PartialNode(remaining.next()));
                continue;
            }
            var finishedNode = stack.pop().build();
            if (stack.isEmpty()) {
                return finishedNode;
            }
            stack.element().copiedChildren.add(finishedNode);
        }
    }
}
