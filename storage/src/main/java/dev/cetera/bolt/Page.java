package dev.cetera.bolt;

import dev.cetera.disk.CorruptionException;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import org.jspecify.annotations.Nullable;

/// A branch or leaf page in the file, including its overflow pages, or an inline page in a bucket's value. Every offset
/// read from the page is bounds-checked. Immutable.
///
/// ```
/// id u64 | flags u16 | count u16 | overflow u32 | count x element of 16 bytes | keys and values
/// leaf element:   flags u32 | pos u32 | ksize u32 | vsize u32      key, then value, pos bytes from the element
/// branch element: pos u32 | ksize u32 | child u64
/// ```
final class Page implements Elements {
    static final short BRANCH = 0x01;
    static final short LEAF = 0x02;
    static final short META = 0x04;
    static final short FREELIST = 0x10;

    static final int HEADER_BYTES = 16;
    static final int ELEMENT_BYTES = 16;
    private static final int ELEMENT_FIELDS = ELEMENT_BYTES / Integer.BYTES;

    /// The flag of a leaf element whose value is a bucket.
    static final int BUCKET_FLAG = 1;

    /// The size of a bucket header: the root page ID (0 if an inline page follows) and the sequence.
    static final int BUCKET_HEADER_BYTES = 16;

    static final ValueLayout.OfShort SHORT = ValueLayout.JAVA_SHORT_UNALIGNED.withOrder(ByteOrder.LITTLE_ENDIAN);
    static final ValueLayout.OfInt INT = ValueLayout.JAVA_INT_UNALIGNED.withOrder(ByteOrder.LITTLE_ENDIAN);
    static final ValueLayout.OfLong LONG = ValueLayout.JAVA_LONG_UNALIGNED.withOrder(ByteOrder.LITTLE_ENDIAN);

    /// Reads eight key bytes as a big-endian number, whose unsigned order is that of the bytes.
    private static final ValueLayout.OfLong KEY_LONG = ValueLayout.JAVA_LONG_UNALIGNED.withOrder(ByteOrder.BIG_ENDIAN);

    private static final VarHandle ARRAY_KEY_LONG =
            MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);

    private final Pages pages;
    private final MemorySegment map;
    private final long offset;
    private final long bytes;
    private final boolean leaf;
    private final Location location;
    private final int count;

    /// A copy of the elements' fields; null to read each from the mapping.
    private final int @Nullable [] fields;

    /// The location of a page.
    enum Location {
        FILE,
        /// Inside a bucket's value. An inline page cannot contain buckets.
        INLINE
    }

    /// Creates a view of a page and validates its element count.
    ///
    /// @param offset the offset of the page header in the mapping
    /// @param bytes the length including overflow pages, at least that of a header
    Page(Pages pages, MemorySegment map, long offset, long bytes, boolean leaf, Location location)
            throws CorruptionException {
        this.pages = pages;
        this.map = map;
        this.offset = offset;
        this.bytes = bytes;
        this.leaf = leaf;
        this.location = location;
        this.count = map.get(SHORT, offset + 10) & 0xffff;
        this.fields = null;
        if (HEADER_BYTES + (long) count * ELEMENT_BYTES > bytes) {
            throw pages.corrupt(offset, count + " elements do not fit in the page");
        }
        if (count == 0 && !leaf) {
            throw pages.corrupt(offset, "a branch page without elements");
        }
    }

    private Page(Page page, int[] fields) {
        this.pages = page.pages;
        this.map = page.map;
        this.offset = page.offset;
        this.bytes = page.bytes;
        this.leaf = page.leaf;
        this.location = page.location;
        this.count = page.count;
        this.fields = fields;
    }

    /// Returns this page for a reader of all its elements. Until C2 has compiled it, each access to the mapping costs
    /// as much as one copy of all their fields.
    Page forScan() {
        var copy = new int[count * ELEMENT_FIELDS];
        MemorySegment.copy(map, INT, elementOffset(0), copy, 0, copy.length);
        return new Page(this, copy);
    }

    static String typeName(int flags) {
        return switch (flags) {
            case BRANCH -> "branch";
            case LEAF -> "leaf";
            case META -> "meta";
            case FREELIST -> "freelist";
            default -> "unknown<%02x>".formatted(flags);
        };
    }

    /// Returns the page ID from the header, which is 0 for an inline page.
    long pageId() {
        return map.get(LONG, offset);
    }

    /// Returns the length in pages, including overflow pages.
    int pageCount() {
        return Math.toIntExact(bytes / pages.pageSize());
    }

    @Override
    public boolean isLeaf() {
        return leaf;
    }

    @Override
    public int count() {
        return count;
    }

    private long elementOffset(int i) {
        return offset + HEADER_BYTES + (long) i * ELEMENT_BYTES;
    }

    /// Returns one of the four 32-bit fields of the i-th element.
    private int field(int i, int number) {
        return fields == null
                ? map.get(INT, elementOffset(i) + (long) number * Integer.BYTES)
                : fields[i * ELEMENT_FIELDS + number];
    }

    private int keyLength(int i) {
        return field(i, leaf ? 2 : 1);
    }

    private int valueLength(int i) {
        return field(i, 3);
    }

    /// Returns the offset of the i-th key in the mapping, after checking that the key and value are within the page.
    private long keyOffset(int i) throws CorruptionException {
        long element = elementOffset(i);
        long pos = field(i, leaf ? 1 : 0) & 0xffffffffL;
        long length = keyLength(i) & 0xffffffffL;
        if (leaf) {
            length += valueLength(i) & 0xffffffffL;
        }
        if (element + pos + length > offset + bytes || keyLength(i) < 0 || (leaf && valueLength(i) < 0)) {
            throw outOfBounds(i);
        }
        return element + pos;
    }

    private CorruptionException outOfBounds(int i) {
        return pages.corrupt(elementOffset(i), "element " + i + " extends beyond its page");
    }

    /// Returns the offset at which keys and values begin, to be passed to [#contentEnd] for the first element.
    long contentBegin() {
        return elementOffset(count);
    }

    /// Returns the end offset of the i-th element's key and value. Overlapping elements are rejected, because they
    /// would let a small file expand to more data than fits in memory.
    ///
    /// @param previousEnd the end offset of the previous element
    long contentEnd(int i, long previousEnd) throws CorruptionException {
        long from = keyOffset(i);
        if (from < previousEnd) {
            throw pages.corrupt(elementOffset(i), "element " + i + " overlaps the previous element");
        }
        return from + keyLength(i) + (leaf ? valueLength(i) : 0);
    }

    private byte[] copy(long from, int length) {
        var copy = new byte[length];
        MemorySegment.copy(map, ValueLayout.JAVA_BYTE, from, copy, 0, length);
        return copy;
    }

    @Override
    public byte[] key(int i) throws CorruptionException {
        return copy(keyOffset(i), keyLength(i));
    }

    @Override
    public byte[] value(int i) throws CorruptionException {
        return copy(keyOffset(i) + keyLength(i), valueLength(i));
    }

    /// Returns the i-th value of a leaf without copying it. It is valid while the page is.
    MemorySegment mappedValue(int i) throws CorruptionException {
        return map.asSlice(keyOffset(i) + keyLength(i), valueLength(i));
    }

    @Override
    public boolean isBucket(int i) {
        return leaf && (field(i, 0) & BUCKET_FLAG) != 0;
    }

    /// Returns the page ID of the i-th child of a branch.
    long child(int i) {
        return map.get(LONG, elementOffset(i) + 8);
    }

    @Override
    public Elements child(int i, Pages source) throws CorruptionException {
        return source.page(child(i));
    }

    /// Returns the root page of the bucket in the i-th value.
    Page bucket(int i) throws CorruptionException {
        long header = keyOffset(i) + keyLength(i);
        int length = valueLength(i);
        if (location == Location.INLINE) {
            throw pages.corrupt(header, "an inline bucket contains a nested bucket");
        }
        if (length < BUCKET_HEADER_BYTES) {
            throw pages.corrupt(header, "invalid bucket header of " + length + " bytes");
        }
        long root = map.get(LONG, header);
        if (root != 0) {
            return pages.page(root);
        }
        long inline = header + BUCKET_HEADER_BYTES;
        if (length < BUCKET_HEADER_BYTES + HEADER_BYTES || (map.get(SHORT, inline + 8) & 0xffff) != LEAF) {
            throw pages.corrupt(header, "an inline bucket without a leaf page");
        }
        return new Page(pages, map, inline, length - BUCKET_HEADER_BYTES, true, Location.INLINE);
    }

    /// Returns the sequence number of the bucket in the i-th value.
    long bucketSequence(int i) throws CorruptionException {
        return map.get(LONG, keyOffset(i) + keyLength(i) + 8);
    }

    @Override
    public int find(byte[] key) throws CorruptionException {
        int low = 0;
        int high = count - 1;
        while (low <= high) {
            int middle = (low + high) >>> 1;
            int order = compare(middle, key);
            if (order == 0) {
                return middle;
            }
            if (order < 0) {
                low = middle + 1;
            } else {
                high = middle - 1;
            }
        }
        return -low - 1;
    }

    @Override
    public boolean coversKey(byte[] key) throws CorruptionException {
        return count > 0 && compare(0, key) <= 0 && compare(count - 1, key) >= 0;
    }

    /// Compares an element's key with `key`, eight bytes at a time. Revision keys are 17 bytes long and usually
    /// share a long prefix.
    private int compare(int index, byte[] key) throws CorruptionException {
        long elementStart = elementOffset(index);
        long posAndLength = map.get(LONG, elementStart + (leaf ? 4 : 0));
        long from = elementStart + (posAndLength & 0xffffffffL);
        int length = (int) (posAndLength >>> Integer.SIZE);
        if (length < 0 || from + length > offset + bytes) {
            throw outOfBounds(index);
        }
        int commonLength = Math.min(length, key.length);
        int i = 0;
        for (; i + Long.BYTES <= commonLength; i += Long.BYTES) {
            long storedWord = map.get(KEY_LONG, from + i);
            long keyWord = (long) ARRAY_KEY_LONG.get(key, i);
            if (storedWord != keyWord) {
                return Long.compareUnsigned(storedWord, keyWord);
            }
        }
        for (; i < commonLength; i++) {
            int order = (map.get(ValueLayout.JAVA_BYTE, from + i) & 0xff) - (key[i] & 0xff);
            if (order != 0) {
                return order;
            }
        }
        return Integer.compare(length, key.length);
    }
}
