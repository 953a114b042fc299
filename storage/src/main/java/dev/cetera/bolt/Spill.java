package dev.cetera.bolt;

import dev.cetera.bolt.Freelist.Run;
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
    record Piece(byte[] firstKey, long number) {}

    /// One page and its overflow pages, and the code that serializes them at a buffer's position.
    private record Image(Run place, Consumer<ByteBuffer> encoder) {}

    private final Freelist freelist;
    private final int pageSize;
    private final List<Run> allocated = new ArrayList<>();
    private final List<Run> freed = new ArrayList<>();
    private final List<Image> images = new ArrayList<>();

    /// The pages that [#writeAhead] has written, which are in neither `allocated` nor `images`.
    private final BitSet writtenAhead = new BitSet(0);

    private final long initialHighWater;

    /// The trailing free pages that this commit removes from the file.
    private @Nullable Run truncated;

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
    void rebalanced(long nanos) {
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
        if (node.number != 0) {
            free(new Run(node.number, node.run));
        }
    }

    void free(Run run) {
        freed.add(run);
    }

    /// Lays out a whole tree.
    ///
    /// @return the ID of its root page
    long write(Node root, double fillFraction) throws CorruptionException {
        fill = fillFraction;
        var pieces = root.count == 0 ? List.of(image(root, 0, 0)) : pieces(root);
        while (pieces.size() > 1) {
            pieces = split(new BranchNode(pieces));
        }
        if (root.count == 0) {
            free(root);
        }
        return pieces.getFirst().number();
    }

    /// Lays out a node and its loaded descendants, and returns the node's pages. An empty node yields none.
    List<Piece> pieces(Node node) throws CorruptionException {
        if (node instanceof BranchNode branch) {
            branch.replaceLoaded(this);
        }
        free(node);
        return split(node);
    }

    private List<Piece> split(Node node) {
        var pieces = new ArrayList<Piece>();
        long target = (long) (pageSize * fill);
        long remaining = node.bytes();
        for (int from = 0; from < node.count; ) {
            int to = node.count;
            if (remaining >= pageSize && node.count - from > MAX_UNSPLIT_KEYS) {
                long bytes = Page.HEADER;
                to = from;
                while (to < node.count - MIN_KEYS_PER_PAGE) {
                    long next = node.elementBytes(to);
                    if (to - from >= MIN_KEYS_PER_PAGE && bytes + next > target) {
                        break;
                    }
                    bytes += next;
                    to++;
                }
                remaining -= bytes - Page.HEADER;
            }
            pieces.add(image(node, from, to));
            from = to;
        }
        return pieces;
    }

    private Piece image(Node node, int from, int to) {
        long bytes = Page.HEADER;
        for (int i = from; i < to; i++) {
            bytes += node.elementBytes(i);
        }
        var place = allocate(Math.toIntExact((bytes + pageSize - 1) / pageSize));
        images.add(new Image(place, out -> encode(out, node, from, to, place.first(), place.pages())));
        return new Piece(from < to ? node.keys[from] : new byte[0], place.first());
    }

    /// Allocates pages for the freelist as it will be after this commit.
    ///
    /// @return the ID of the freelist page
    long writeFreelist() {
        long listed =
                freelist.listedPages() + freed.stream().mapToLong(Run::pages).sum();
        var place = allocate(FreelistPage.pagesFor(listed, pageSize));
        long first = place.first();
        images.add(new Image(place, out -> FreelistPage.encode(out, first, place.pages(), freelist.listed(freed))));
        return first;
    }

    /// Allocates one page outside the trees. The caller may modify its contents until [#writeTo].
    ///
    /// @return the ID of the page
    long writePage(ByteBuffer contents) {
        var place = allocate(1);
        images.add(new Image(place, out -> out.put(contents)));
        return place.first();
    }

    /// Returns the pages that [#writeAhead] has written. A later layout may have freed some of them again.
    BitSet writtenAhead() {
        return writtenAhead;
    }

    /// Returns the runs laid out since the last [#writeAhead].
    List<Run> writtenRuns() {
        return images.stream().map(Image::place).toList();
    }

    /// Returns the runs freed so far.
    List<Run> freedRuns() {
        return List.copyOf(freed);
    }

    /// Returns the pages that are neither free, pending nor freed so far. Takes time proportional to the file.
    BitSet reachable() {
        var pages = freelist.listed(freed);
        pages.flip((int) Pages.FIRST, (int) highWater);
        return pages;
    }

    /// Returns the number of pages below the high-water mark that cannot be allocated.
    long unfreePages() {
        return highWater - freelist.freePages();
    }

    /// Lowers the high-water mark past the trailing free pages if there are at least `minPages`. Must follow all
    /// allocations. No readable commit references a free page, including the previous commit.
    void lowerHighWater(long minPages) {
        long end = freelist.freeTail(highWater);
        if (highWater - end >= minPages) {
            truncated = new Run(end, Math.toIntExact(highWater - end));
            freelist.removeTail(truncated);
            highWater = end;
        }
    }

    private Run allocate(int pages) {
        long first = freelist.allocate(pages);
        if (first < 0) {
            first = highWater;
            highWater += pages;
            if (highWater > Freelist.END) {
                throw new IllegalStateException("the file would have more than " + Freelist.END + " pages");
            }
        } else {
            allocated.add(new Run(first, pages));
        }
        return new Run(first, pages);
    }

    static byte[] bucketHeader(long root, long sequence) {
        return ByteBuffer.allocate(Page.BUCKET_HEADER)
                .order(ByteOrder.LITTLE_ENDIAN)
                .putLong(root)
                .putLong(sequence)
                .array();
    }

    byte[] inlineBucket(LeafNode leaf, long sequence) {
        var bytes = ByteBuffer.allocate(Math.toIntExact(Page.BUCKET_HEADER + leaf.bytes()))
                .order(ByteOrder.LITTLE_ENDIAN);
        bytes.putLong(0).putLong(sequence);
        encode(bytes, leaf, 0, leaf.count, 0, 1);
        return bytes.array();
    }

    /// Writes all pages in ascending order, coalescing adjacent ones.
    void writeTo(PageWriter out) throws IOException {
        images.sort(Comparator.comparingLong(image -> image.place.first()));
        for (var image : images) {
            var place = image.place;
            var bytes = out.reserve(place.first() * pageSize, place.pages() * (long) pageSize);
            image.encoder.accept(bytes);
            out.written();
        }
        out.flush();
    }

    /// Writes the pages laid out so far, and drops their nodes from memory. The layout may continue.
    void writeAhead(PageWriter out) throws IOException {
        writeTo(out);
        for (var run : writtenRuns()) {
            writtenAhead.set((int) run.first(), (int) run.first() + run.pages());
        }
        images.clear();
        allocated.clear();
    }

    /// Serializes elements as a page at the buffer's position.
    private static void encode(ByteBuffer out, Node node, int from, int to, long number, int pages) {
        int count = to - from;
        out.putLong(number)
                .putShort(node.isLeaf() ? Page.LEAF : Page.BRANCH)
                .putShort((short) count)
                .putInt(pages - 1);
        int element = out.position();
        int data = element + count * Page.ELEMENT;
        for (int i = from; i < to; i++, element += Page.ELEMENT) {
            var key = node.keys[i];
            if (node instanceof BranchNode branch) {
                out.putInt(data - element).putInt(key.length).putLong(branch.child(i));
                out.put(data, key);
                data += key.length;
            } else {
                var value = node.value(i);
                out.putInt(node.isBucket(i) ? Page.BUCKET_FLAG : 0)
                        .putInt(data - element)
                        .putInt(key.length)
                        .putInt(value.length);
                out.put(data, key).put(data + key.length, value);
                data += key.length + value.length;
            }
        }
        out.position(data);
    }

    /// Completes a successful commit. The pages that it replaced become pending.
    void commit(long txid) {
        freelist.addPending(txid, freed);
    }

    /// Returns the allocated and truncated pages to the freelist after a failed commit.
    void rollback() {
        allocated.forEach(freelist::putBack);
        writtenAhead.stream()
                .takeWhile(page -> page < initialHighWater)
                .forEach(page -> freelist.putBack(new Run(page, 1)));
        if (truncated != null) {
            freelist.putBack(truncated);
        }
    }
}
