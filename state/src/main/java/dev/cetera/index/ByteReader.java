package dev.cetera.index;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;

/// Reads numbers from bytes whose checksum has been verified: protobuf's varints, and little-endian integers. Confined
/// to one thread.
final class ByteReader {
    static final VarHandle INT = MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.LITTLE_ENDIAN);

    private final byte[] bytes;
    private int position;

    ByteReader(byte[] bytes, int position) {
        this.bytes = bytes;
        this.position = position;
    }

    long varint() {
        int offset = position;
        byte next = bytes[offset++];
        long value = next & 0x7fL;
        for (int shift = 7; next < 0; shift += 7) {
            next = bytes[offset++];
            value |= (next & 0x7fL) << shift;
        }
        position = offset;
        return value;
    }

    long signedVarint() {
        long value = varint();
        return (value >>> 1) ^ -(value & 1);
    }

    int fixed32() {
        return (int) INT.get(bytes, skip(Integer.BYTES));
    }

    /// Skips bytes, and returns the position of the first.
    int skip(int length) {
        position += length;
        return position - length;
    }
}
