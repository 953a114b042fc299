package dev.cetera.bolt;

import dev.cetera.bolt.Freelist.PageRange;
import dev.cetera.disk.CorruptionException;
import java.lang.foreign.ValueLayout;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.zip.CRC32C;

/// A stored bitmap of the pages that one commit's trees use, which saves [Bolt#open] the walk of the whole file.
/// Immutable.
///
/// ```
/// leaf       page header 16             | one bit per page
/// directory  page header 16, with count | link to the next directory page | count x link to a leaf
/// link       page ID u32 | CRC-32C of that page u32
/// ```
///
/// The meta page links to the first directory page. The map is copy-on-write like the trees: a commit writes the
/// directory and the leaves that it changes. With pages of 4 KiB, a leaf covers 127 MiB and a directory page
/// 63 GiB.
///
/// The map's own pages are not marked in it. They are unreachable, so bbolt treats them as free and may overwrite
/// them, even without completing a commit. The checksums reveal that, and the map is then ignored.
///
/// etcd stores no freelist, so without a valid map the file is walked, and the next commit writes a new one. With one,
/// damage to a tree shows when its page is read, not at the start. A commit refuses to free a page that the map does
/// not list as in use.
final class PageMap {
    /// The absence of a map.
    static final PageMap NONE = new PageMap(List.of(), List.of());

    /// The page type, which bbolt does not use. Another format needs another type.
    private static final short PAGE_TYPE = 0x100;

    private static final int LINK_BYTES = 2 * Integer.BYTES;

    /// A reference to a page of the map, with the checksum of its contents.
    record Link(int page, int crc) {
        static final Link NONE = new Link(0, 0);
    }

    /// A part of the bitmap, which is never modified, and its location.
    private record Leaf(BitSet bits, Link link) {}

    private final List<Link> directory;
    private final List<Leaf> leaves;

    private PageMap(List<Link> directory, List<Leaf> leaves) {
        this.directory = directory;
        this.leaves = leaves;
    }

    boolean exists() {
        return !directory.isEmpty();
    }

    /// Returns the link for the meta page.
    Link root() {
        return exists() ? directory.getFirst() : Link.NONE;
    }

    /// Returns the pages that hold the map itself.
    BitSet ownPages() {
        var pageIds = new BitSet();
        directory.forEach(link -> pageIds.set(link.page));
        leaves.forEach(leaf -> pageIds.set(leaf.link.page));
        return pageIds;
    }

    /// Returns the pages below the high-water mark that no tree uses, including [#ownPages].
    BitSet unreachable(Meta meta) {
        var pages = reachable(meta.pageSize());
        pages.flip((int) Pages.FIRST_DATA_PAGE, (int) meta.highWater());
        return pages;
    }

    private BitSet reachable(int pageSize) {
        int leafBytes = pageSize - Page.HEADER_BYTES;
        var bitmap = ByteBuffer.allocate(leaves.size() * leafBytes);
        for (int i = 0; i < leaves.size(); i++) {
            bitmap.put(i * leafBytes, leaves.get(i).bits.toByteArray());
        }
        return BitSet.valueOf(bitmap);
    }

    private static int pagesPerLeaf(int pageSize) {
        return (pageSize - Page.HEADER_BYTES) * Byte.SIZE;
    }

    private static int linksPerPage(int pageSize) {
        return Math.min(Short.MAX_VALUE, (pageSize - Page.HEADER_BYTES) / LINK_BYTES - 1);
    }

    // Reading

    /// Returns the map of a commit, or [#NONE] if it has none or the map is damaged.
    static PageMap read(Pages pages, Meta meta) {
        if (meta.pageMap().equals(Link.NONE) || meta.freelist() != Meta.NO_FREELIST) {
            return NONE;
        }
        try {
            var map = readLinked(pages, meta.pageMap());
            var reachable = map.reachable(meta.pageSize());
            boolean plausible = reachable.nextSetBit(0) >= Pages.FIRST_DATA_PAGE
                    && reachable.length() <= meta.highWater()
                    && !reachable.intersects(map.ownPages());
            return plausible ? map : NONE;
        } catch (CorruptionException _) {
            return NONE; // the map is derived, and the trees have the same information
        }
    }

    private static PageMap readLinked(Pages pages, Link first) throws CorruptionException {
        var directory = new ArrayList<Link>();
        var leaves = new ArrayList<Leaf>();
        var visited = new BitSet();
        long maxLeaves = Math.ceilDiv(pages.highWater(), pagesPerLeaf(pages.pageSize()));
        for (var next = first; !next.equals(Link.NONE); ) {
            directory.add(next);
            var page = readPage(pages, next, visited);
            int count = page.getShort(10);
            if (count < 1 || count > linksPerPage(pages.pageSize()) || leaves.size() + count > maxLeaves) {
                throw pages.corrupt(-1, "invalid length of the page map");
            }
            next = new Link(page.getInt(), page.getInt());
            for (int i = 0; i < count; i++) {
                var link = new Link(page.getInt(), page.getInt());
                leaves.add(new Leaf(BitSet.valueOf(readPage(pages, link, visited)), link));
            }
        }
        return new PageMap(directory, leaves);
    }

    /// Returns a verified copy of a page, positioned after its header.
    private static ByteBuffer readPage(Pages pages, Link link, BitSet visited) throws CorruptionException {
        long offset = pages.offset(link.page);
        var bytes = pages.map().asSlice(offset, pages.pageSize()).toArray(ValueLayout.JAVA_BYTE);
        var page = ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
        if (crc(page) != link.crc || page.getShort(8) != PAGE_TYPE || visited.get(link.page)) {
            throw pages.corrupt(offset, "page " + link.page + " is not part of the page map");
        }
        visited.set(link.page);
        return page.position(Page.HEADER_BYTES);
    }

    private static int crc(ByteBuffer page) {
        var crc = new CRC32C();
        crc.update(page.duplicate());
        return (int) crc.getValue();
    }

    // Writing

    /// Lays out the map of the next commit, whose trees must be laid out already, and frees the replaced pages.
    ///
    /// @param base the pages of the commit that this map describes
    /// @throws CorruptionException if the commit frees a page that is not in use
    PageMap layOutNext(Spill spill, Pages base) throws CorruptionException {
        var changedBits = exists() ? changedLeaves(spill, base) : allLeaves(spill.reachable(), base.pageSize());
        int count = Math.max(leaves.size(), changedBits.isEmpty() ? 0 : changedBits.lastKey() + 1);
        while (count > 1 && bits(changedBits, count - 1).isEmpty()) {
            count--;
        }
        // A leaf beyond this page moves to a free page before it, so that it does not keep the file from shrinking.
        long compactedEnd = spill.unavailablePages();
        var nextLeaves = new ArrayList<Leaf>(count);
        for (int i = 0; i < count; i++) {
            if (i < leaves.size() && !changedBits.containsKey(i) && leaves.get(i).link.page < compactedEnd) {
                nextLeaves.add(leaves.get(i));
            } else {
                var bits = bits(changedBits, i);
                nextLeaves.add(new Leaf(bits, write(spill, newPage(base, 0).put(bits.toByteArray()))));
            }
        }
        for (int i = 0; i < leaves.size(); i++) {
            var link = leaves.get(i).link;
            if (i >= count || !nextLeaves.get(i).link.equals(link)) {
                spill.free(new PageRange(link.page, 1));
            }
        }
        directory.forEach(link -> spill.free(new PageRange(link.page, 1)));
        return new PageMap(writeDirectory(spill, base, nextLeaves), nextLeaves);
    }

    /// Frees all pages of the map, for a commit that stores none.
    PageMap drop(Spill spill) {
        ownPages().stream().forEach(page -> spill.free(new PageRange(page, 1)));
        return NONE;
    }

    private BitSet bits(NavigableMap<Integer, BitSet> changedBits, int leaf) {
        return changedBits.getOrDefault(leaf, leaf < leaves.size() ? leaves.get(leaf).bits : new BitSet());
    }

    private static NavigableMap<Integer, BitSet> allLeaves(BitSet reachable, int pageSize) {
        var result = new TreeMap<Integer, BitSet>();
        int span = pagesPerLeaf(pageSize);
        for (long from = 0; from < reachable.length(); from += span) {
            result.put(result.size(), reachable.get((int) from, (int) Math.min(from + span, reachable.length())));
        }
        return result;
    }

    private NavigableMap<Integer, BitSet> changedLeaves(Spill spill, Pages base) throws CorruptionException {
        var changedBits = new TreeMap<Integer, BitSet>();
        var writtenAhead = spill.writtenAhead();
        for (int page = writtenAhead.nextSetBit(0); page >= 0; page = writtenAhead.nextSetBit(page + 1)) {
            mark(changedBits, new PageRange(page, 1), true, base);
        }
        for (var range : spill.freedRuns()) {
            mark(changedBits, range, false, base);
        }
        for (var range : spill.writtenRuns()) {
            mark(changedBits, range, true, base);
        }
        return changedBits;
    }

    private void mark(NavigableMap<Integer, BitSet> changedBits, PageRange range, boolean used, Pages base)
            throws CorruptionException {
        int span = pagesPerLeaf(base.pageSize());
        for (int page = (int) range.firstPageId(); page < range.firstPageId() + range.pageCount(); page++) {
            var bits = changedBits.computeIfAbsent(
                    page / span,
                    leaf -> leaf < leaves.size()
                            ? (BitSet) leaves.get(leaf).bits.clone()
                            : new BitSet());
            if (bits.get(page % span) == used) {
                // Only a damaged tree refers to a free page. Freeing it again would allocate it twice.
                throw base.corrupt(-1, "page " + page + (used ? ": multiple references" : ": already freed"));
            }
            bits.set(page % span, used);
        }
    }

    /// Lays out the directory from its last page to its first, because each holds the checksum of the next.
    private static List<Link> writeDirectory(Spill spill, Pages base, List<Leaf> leaves) {
        var directory = new ArrayList<Link>();
        int perPage = linksPerPage(base.pageSize());
        var next = Link.NONE;
        for (int from = (leaves.size() - 1) / perPage * perPage; from >= 0; from -= perPage) {
            var part = leaves.subList(from, Math.min(from + perPage, leaves.size()));
            var page = newPage(base, part.size()).putInt(next.page).putInt(next.crc);
            for (var leaf : part) {
                page.putInt(leaf.link.page).putInt(leaf.link.crc);
            }
            next = write(spill, page);
            directory.addFirst(next);
        }
        return directory;
    }

    private static ByteBuffer newPage(Pages base, int count) {
        return ByteBuffer.allocate(base.pageSize())
                .order(ByteOrder.LITTLE_ENDIAN)
                .putShort(8, PAGE_TYPE)
                .putShort(10, (short) count)
                .position(Page.HEADER_BYTES);
    }

    private static Link write(Spill spill, ByteBuffer page) {
        long pageId = spill.writePage(page.clear());
        return new Link((int) pageId, crc(page.putLong(0, pageId)));
    }
}
