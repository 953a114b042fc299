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
    static final int END = 80;

    private static final int MAGIC = 0xED0CDAED;
    private static final int VERSION = 2;
    private static final int BODY = 16;
    private static final int CHECKSUM = 72;
    private static final int PAGE_MAP = 500;
    private static final int PAGE_MAP_CRC = 508;

    /// The width of a valid transaction ID. It is never reached in practice, and leaves headroom against overflow.
    private static final int TXID_BITS = 62;

    /// The result of decoding a meta page: the meta, or the reason why it is invalid.
    sealed interface Decoded {
        record Valid(Meta meta) implements Decoded {}

        record Invalid(String reason) implements Decoded {}
    }

    /// Decodes the meta page at offset `at`. A buffer that is too short yields an invalid result.
    static Decoded decode(ByteBuffer bytes, int at) {
        var page = bytes.duplicate().order(ByteOrder.LITTLE_ENDIAN);
        if (page.limit() < at + END || page.getInt(at + BODY) != MAGIC) {
            return new Decoded.Invalid("invalid database");
        }
        if (page.getInt(at + 20) != VERSION) {
            return new Decoded.Invalid("version mismatch");
        }
        if (page.getLong(at + CHECKSUM) != checksum(page, at)) {
            return new Decoded.Invalid("checksum error");
        }
        int pageSize = page.getInt(at + 24);
        if (pageSize < 1024 || pageSize > 1 << 24 || Integer.bitCount(pageSize) != 1) {
            return new Decoded.Invalid("page size " + Integer.toUnsignedString(pageSize) + " is invalid");
        }
        long txid = page.getLong(at + 64);
        if (txid >>> TXID_BITS != 0) {
            return new Decoded.Invalid("transaction id " + Long.toUnsignedString(txid) + " is invalid");
        }
        return new Decoded.Valid(new Meta(
                pageSize,
                page.getLong(at + 32),
                page.getLong(at + 40),
                page.getLong(at + 48),
                page.getLong(at + 56),
                txid,
                decodeAnnotation(page, at),
                decodePageMap(page, at)));
    }

    /// Returns no link if it is absent, damaged or left over from another commit.
    private static PageMap.Link decodePageMap(ByteBuffer page, int at) {
        if (page.limit() < at + SECTOR_BYTES || page.getInt(at + PAGE_MAP_CRC) != pageMapCrc(page, at)) {
            return PageMap.Link.NONE;
        }
        return new PageMap.Link(page.getInt(at + PAGE_MAP), page.getInt(at + PAGE_MAP + Integer.BYTES));
    }

    private static int pageMapCrc(ByteBuffer page, int at) {
        var crc = new CRC32C();
        crc.update(page.slice(at + BODY, END - BODY));
        crc.update(page.slice(at + PAGE_MAP, PAGE_MAP_CRC - PAGE_MAP));
        return (int) crc.getValue();
    }

    /// Returns no annotation if it is absent or damaged.
    private static ByteBuffer decodeAnnotation(ByteBuffer page, int at) {
        int length = page.limit() < at + SECTOR_BYTES ? 0 : page.getShort(at + END);
        int start = at + END + Short.BYTES;
        if (length <= 0
                || length > WriteTx.MAX_ANNOTATION_BYTES
                || page.getInt(start + length) != crc(page, at + BODY, start + length)) {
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

    /// Writes a complete meta page with the given page ID at the start of `into`.
    void encode(ByteBuffer into, long pageNumber) {
        var page = into.duplicate().order(ByteOrder.LITTLE_ENDIAN);
        page.putLong(0, pageNumber)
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
        page.putLong(CHECKSUM, checksum(page, 0));
        page.put(END, new byte[pageSize - END]);
        int length = annotation.remaining();
        if (length > 0) {
            int start = END + Short.BYTES;
            page.putShort(END, (short) length).put(start, annotation, 0, length);
            page.putInt(start + length, crc(page, BODY, start + length));
        }
        if (!pageMap.equals(PageMap.Link.NONE)) {
            page.putInt(PAGE_MAP, pageMap.page()).putInt(PAGE_MAP + Integer.BYTES, pageMap.crc());
            page.putInt(PAGE_MAP_CRC, pageMapCrc(page, 0));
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

    private static long checksum(ByteBuffer page, int at) {
        long hash = 0xcbf29ce484222325L;
        for (int i = at + BODY; i < at + CHECKSUM; i++) {
            hash = (hash ^ (page.get(i) & 0xff)) * 0x100000001b3L;
        }
        return hash;
    }
}
