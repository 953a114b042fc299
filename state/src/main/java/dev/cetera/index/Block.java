package dev.cetera.index;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// One node of a [Run]'s tree, searched in its encoded form. Immutable.
///
/// ```
/// block:   kind u32 | count u32 | prefix length u32 | common prefix | count x offset of the element u32 | elements
/// element: suffix length | key suffix | main + 1, or 0 for the position before all revisions | sub | payload
/// leaf:    flags | checksum u32 | bytes | create revision | version | lease       only the flags for a marker
/// branch:  filter length | Bloom filter, only for a child that is a leaf | pointer
/// ```
///
/// Numbers without a width are varints. A branch element's position is above all entries of the previous child, and at
/// most the first entry of its own.
///
/// A block with long keys is held in memory [abridged][#truncateKeys]: with only the first bytes of each key.
final class Block {
    static final int LEAF = 0;
    static final int BRANCH = 1;
    static final int HEADER_BYTES = 3 * Integer.BYTES;

    private static final int TOMBSTONE = 1;
    private static final int WAS_LIVE = 2;
    private static final int HAS_RECORD = 4;

    private final byte[] bytes;
    private final boolean leaf;
    private final int count;
    private final int prefixLength;
    private final @Nullable FullBlock fullBlock;

    /// What an abridged block knows of the stored one.
    ///
    /// @param headBytes the length to which the keys are cut
    private record FullBlock(BlockPointer pointer, int headBytes, int[] keyLengths) {}

    Block(byte[] bytes) {
        this(bytes, null);
    }

    private Block(byte[] bytes, @Nullable FullBlock fullBlock) {
        this.fullBlock = fullBlock;
        var in = new ByteReader(bytes, 0);
        this.bytes = bytes;
        this.leaf = in.fixed32() == LEAF;
        this.count = in.fixed32();
        this.prefixLength = in.fixed32();
    }

    static void encodeRevision(ByteWriter out, long main, int sub) {
        out.varint(main == Long.MAX_VALUE ? 0 : main + 1).varint(main == Long.MAX_VALUE ? 0 : sub);
    }

    static void encodeVersion(ByteWriter out, KeyVersion version) {
        boolean hasRecord = version.bytes() > 0;
        encodeRevision(out, version.main(), version.sub());
        out.varint((version.tombstone() ? TOMBSTONE : 0)
                | (version.wasLive() ? WAS_LIVE : 0)
                | (hasRecord ? HAS_RECORD : 0));
        if (hasRecord) {
            out.fixed32(version.checksum()).varint(version.bytes());
            out.varint(version.createRevision()).varint(version.version()).varint(version.lease());
        }
    }

    /// Returns this block with its keys cut to a length, or itself if none is longer.
    ///
    /// @param pointer the location of this block
    Block truncateKeys(BlockPointer pointer, int headBytes) {
        var keyLengths = new int[count];
        Arrays.setAll(keyLengths, this::keyLength);
        if (Arrays.stream(keyLengths).allMatch(length -> length <= headBytes)) {
            return this;
        }
        int keptPrefixLength = Math.min(prefixLength, headBytes);
        var out = new ByteWriter().fixed32(leaf ? LEAF : BRANCH).fixed32(count).fixed32(keptPrefixLength);
        out.bytes(bytes, HEADER_BYTES, keptPrefixLength);
        var elements = new ByteWriter();
        for (int i = 0; i < count; i++) {
            out.fixed32(HEADER_BYTES + keptPrefixLength + count * Integer.BYTES + elements.size());
            var in = element(i);
            int length = (int) in.varint();
            int suffixOffset = in.skip(length);
            int keptBytes = Math.min(length, headBytes - keptPrefixLength);
            int end = i + 1 < count ? offset(i + 1) : bytes.length;
            elements.varint(keptBytes)
                    .bytes(bytes, suffixOffset, keptBytes)
                    .bytes(bytes, suffixOffset + length, end - suffixOffset - length);
        }
        out.bytes(elements.array(), 0, elements.size());
        return new Block(Arrays.copyOf(out.array(), out.size()), new FullBlock(pointer, headBytes, keyLengths));
    }

    /// Returns null if this block can be searched for a key of this length, and has all keys of at most that length in
    /// full. Otherwise returns the location of the stored block.
    @Nullable
    BlockPointer fullBlockFor(int keyLength) {
        return fullBlock == null || keyLength < fullBlock.headBytes ? null : fullBlock.pointer;
    }

    /// Returns the size of the arrays in memory.
    int heapBytes() {
        return bytes.length + (fullBlock == null ? 0 : count * Integer.BYTES);
    }

    boolean isLeaf() {
        return leaf;
    }

    int count() {
        return count;
    }

    /// Returns the first element at or after a position, or [#count] if there is none.
    int ceiling(byte[] key, long main, int sub) {
        int index = search(key, main, sub);
        return index >= 0 ? index : ~index;
    }

    /// Returns the child whose range contains a position.
    int childFor(byte[] key, long main, int sub) {
        int index = search(key, main, sub);
        return index >= 0 ? index : Math.max(0, ~index - 1);
    }

    /// Like [Arrays#binarySearch].
    private int search(byte[] key, long main, int sub) {
        int prefixOrder = comparePrefix(key);
        if (prefixOrder != 0) {
            return prefixOrder > 0 ? ~0 : ~count;
        }
        int low = 0;
        int high = count - 1;
        while (low <= high) {
            int middle = (low + high) >>> 1;
            var in = element(middle);
            int order = compareSuffix(in, key);
            if (order == 0) {
                long encodedMain = in.varint();
                order = encodedMain == 0
                        ? KeyVersion.compareRevisions(Long.MAX_VALUE, Integer.MAX_VALUE, main, sub)
                        : KeyVersion.compareRevisions(encodedMain - 1, (int) in.varint(), main, sub);
            }
            if (order == 0) {
                return middle;
            }
            if (order < 0) {
                low = middle + 1;
            } else {
                high = middle - 1;
            }
        }
        return ~low;
    }

    private int comparePrefix(byte[] key) {
        return Arrays.compareUnsigned(
                bytes, HEADER_BYTES, HEADER_BYTES + prefixLength, key, 0, Math.min(prefixLength, key.length));
    }

    private int compareSuffix(ByteReader in, byte[] key) {
        int length = (int) in.varint();
        int from = in.skip(length);
        return Arrays.compareUnsigned(bytes, from, from + length, key, prefixLength, key.length);
    }

    boolean hasKeyAt(int i, byte[] key) {
        return comparePrefix(key) == 0 && compareSuffix(element(i), key) == 0;
    }

    /// Returns the first element after `i` that may have another key, or [#count].
    int skipVersions(int i) {
        if (isAbridged() || i + 1 == count || !haveSameKey(i, i + 1)) {
            return i + 1;
        }
        // Exponential search, because most keys have few versions.
        int same = i + 1;
        int other = count;
        while (same + 1 < other) {
            int probe = Math.min(2 * same - i, (same + other) >>> 1);
            if (haveSameKey(i, probe)) {
                same = probe;
            } else {
                other = probe;
            }
        }
        return other;
    }

    /// Compares the suffixes with their lengths.
    private boolean haveSameKey(int i, int j) {
        int from = offset(i);
        int length = readerAfterKey(i).skip(0) - from;
        int otherFrom = offset(j);
        return Arrays.equals(bytes, from, from + length, bytes, otherFrom, Math.min(bytes.length, otherFrom + length));
    }

    boolean isAbridged() {
        return fullBlock != null;
    }

    int keyLength(int i) {
        return fullBlock == null ? prefixLength + (int) element(i).varint() : fullBlock.keyLengths[i];
    }

    /// Returns a key, or its first bytes if this block is abridged.
    byte[] key(int i) {
        var in = element(i);
        int length = (int) in.varint();
        var key = new byte[prefixLength + length];
        System.arraycopy(bytes, HEADER_BYTES, key, 0, prefixLength);
        System.arraycopy(bytes, in.skip(length), key, prefixLength, length);
        return key;
    }

    /// Returns an element of a leaf.
    KeyVersion version(int i) {
        var in = readerAfterKey(i);
        long main = in.varint() - 1;
        int sub = (int) in.varint();
        long flags = in.varint();
        boolean tombstone = (flags & TOMBSTONE) != 0;
        boolean wasLive = (flags & WAS_LIVE) != 0;
        if ((flags & HAS_RECORD) == 0) {
            return KeyVersion.marker(main, sub, tombstone, wasLive);
        }
        int checksum = in.fixed32();
        int size = (int) in.varint();
        return new KeyVersion(main, sub, tombstone, wasLive, in.varint(), in.varint(), in.varint(), size, checksum);
    }

    /// Adds the delta of a leaf's element if it is not newer than `revision`.
    void count(int i, long revision, KeyCount total) {
        var in = element(i);
        int length = (int) in.varint();
        in.skip(length);
        if (in.varint() - 1 <= revision) {
            in.varint();
            long flags = in.varint();
            long delta = ((flags & TOMBSTONE) != 0 ? 0L : 1L) - ((flags & WAS_LIVE) != 0 ? 1 : 0);
            total.add(delta, delta * (fullBlock == null ? prefixLength + length : fullBlock.keyLengths[i]));
        }
    }

    /// Returns an element of a branch.
    BlockPointer child(int i) {
        var in = readerAfterRevision(i);
        in.skip((int) in.varint());
        return BlockPointer.decode(in);
    }

    /// Returns the encoding of an element after its key.
    ByteWriter body(int i) {
        int from = readerAfterKey(i).skip(0);
        return new ByteWriter().bytes(bytes, from, (i + 1 < count ? offset(i + 1) : bytes.length) - from);
    }

    /// Like [#child], but returns null if the child's filter rules a key out.
    @Nullable
    BlockPointer childIfMayContain(int i, byte[] key) {
        var in = readerAfterRevision(i);
        int length = (int) in.varint();
        boolean mayContain =
                length == 0 || BloomFilter.mayContain(bytes, in.skip(length), length, BloomFilter.hash(key));
        return mayContain ? BlockPointer.decode(in) : null;
    }

    private ByteReader element(int i) {
        return new ByteReader(bytes, offset(i));
    }

    private int offset(int i) {
        return (int) ByteReader.INT.get(bytes, HEADER_BYTES + prefixLength + i * Integer.BYTES);
    }

    private ByteReader readerAfterKey(int i) {
        var in = element(i);
        in.skip((int) in.varint());
        return in;
    }

    private ByteReader readerAfterRevision(int i) {
        var in = readerAfterKey(i);
        in.varint();
        in.varint();
        return in;
    }
}
