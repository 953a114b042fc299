package dev.cetera.bolt;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.zip.CRC32C;

/// The contents of a meta page, including the root bucket and the high-water mark. Immutable.
///
/// ```
/// page header 16 | magic u32 | version u32 | page size u32 | flags u32 | root u64 | sequence u64
///                | freelist u64 | high-water mark u64 | txid u64 | FNV-1a of the 56 bytes before it u64
///                | annotation length u16 | annotation | CRC-32C of all bytes since the page header u32
/// at offset 500  | page map ID u32 | its CRC-32C u32 | CRC-32C of these two fields and bbolt's u32
/// ```
///
/// bbolt's format ends with the FNV-1a hash. bbolt ignores the rest of the page and zeroes it when it commits.
///
/// @param freelist the ID of the freelist page, or [#NO_FREELIST]
/// @param highWater the ID of the first page beyond the allocated part of the file
/// @param annotation see [WriteTx#annotate]; read-only
/// @param pageMap the link to this commit's [PageMap], or [PageMap.Link#NONE]
record Meta(
        int pageSize,
        long root,
        long sequence,
        long freelist,
        long highWater,
        long txid,
        ByteBuffer annotation,
        PageMap.Link pageMap) {
    static final long NO_FREELIST = -1;
    static final ByteBuffer NO_ANNOTATION = ByteBuffer.allocate(0).asReadOnlyBuffer();

    /// The size of a disk sector, which holds the meta, its annotation and the link to its page map.
    static final int SECTOR_BYTES = 512;

    /// The combined size of the page header and the meta, in bytes.
    static final int END_OFFSET = 80;

    private static final int MAGIC = 0xED0CDAED;
    private static final int VERSION = 2;
    private static final int BODY_OFFSET = 16;
    private static final int CHECKSUM_OFFSET = 72;
    private static final int PAGE_MAP_OFFSET = 500;
    private static final int PAGE_MAP_CRC_OFFSET = 508;

    /// The width of a valid transaction ID. It is never reached in practice, and leaves headroom against overflow.
    private static final int TXID_BITS = 62;

    /// The result of decoding a meta page: the meta, or the reason why it is invalid.
    sealed interface Decoded {
        record Valid(Meta meta) implements Decoded {}

        record Invalid(String reason) implements Decoded {}
    }

    /// The result for a page that is no meta page at all.
    static final Decoded NO_MAGIC = new Decoded.Invalid("invalid database");

    /// Decodes the meta page at offset `offset`. A buffer that is too short yields an invalid result.
    static Decoded decode(ByteBuffer bytes, int offset) {
        var page = bytes.duplicate().order(ByteOrder.LITTLE_ENDIAN);
        if (page.limit() < offset + END_OFFSET || page.getInt(offset + BODY_OFFSET) != MAGIC) {
            return NO_MAGIC;
        }
        if (page.getInt(offset + 20) != VERSION) {
            return new Decoded.Invalid("version mismatch");
        }
        if (page.getLong(offset + CHECKSUM_OFFSET) != checksum(page, offset)) {
            return new Decoded.Invalid("checksum error");
        }
        int pageSize = page.getInt(offset + 24);
        if (pageSize < 1024 || pageSize > 1 << 24 || Integer.bitCount(pageSize) != 1) {
            return new Decoded.Invalid("page size " + Integer.toUnsignedString(pageSize) + " is invalid");
        }
        long txid = page.getLong(offset + 64);
        if (txid >>> TXID_BITS != 0) {
            return new Decoded.Invalid("transaction id " + Long.toUnsignedString(txid) + " is invalid");
        }
        return new Decoded.Valid(new Meta(
                pageSize,
                page.getLong(offset + 32),
                page.getLong(offset + 40),
                page.getLong(offset + 48),
                page.getLong(offset + 56),
                txid,
                decodeAnnotation(page, offset),
                decodePageMap(page, offset)));
    }

    /// Returns no link if it is absent, damaged or left over from another commit.
    private static PageMap.Link decodePageMap(ByteBuffer page, int offset) {
        if (page.limit() < offset + SECTOR_BYTES
                || page.getInt(offset + PAGE_MAP_CRC_OFFSET) != pageMapCrc(page, offset)) {
            return PageMap.Link.NONE;
        }
        return new PageMap.Link(
                page.getInt(offset + PAGE_MAP_OFFSET), page.getInt(offset + PAGE_MAP_OFFSET + Integer.BYTES));
    }

    private static int pageMapCrc(ByteBuffer page, int offset) {
        var crc = new CRC32C();
        crc.update(page.slice(offset + BODY_OFFSET, END_OFFSET - BODY_OFFSET));
        crc.update(page.slice(offset + PAGE_MAP_OFFSET, PAGE_MAP_CRC_OFFSET - PAGE_MAP_OFFSET));
        return (int) crc.getValue();
    }

    /// Returns no annotation if it is absent or damaged.
    private static ByteBuffer decodeAnnotation(ByteBuffer page, int offset) {
        int length = page.limit() < offset + SECTOR_BYTES ? 0 : page.getShort(offset + END_OFFSET);
        int start = offset + END_OFFSET + Short.BYTES;
        if (length <= 0
                || length > WriteTx.MAX_ANNOTATION_BYTES
                || page.getInt(start + length) != crc(page, offset + BODY_OFFSET, start + length)) {
            return NO_ANNOTATION;
        }
        var bytes = new byte[length];
        page.get(start, bytes);
        return ByteBuffer.wrap(bytes).asReadOnlyBuffer();
    }

    private static int crc(ByteBuffer page, int from, int to) {
        var crc = new CRC32C();
        crc.update(page.slice(from, to - from));
        return (int) crc.getValue();
    }

    /// Writes a complete meta page with the given page ID at the start of `buffer`.
    void encode(ByteBuffer buffer, long pageId) {
        var page = buffer.duplicate().order(ByteOrder.LITTLE_ENDIAN);
        page.putLong(0, pageId)
                .putShort(8, Page.META)
                .putShort(10, (short) 0)
                .putInt(12, 0)
                .putInt(16, MAGIC)
                .putInt(20, VERSION)
                .putInt(24, pageSize)
                .putInt(28, 0)
                .putLong(32, root)
                .putLong(40, sequence)
                .putLong(48, freelist)
                .putLong(56, highWater)
                .putLong(64, txid);
        page.putLong(CHECKSUM_OFFSET, checksum(page, 0));
        page.put(END_OFFSET, new byte[pageSize - END_OFFSET]);
        int length = annotation.remaining();
        if (length > 0) {
            int start = END_OFFSET + Short.BYTES;
            page.putShort(END_OFFSET, (short) length).put(start, annotation, 0, length);
            page.putInt(start + length, crc(page, BODY_OFFSET, start + length));
        }
        if (!pageMap.equals(PageMap.Link.NONE)) {
            page.putInt(PAGE_MAP_OFFSET, pageMap.page()).putInt(PAGE_MAP_OFFSET + Integer.BYTES, pageMap.crc());
            page.putInt(PAGE_MAP_CRC_OFFSET, pageMapCrc(page, 0));
        }
    }

    /// Returns the size up to the high-water mark, in bytes.
    long bytes() {
        return highWater * pageSize;
    }

    /// Returns the meta of pages that are written but not committed.
    Meta withTrees(long newRoot, long newHighWater) {
        return new Meta(pageSize, newRoot, sequence, NO_FREELIST, newHighWater, txid, NO_ANNOTATION, PageMap.Link.NONE);
    }

    /// Returns the meta for a copy of the file, which has no annotation and no page map.
    Meta forCopy(long newTxid) {
        return new Meta(pageSize, root, sequence, freelist, highWater, newTxid, NO_ANNOTATION, PageMap.Link.NONE);
    }

    private static long checksum(ByteBuffer page, int offset) {
        long hash = 0xcbf29ce484222325L;
        for (int i = offset + BODY_OFFSET; i < offset + CHECKSUM_OFFSET; i++) {
            hash = (hash ^ (page.get(i) & 0xff)) * 0x100000001b3L;
        }
        return hash;
    }
}
