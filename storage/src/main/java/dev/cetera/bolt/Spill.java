package dev.cetera.bolt;

import dev.cetera.bolt.Freelist.PageRange;
import dev.cetera.disk.CorruptionException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Lays out the nodes of one commit as pages, children before parents, on pages that no earlier commit uses. Nothing is
/// written before [#writeAhead] or [#writeTo]. Every spill must end with [#commit] or [#rollback]. Confined to one
/// thread.
final class Spill {
    /// A node with at most this many elements is never split, whatever its size: each resulting page needs at least
    /// two.
    private static final int MAX_UNSPLIT_KEYS = 4;

    private static final int MIN_KEYS_PER_PAGE = 2;

    /// A branch element: the first key and the ID of a child page.
    record ChildRef(byte[] firstKey, long pageId) {}

    /// One page and its overflow pages, and the code that serializes them at a buffer's position.
    private record PageImage(PageRange range, Consumer<ByteBuffer> encoder) {}

    private final Freelist freelist;
    private final int pageSize;
    private final List<PageRange> allocated = new ArrayList<>();
    private final List<PageRange> freed = new ArrayList<>();
    private final List<PageImage> images = new ArrayList<>();

    /// The pages that [#writeAhead] has written, which are in neither `allocated` nor `images`.
    private final BitSet writtenAhead = new BitSet(0);

    private final long initialHighWater;

    /// The trailing free pages that this commit removes from the file.
    private @Nullable PageRange truncated;

    private long highWater;
    private long rebalanceNanos;
    private double fill = Tree.DEFAULT_FILL;

    Spill(Freelist freelist, int pageSize, long highWater) {
        this.freelist = freelist;
        this.pageSize = pageSize;
        this.initialHighWater = highWater;
        this.highWater = highWater;
    }

    /// Adds to the time that this commit has spent merging nodes.
    void addRebalanceNanos(long nanos) {
        rebalanceNanos += nanos;
    }

    long rebalanceNanos() {
        return rebalanceNanos;
    }

    long highWater() {
        return highWater;
    }

    /// Frees the pages that a node was read from.
    void free(Node node) {
        if (node.pageId != 0) {
            free(new PageRange(node.pageId, node.pageCount));
        }
    }

    void free(PageRange range) {
        freed.add(range);
    }

    /// Lays out a whole tree.
    ///
    /// @return the ID of its root page
    long write(Node root, double fillFraction) throws CorruptionException {
        fill = fillFraction;
        var refs = root.count == 0 ? List.of(layOutPage(root, 0, 0)) : layOutNode(root);
        while (refs.size() > 1) {
            refs = split(new BranchNode(refs));
        }
        if (root.count == 0) {
            free(root);
        }
        return refs.getFirst().pageId();
    }

    /// Lays out a node and its loaded descendants, and returns the node's pages. An empty node yields none.
    List<ChildRef> layOutNode(Node node) throws CorruptionException {
        if (node instanceof BranchNode branch) {
            branch.replaceLoaded(this);
        }
        free(node);
        return split(node);
    }

    private List<ChildRef> split(Node node) {
        var refs = new ArrayList<ChildRef>();
        long target = (long) (pageSize * fill);
        long remaining = node.bytes();
        for (int from = 0; from < node.count; ) {
            int to = node.count;
            if (remaining >= pageSize && node.count - from > MAX_UNSPLIT_KEYS) {
                long bytes = Page.HEADER_BYTES;
                to = from;
                while (to < node.count - MIN_KEYS_PER_PAGE) {
                    long elementBytes = node.elementBytes(to);
                    if (to - from >= MIN_KEYS_PER_PAGE && bytes + elementBytes > target) {
                        break;
                    }
                    bytes += elementBytes;
                    to++;
                }
                remaining -= bytes - Page.HEADER_BYTES;
            }
            refs.add(layOutPage(node, from, to));
            from = to;
        }
        return refs;
    }

    private ChildRef layOutPage(Node node, int from, int to) {
        long bytes = Page.HEADER_BYTES;
        for (int i = from; i < to; i++) {
            bytes += node.elementBytes(i);
        }
        var range = allocate(Math.toIntExact((bytes + pageSize - 1) / pageSize));
        images.add(new PageImage(range, out -> encode(out, node, from, to, range.firstPageId(), range.pageCount())));
        return new ChildRef(from < to ? node.keys[from] : new byte[0], range.firstPageId());
    }

    /// Allocates pages for the freelist as it will be after this commit.
    ///
    /// @return the ID of the freelist page
    long writeFreelist() {
        long listedCount = freelist.freeAndPendingCount()
                + freed.stream().mapToLong(PageRange::pageCount).sum();
        var range = allocate(FreelistPage.pagesFor(listedCount, pageSize));
        long firstPageId = range.firstPageId();
        images.add(new PageImage(
                range,
                out -> FreelistPage.encode(out, firstPageId, range.pageCount(), freelist.freeAndPending(freed))));
        return firstPageId;
    }

    /// Allocates one page outside the trees. The caller may modify its contents until [#writeTo].
    ///
    /// @return the ID of the page
    long writePage(ByteBuffer contents) {
        var range = allocate(1);
        images.add(new PageImage(range, out -> out.put(contents)));
        return range.firstPageId();
    }

    /// Returns the pages that [#writeAhead] has written. A later layout may have freed some of them again.
    BitSet writtenAhead() {
        return writtenAhead;
    }

    /// Returns the runs laid out since the last [#writeAhead].
    List<PageRange> writtenRuns() {
        return images.stream().map(PageImage::range).toList();
    }

    /// Returns the runs freed so far.
    List<PageRange> freedRuns() {
        return List.copyOf(freed);
    }

    /// Returns the pages that are neither free, pending nor freed so far. Takes time proportional to the file.
    BitSet reachable() {
        var pages = freelist.freeAndPending(freed);
        pages.flip((int) Pages.FIRST_DATA_PAGE, (int) highWater);
        return pages;
    }

    /// Returns the number of pages below the high-water mark that cannot be allocated.
    long unavailablePages() {
        return highWater - freelist.freePages();
    }

    /// Lowers the high-water mark past the trailing free pages if there are at least `minPages`. Must follow all
    /// allocations. No readable commit references a free page, including the previous commit.
    void lowerHighWater(long minPages) {
        long end = freelist.freeTailStart(highWater);
        if (highWater - end >= minPages) {
            truncated = new PageRange(end, Math.toIntExact(highWater - end));
            freelist.removeTail(truncated);
            highWater = end;
        }
    }

    private PageRange allocate(int pages) {
        long firstPageId = freelist.allocate(pages);
        if (firstPageId < 0) {
            firstPageId = highWater;
            highWater += pages;
            if (highWater > Freelist.MAX_PAGES) {
                throw new IllegalStateException("the file would have more than " + Freelist.MAX_PAGES + " pages");
            }
        } else {
            allocated.add(new PageRange(firstPageId, pages));
        }
        return new PageRange(firstPageId, pages);
    }

    static byte[] bucketHeader(long root, long sequence) {
        return ByteBuffer.allocate(Page.BUCKET_HEADER_BYTES)
                .order(ByteOrder.LITTLE_ENDIAN)
                .putLong(root)
                .putLong(sequence)
                .array();
    }

    byte[] inlineBucket(LeafNode leaf, long sequence) {
        var bytes = ByteBuffer.allocate(Math.toIntExact(Page.BUCKET_HEADER_BYTES + leaf.bytes()))
                .order(ByteOrder.LITTLE_ENDIAN);
        bytes.putLong(0).putLong(sequence);
        encode(bytes, leaf, 0, leaf.count, 0, 1);
        return bytes.array();
    }

    /// Writes all pages in ascending order, coalescing adjacent ones.
    void writeTo(PageWriter out) throws IOException {
        images.sort(Comparator.comparingLong(image -> image.range.firstPageId()));
        for (var image : images) {
            var range = image.range;
            var bytes = out.reserve(range.firstPageId() * pageSize, range.pageCount() * (long) pageSize);
            image.encoder.accept(bytes);
            out.finishReservation();
        }
        out.flush();
    }

    /// Writes the pages laid out so far, and drops their nodes from memory. The layout may continue.
    void writeAhead(PageWriter out) throws IOException {
        writeTo(out);
        for (var range : writtenRuns()) {
            writtenAhead.set((int) range.firstPageId(), (int) range.firstPageId() + range.pageCount());
        }
        images.clear();
        allocated.clear();
    }

    /// Serializes elements as a page at the buffer's position.
    private static void encode(ByteBuffer out, Node node, int from, int to, long pageId, int pages) {
        int count = to - from;
        out.putLong(pageId)
                .putShort(node.isLeaf() ? Page.LEAF : Page.BRANCH)
                .putShort((short) count)
                .putInt(pages - 1);
        int element = out.position();
        int data = element + count * Page.ELEMENT_BYTES;
        for (int i = from; i < to; i++, element += Page.ELEMENT_BYTES) {
            var key = node.keys[i];
            if (node instanceof BranchNode branch) {
                out.putInt(data - element).putInt(key.length).putLong(branch.child(i));
                out.put(data, key);
                data += key.length;
            } else if (node instanceof LeafNode leaf) {
                int valueLength = leaf.valueLength(i);
                out.putInt(node.isBucket(i) ? Page.BUCKET_FLAG : 0)
                        .putInt(data - element)
                        .putInt(key.length)
                        .putInt(valueLength);
                out.put(data, key);
                leaf.copyValue(i, out, data + key.length);
                data += key.length + valueLength;
            }
        }
        out.position(data);
    }

    /// Completes a successful commit. The pages that it replaced become pending.
    void commit(long baseTxid) {
        var writtenPages = new PageSet();
        writtenAhead.stream().forEach(writtenPages::add);
        writtenRuns().forEach(writtenPages::add);
        var freedPages = new PageSet();
        freed.forEach(freedPages::add);
        freelist.addPending(baseTxid, writtenPages, freedPages);
    }

    /// Returns the allocated and truncated pages to the freelist after a failed commit.
    void rollback() {
        allocated.forEach(freelist::markFree);
        writtenAhead.stream()
                .takeWhile(page -> page < initialHighWater)
                .forEach(page -> freelist.markFree(new PageRange(page, 1)));
        if (truncated != null) {
            freelist.markFree(truncated);
        }
    }
}
