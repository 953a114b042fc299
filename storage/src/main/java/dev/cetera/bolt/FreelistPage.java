package dev.cetera.bolt;

import dev.cetera.disk.CorruptionException;
import java.nio.ByteBuffer;
import java.util.BitSet;

/// The on-disk format of the freelist.
///
/// ```
/// page header 16, with count   | count x page ID u64, ascending    up to 65534 pages
/// page header 16, count 0xffff | count u64 | page IDs u64 ...      more pages
/// ```
final class FreelistPage {
    private static final int COUNT_OVERFLOW = 0xffff;

    private FreelistPage() {}

    /// Checks that the page is a freelist page, and returns its ID.
    static long requireFreelist(Pages pages, long pageId) throws CorruptionException {
        long offset = pages.offset(pageId);
        int flags = pages.map().get(Page.SHORT, offset + 8) & 0xffff;
        if (flags != Page.FREELIST) {
            throw pages.corrupt(
                    offset, "page " + pageId + " should be a freelist but has type " + Page.typeName(flags));
        }
        return pageId;
    }

    /// Returns the page IDs in the freelist at the given page, in stored order.
    static long[] read(Pages pages, long pageId) throws CorruptionException {
        long offset = pages.offset(requireFreelist(pages, pageId));
        long bytes = pages.sizeWithOverflow(pageId);
        long count = pages.map().get(Page.SHORT, offset + 10) & 0xffff;
        long position = offset + Page.HEADER_BYTES;
        if (count == COUNT_OVERFLOW) {
            count = pages.map().get(Page.LONG, position);
            position += Long.BYTES;
        }
        if (count < 0 || count > (offset + bytes - position) / Long.BYTES) {
            throw pages.corrupt(offset, "a freelist of " + count + " pages does not fit in " + bytes + " bytes");
        }
        var pageIds = new long[Math.toIntExact(count)];
        for (int i = 0; i < pageIds.length; i++) {
            pageIds[i] = pages.map().get(Page.LONG, position + (long) i * Long.BYTES);
        }
        return pageIds;
    }

    /// Returns the number of pages needed to store a freelist of `count` IDs.
    static int pagesFor(long count, int pageSize) {
        long slots = count < COUNT_OVERFLOW ? count : count + 1;
        return Math.toIntExact((Page.HEADER_BYTES + slots * Long.BYTES) / pageSize + 1);
    }

    /// Writes the page header and the IDs at the position of `buffer`, which must be little-endian.
    static void encode(ByteBuffer buffer, long pageId, int pageCount, BitSet pageIds) {
        int count = pageIds.cardinality();
        buffer.putLong(pageId)
                .putShort(Page.FREELIST)
                .putShort((short) Math.min(count, COUNT_OVERFLOW))
                .putInt(pageCount - 1);
        if (count >= COUNT_OVERFLOW) {
            buffer.putLong(count);
        }
        for (int page = pageIds.nextSetBit(0); page >= 0; page = pageIds.nextSetBit(page + 1)) {
            buffer.putLong(page);
        }
    }
}
