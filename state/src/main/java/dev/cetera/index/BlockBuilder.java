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
    private long plainBytes;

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
        int prefix = keys.getFirst().commonPrefix(key);
        long saved = (keys.size() + (prefix > blockBytes ? 1L : 0)) * prefix;
        return Block.HEADER_BYTES + plainBytes + elementBytes(key, body) - saved <= blockBytes;
    }

    /// Adds an element. The last four arguments summarize it, as in [BlockPointer].
    void add(EntryKey key, ByteWriter body, long keysDelta, long bytesDelta, long lowest, long highest) {
        if (keys.size() == bodyEnds.length) {
            bodyEnds = Arrays.copyOf(bodyEnds, 2 * bodyEnds.length);
        }
        bodyEnds[keys.size()] = bodies.bytes(body.array(), 0, body.size()).size();
        keys.add(key);
        plainBytes += elementBytes(key, body);
        delta.add(keysDelta, bytesDelta);
        minRevision = Math.min(minRevision, lowest);
        maxRevision = Math.max(maxRevision, highest);
    }

    /// Appends the block, which must not be empty, and resets this builder.
    ///
    /// @param offset the block's position in its file
    BlockPointer finish(ByteWriter out, long offset) throws IOException {
        int start = out.size();
        var first = keys.getFirst().loaded();
        int prefix = keys.size() == 1 ? first.length() : first.commonPrefix(keys.getLast());
        out.fixed32(kind).fixed32(keys.size()).fixed32(prefix).bytes(first.bytes(), 0, prefix);
        int elementAt = Block.HEADER_BYTES + prefix + keys.size() * Integer.BYTES;
        for (int i = 0; i < keys.size(); i++) {
            int suffix = keys.get(i).length() - prefix;
            out.fixed32(elementAt);
            elementAt += ByteWriter.varintSize(suffix) + suffix + bodyEnds[i] - bodyStart(i);
        }
        for (int i = 0; i < keys.size(); i++) {
            int suffix = keys.get(i).length() - prefix;
            var key = i == 0 || suffix == 0 ? first : keys.get(i);
            out.varint(suffix).bytes(key.bytes(), prefix, suffix);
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
        plainBytes = 0;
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
