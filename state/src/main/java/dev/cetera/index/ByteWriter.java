package dev.cetera.index;

import java.util.Arrays;

/// A growable buffer for the encodings that [ByteReader] reads. Confined to one thread.
final class ByteWriter {
    private static final int MAX_VARINT_BYTES = 10;

    private byte[] bytes = new byte[256];
    private int size;

    /// Returns the internal array, whose first [#size] bytes are valid.
    byte[] array() {
        return bytes;
    }

    int size() {
        return size;
    }

    void clear() {
        size = 0;
    }

    ByteWriter varint(long value) {
        reserve(MAX_VARINT_BYTES);
        long rest = value;
        while ((rest & ~0x7fL) != 0) {
            bytes[size++] = (byte) (rest | 0x80);
            rest >>>= 7;
        }
        bytes[size++] = (byte) rest;
        return this;
    }

    ByteWriter signedVarint(long value) {
        return varint((value << 1) ^ (value >> 63));
    }

    ByteWriter fixed32(int value) {
        reserve(Integer.BYTES);
        ByteReader.INT.set(bytes, size, value);
        size += Integer.BYTES;
        return this;
    }

    ByteWriter bytes(byte[] source, int offset, int length) {
        reserve(length);
        System.arraycopy(source, offset, bytes, size, length);
        size += length;
        return this;
    }

    static int varintSize(int value) {
        return (38 - Integer.numberOfLeadingZeros(value | 1)) / 7;
    }

    private void reserve(int extraBytes) {
        if (size + extraBytes > bytes.length) {
            bytes = Arrays.copyOf(bytes, Math.max(size + extraBytes, 2 * bytes.length));
        }
    }
}
