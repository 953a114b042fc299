package dev.cetera.index;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.zip.CRC32C;

/// Collects the elements of one [Block] in order, and encodes it. Reusable. Confined to one thread.
final class BlockBuilder {
    private final int kind;
    private final List<EntryKey> keys = new ArrayList<>();

    /// Everything after the key of each element. The next field has their end offsets.
    private final ByteWriter bodies = new ByteWriter();

    private int[] bodyEnds = new int[64];

    /// The size of the elements and their offsets without prefix compression.
    private long uncompressedBytes;

    private KeyCount delta = new KeyCount();
    private long minRevision = Long.MAX_VALUE;
    private long maxRevision = -1;

    /// @param kind [Block#LEAF] or [Block#BRANCH]
    BlockBuilder(int kind) {
        this.kind = kind;
    }

    int count() {
        return keys.size();
    }

    /// Returns whether one more element fits in this block, which must not be empty. A common prefix that alone exceeds
    /// the size does not count, or else such keys would make a binary tree that repeats it in every block.
    boolean fits(EntryKey key, ByteWriter body, int blockBytes) throws IOException {
        int prefixLength = keys.getFirst().commonPrefix(key);
        long savedBytes = (keys.size() + (prefixLength > blockBytes ? 1L : 0)) * prefixLength;
        return Block.HEADER_BYTES + uncompressedBytes + elementBytes(key, body) - savedBytes <= blockBytes;
    }

    /// Adds an element. The last four arguments summarize it, as in [BlockPointer].
    void add(
            EntryKey key, ByteWriter body, long keysDelta, long bytesDelta, long lowestRevision, long highestRevision) {
        if (keys.size() == bodyEnds.length) {
            bodyEnds = Arrays.copyOf(bodyEnds, 2 * bodyEnds.length);
        }
        bodyEnds[keys.size()] = bodies.bytes(body.array(), 0, body.size()).size();
        keys.add(key);
        uncompressedBytes += elementBytes(key, body);
        delta.add(keysDelta, bytesDelta);
        minRevision = Math.min(minRevision, lowestRevision);
        maxRevision = Math.max(maxRevision, highestRevision);
    }

    /// Appends the block, which must not be empty, and resets this builder.
    ///
    /// @param offset the block's position in its file
    BlockPointer finish(ByteWriter out, long offset) throws IOException {
        int start = out.size();
        var first = keys.getFirst().loaded();
        int prefixLength = keys.size() == 1 ? first.length() : first.commonPrefix(keys.getLast());
        out.fixed32(kind).fixed32(keys.size()).fixed32(prefixLength).bytes(first.bytes(), 0, prefixLength);
        int elementOffset = Block.HEADER_BYTES + prefixLength + keys.size() * Integer.BYTES;
        for (int i = 0; i < keys.size(); i++) {
            int suffixLength = keys.get(i).length() - prefixLength;
            out.fixed32(elementOffset);
            elementOffset += ByteWriter.varintSize(suffixLength) + suffixLength + bodyEnds[i] - bodyStart(i);
        }
        for (int i = 0; i < keys.size(); i++) {
            int suffixLength = keys.get(i).length() - prefixLength;
            var key = i == 0 || suffixLength == 0 ? first : keys.get(i);
            out.varint(suffixLength).bytes(key.bytes(), prefixLength, suffixLength);
            out.bytes(bodies.array(), bodyStart(i), bodyEnds[i] - bodyStart(i));
        }
        int length = out.size() - start;
        var crc = new CRC32C();
        crc.update(out.array(), start, length);
        var pointer = new BlockPointer(
                offset, length, (int) crc.getValue(), delta.keys(), delta.keyBytes(), minRevision, maxRevision);
        reset();
        return pointer;
    }

    private void reset() {
        keys.clear();
        bodies.clear();
        uncompressedBytes = 0;
        delta = new KeyCount();
        minRevision = Long.MAX_VALUE;
        maxRevision = -1;
    }

    private int bodyStart(int i) {
        return i == 0 ? 0 : bodyEnds[i - 1];
    }

    private static int elementBytes(EntryKey key, ByteWriter body) {
        return Integer.BYTES + ByteWriter.varintSize(key.length()) + key.length() + body.size();
    }
}
