package dev.cetera.lab.load;

import com.google.protobuf.ByteString;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/// An encoded request with placeholders for the start and end keys of a range.
///
/// Immutable.
final class Template {
    private static final byte[] DIGITS = "0123456789abcdef".getBytes(java.nio.charset.StandardCharsets.US_ASCII);

    private final byte[] bytes;
    private final int keySize;
    private final int[] startKeyOffsets;
    private final int[] endKeyOffsets;

    private Template(byte[] bytes, int keySize) {
        this.bytes = bytes;
        this.keySize = keySize;
        this.startKeyOffsets = offsetsOf(startPlaceholder(keySize), bytes);
        this.endKeyOffsets = offsetsOf(endPlaceholder(keySize), bytes);
    }

    /// Returns the placeholder for the start key.
    static ByteString startPlaceholder(int keySize) {
        return ByteString.copyFrom(filledBytes(keySize, (byte) 0xfe));
    }

    /// Returns the placeholder for the exclusive end key.
    static ByteString endPlaceholder(int keySize) {
        return ByteString.copyFrom(filledBytes(keySize, (byte) 0xfd));
    }

    /// Creates a template. `encoded` must contain the [#startPlaceholder] and [#endPlaceholder] placeholders wherever
    /// keys belong, and those bytes nowhere else.
    static Template of(byte[] encoded, int keySize) {
        return new Template(encoded, keySize);
    }

    /// Returns the request for `count` keys, starting at key number `key`.
    byte[] forKeys(long key, int count) {
        byte[] request = bytes.clone();
        for (int offset : startKeyOffsets) {
            writeKey(key, request, offset, keySize);
        }
        for (int offset : endKeyOffsets) {
            writeKey(key + count, request, offset, keySize);
        }
        return request;
    }

    /// Encodes a key number as fixed-width hexadecimal, so that keys sort in numeric order.
    static byte[] key(long key, int keySize) {
        byte[] bytes = new byte[keySize];
        writeKey(key, bytes, 0, keySize);
        return bytes;
    }

    private static void writeKey(long key, byte[] target, int offset, int keySize) {
        long remaining = key;
        for (int i = offset + keySize - 1; i >= offset; i--) {
            target[i] = DIGITS[(int) (remaining & 15)];
            remaining >>>= 4;
        }
    }

    private static byte[] filledBytes(int size, byte value) {
        byte[] bytes = new byte[size];
        java.util.Arrays.fill(bytes, value);
        return bytes;
    }

    private static int[] offsetsOf(ByteString placeholder, byte[] bytes) {
        ByteBuffer pattern = placeholder.asReadOnlyByteBuffer();
        List<Integer> offsets = new ArrayList<>();
        for (int offset = 0; offset + placeholder.size() <= bytes.length; offset++) {
            if (ByteBuffer.wrap(bytes, offset, placeholder.size()).equals(pattern)) {
                offsets.add(offset);
                offset += placeholder.size() - 1;
            }
        }
        return offsets.stream().mapToInt(Integer::intValue).toArray();
    }
}
