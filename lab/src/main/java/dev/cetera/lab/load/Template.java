package dev.cetera.lab.load;

import com.google.protobuf.ByteString;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/// An encoded request with a placeholder for its key.
///
/// Immutable.
final class Template {
    private static final byte[] DIGITS = "0123456789abcdef".getBytes(java.nio.charset.StandardCharsets.US_ASCII);

    private final byte[] bytes;
    private final int keySize;
    private final int[] keyOffsets;

    private Template(byte[] bytes, int keySize) {
        this.bytes = bytes;
        this.keySize = keySize;
        this.keyOffsets = offsetsOf(placeholder(keySize), bytes);
    }

    /// Returns the placeholder for the key.
    static ByteString placeholder(int keySize) {
        return ByteString.copyFrom(filledBytes(keySize, (byte) 0xfe));
    }

    /// Creates a template. `encoded` must contain the [#placeholder] where the key belongs, and nowhere else.
    static Template of(byte[] encoded, int keySize) {
        return new Template(encoded, keySize);
    }

    /// Returns the request for a key number.
    byte[] forKey(long key) {
        byte[] request = bytes.clone();
        for (int offset : keyOffsets) {
            writeKey(key, request, offset, keySize);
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
