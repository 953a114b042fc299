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
    private static final int OVERFLOW = 0xffff;

    private FreelistPage() {}

    /// Checks that the page is a freelist page, and returns its ID.
    static long require(Pages pages, long number) throws CorruptionException {
        long offset = pages.offset(number);
        int flags = pages.map().get(Page.SHORT, offset + 8) & 0xffff;
        if (flags != Page.FREELIST) {
            throw pages.corrupt(
                    offset, "page " + number + " should be a freelist but has type " + Page.typeName(flags));
        }
        return number;
    }

    /// Returns the page IDs in the freelist at the given page, in stored order.
    static long[] read(Pages pages, long number) throws CorruptionException {
        long offset = pages.offset(require(pages, number));
        long bytes = pages.runBytes(number);
        long count = pages.map().get(Page.SHORT, offset + 10) & 0xffff;
        long at = offset + Page.HEADER;
        if (count == OVERFLOW) {
            count = pages.map().get(Page.LONG, at);
            at += Long.BYTES;
        }
        if (count < 0 || count > (offset + bytes - at) / Long.BYTES) {
            throw pages.corrupt(offset, "a freelist of " + count + " pages does not fit in " + bytes + " bytes");
        }
        var list = new long[Math.toIntExact(count)];
        for (int i = 0; i < list.length; i++) {
            list[i] = pages.map().get(Page.LONG, at + (long) i * Long.BYTES);
        }
        return list;
    }

    /// Returns the number of pages needed to store a freelist of `count` IDs.
    static int pagesFor(long count, int pageSize) {
        long slots = count < OVERFLOW ? count : count + 1;
        return Math.toIntExact((Page.HEADER + slots * Long.BYTES) / pageSize + 1);
    }

    /// Writes the page header and the IDs at the position of `into`, which must be little-endian.
    static void encode(ByteBuffer into, long number, int run, BitSet list) {
        int count = list.cardinality();
        into.putLong(number)
                .putShort(Page.FREELIST)
                .putShort((short) Math.min(count, OVERFLOW))
                .putInt(run - 1);
        if (count >= OVERFLOW) {
            into.putLong(count);
        }
        for (int page = list.nextSetBit(0); page >= 0; page = list.nextSetBit(page + 1)) {
            into.putLong(page);
        }
    }
}
