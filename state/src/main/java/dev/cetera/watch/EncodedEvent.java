package dev.cetera.watch;

import dev.cetera.mvcc.Event;
import dev.cetera.schema.KeyValue;
import java.io.IOException;
import java.io.OutputStream;
import org.jspecify.annotations.Nullable;

/// One wire-encoded entry of `WatchResponse.events`: its tag and length, the store's own key-value bytes, and the
/// previous key-value if requested. Encoded once and shared by all recipients. Immutable.
///
/// ```
/// 5a len [08 01 if a deletion] 12 len <key-value> [1a len <previous>]
/// ```
final class EncodedEvent {
    private static final byte EVENTS_TAG = 11 << 3 | 2;
    private static final byte TYPE_TAG = 1 << 3;
    private static final byte KV_TAG = 2 << 3 | 2;
    private static final byte PREV_KV_TAG = 3 << 3 | 2;
    private static final byte[] EMPTY = {};

    final long revision;
    private final byte[] header;
    private final byte[] kv;
    private final byte[] prevKvHeader;
    private final byte[] previous;

    private EncodedEvent(long revision, byte[] header, byte[] kv, byte[] prevKvHeader, byte[] previous) {
        this.header = header;
        this.revision = revision;
        this.kv = kv;
        this.prevKvHeader = prevKvHeader;
        this.previous = previous;
    }

    static EncodedEvent of(Event.Type type, KeyValue keyValue, @Nullable KeyValue previous) {
        var kv = keyValue.encoded();
        var prevKvBytes = previous == null ? EMPTY : previous.encoded();
        var prevKvHeader = previous == null ? EMPTY : new byte[1 + varintSize(prevKvBytes.length)];
        if (prevKvHeader.length > 0) {
            prevKvHeader[0] = PREV_KV_TAG;
            putVarint(prevKvHeader, 1, prevKvBytes.length);
        }
        int typeSize = type == Event.Type.DELETE ? 2 : 0;
        int bodySize = Math.toIntExact(
                (long) typeSize + 1 + varintSize(kv.length) + kv.length + prevKvHeader.length + prevKvBytes.length);

        var header = new byte[1 + varintSize(bodySize) + typeSize + 1 + varintSize(kv.length)];
        header[0] = EVENTS_TAG;
        int offset = putVarint(header, 1, bodySize);
        if (typeSize > 0) {
            header[offset++] = TYPE_TAG;
            header[offset++] = 1;
        }
        header[offset++] = KV_TAG;
        putVarint(header, offset, kv.length);
        return new EncodedEvent(keyValue.modRevision(), header, kv, prevKvHeader, prevKvBytes);
    }

    /// Returns the size of an event without encoding it.
    ///
    /// @param previousBytes 0 if there is no previous key-value
    static long size(Event.Type type, int kvBytes, int previousBytes) {
        int bodySize = (type == Event.Type.DELETE ? 2 : 0) + fieldSize(kvBytes);
        return fieldSize(previousBytes == 0 ? bodySize : bodySize + fieldSize(previousBytes));
    }

    private static int fieldSize(int length) {
        return 1 + varintSize(length) + length;
    }

    byte[] key() {
        return KeyValue.of(kv).key();
    }

    long size() {
        return (long) header.length + kv.length + prevKvHeader.length + previous.length;
    }

    void writeTo(OutputStream out) throws IOException {
        out.write(header);
        out.write(kv);
        if (prevKvHeader.length > 0) {
            out.write(prevKvHeader);
            out.write(previous);
        }
    }

    private static int varintSize(int value) {
        return (Integer.SIZE - Integer.numberOfLeadingZeros(value | 1) + 6) / 7;
    }

    /// Writes a varint and returns the position after it.
    private static int putVarint(byte[] buffer, int from, int value) {
        int offset = from;
        int rest = value;
        while ((rest & ~0x7f) != 0) {
            buffer[offset++] = (byte) (rest | 0x80);
            rest >>>= 7;
        }
        buffer[offset++] = (byte) rest;
        return offset;
    }
}
