package dev.cetera.bolt;

import dev.cetera.disk.CorruptionException;
import java.lang.foreign.MemorySegment;
import java.nio.file.Path;

/// Provides validated access to the pages of one commit. A page is returned only if it lies entirely below the
/// high-water mark and its header is valid. Immutable.
///
/// @param highWater the ID of the first page beyond the commit; the mapping extends at least that far
record Pages(Path file, MemorySegment map, int pageSize, long highWater) {
    /// The ID of the first page after the two meta pages.
    static final long FIRST_DATA_PAGE = 2;

    /// Returns the branch or leaf page with the given ID.
    Page page(long pageId) throws CorruptionException {
        long offset = offset(pageId);
        int flags = map.get(Page.SHORT, offset + 8) & 0xffff;
        if (flags != Page.BRANCH && flags != Page.LEAF) {
            throw corrupt(offset, "page " + pageId + ": invalid type: " + Page.typeName(flags));
        }
        return new Page(this, map, offset, sizeWithOverflow(pageId), flags == Page.LEAF, Page.Location.FILE);
    }

    /// Returns the size of a page including its overflow pages, in bytes.
    long sizeWithOverflow(long pageId) throws CorruptionException {
        long offset = offset(pageId);
        if (map.get(Page.LONG, offset) != pageId) {
            throw corrupt(offset, "page " + pageId + " identifies itself as page " + map.get(Page.LONG, offset));
        }
        long overflow = map.get(Page.INT, offset + 12) & 0xffffffffL;
        if (overflow >= highWater - pageId) {
            throw corrupt(
                    offset, "page " + pageId + ": " + overflow + " overflow pages extend beyond page " + highWater);
        }
        return (overflow + 1) * pageSize;
    }

    long offset(long pageId) throws CorruptionException {
        if (pageId < FIRST_DATA_PAGE || pageId >= highWater) {
            throw corrupt(-1, "page " + Long.toUnsignedString(pageId) + ": out of bounds: " + highWater);
        }
        return pageId * pageSize;
    }

    void checkDepth(int depth) throws CorruptionException {
        if (depth >= Elements.MAX_DEPTH) {
            throw corrupt(-1, "branch pages form a cycle");
        }
    }

    CorruptionException corrupt(long offset, String message) {
        return new CorruptionException(file, offset, message);
    }
}
