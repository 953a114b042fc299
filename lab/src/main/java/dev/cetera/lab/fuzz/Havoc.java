package dev.cetera.lab.fuzz;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.Random;

/// Bit flips, edits of byte ranges, and boundary values. The format-aware mutations apply them to a field's
/// bytes.
final class Havoc implements Mutation {
    static final Havoc INSTANCE = new Havoc();

    /// Boundary values that parsers often mishandle.
    static final long[] EXTREMES = {
        0,
        1,
        -1,
        2,
        7,
        8,
        127,
        128,
        255,
        256,
        511,
        512,
        4095,
        4096,
        0x7fff,
        0x8000,
        0xffff,
        0x10000,
        Integer.MAX_VALUE - 8L,
        Integer.MAX_VALUE,
        0x8000_0000L,
        0xffff_ffffL,
        0x1_0000_0000L,
        1L << 56,
        Long.MAX_VALUE - 1,
        Long.MAX_VALUE,
        Long.MIN_VALUE,
        -2
    };

    private static final int MAX_RANGE_LENGTH = 256;

    private Havoc() {}

    static long extremeValue(Random random) {
        return random.nextInt(4) == 0
                ? random.nextLong() >>> random.nextInt(64)
                : EXTREMES[random.nextInt(EXTREMES.length)];
    }

    @Override
    public byte[] apply(byte[] input, Random random) {
        if (input.length == 0) {
            return insert(input, 0, randomBytes(random));
        }
        int offset = random.nextInt(input.length);
        int length = 1 + random.nextInt(Math.min(MAX_RANGE_LENGTH, input.length - offset));
        return switch (random.nextInt(14)) {
            case 0, 1 -> set(input, offset, input[offset] ^ 1 << random.nextInt(8));
            case 2 -> set(input, offset, random.nextInt());
            case 3 -> set(input, offset, input[offset] + random.nextInt(33) - 16);
            case 4, 5 -> overwriteNumber(input, offset, random);
            case 6 -> Arrays.copyOf(input, offset);
            case 7 ->
                insert(Arrays.copyOf(input, offset), offset, Arrays.copyOfRange(input, offset + length, input.length));
            case 8 -> insert(input, offset, randomBytes(random));
            case 9 -> insert(input, offset, Arrays.copyOfRange(input, offset, offset + length));
            case 10 ->
                overwrite(input, random.nextInt(input.length), Arrays.copyOfRange(input, offset, offset + length));
            case 11 -> insert(input, offset, varint(extremeValue(random)));
            case 12 -> overwrite(input, offset, filledBytes(length, random.nextBoolean() ? 0 : 0xff));
            default ->
                insert(
                        input,
                        offset,
                        Long.toString(extremeValue(random)).getBytes(java.nio.charset.StandardCharsets.UTF_8));
        };
    }

    private static byte[] set(byte[] input, int offset, int value) {
        byte[] mutated = input.clone();
        mutated[offset] = (byte) value;
        return mutated;
    }

    private static byte[] overwriteNumber(byte[] input, int offset, Random random) {
        var order = random.nextBoolean() ? ByteOrder.LITTLE_ENDIAN : ByteOrder.BIG_ENDIAN;
        int width = 1 << random.nextInt(4);
        int position = random.nextBoolean() ? offset : offset / width * width;
        byte[] longBytes = ByteBuffer.allocate(8)
                .order(order)
                .putLong(extremeValue(random))
                .array();
        byte[] part = order == ByteOrder.LITTLE_ENDIAN
                ? Arrays.copyOf(longBytes, width)
                : Arrays.copyOfRange(longBytes, 8 - width, 8);
        return overwrite(input, position, part);
    }

    static byte[] insert(byte[] input, int offset, byte[] inserted) {
        byte[] extended = Arrays.copyOf(input, input.length + inserted.length);
        System.arraycopy(inserted, 0, extended, offset, inserted.length);
        System.arraycopy(input, offset, extended, offset + inserted.length, input.length - offset);
        return extended;
    }

    private static byte[] overwrite(byte[] input, int offset, byte[] replacement) {
        byte[] mutated = input.clone();
        System.arraycopy(replacement, 0, mutated, offset, Math.min(replacement.length, input.length - offset));
        return mutated;
    }

    private static byte[] randomBytes(Random random) {
        byte[] noise = new byte[1 + random.nextInt(16)];
        random.nextBytes(noise);
        return noise;
    }

    private static byte[] filledBytes(int length, int value) {
        byte[] filled = new byte[length];
        Arrays.fill(filled, (byte) value);
        return filled;
    }

    static byte[] varint(long value) {
        var out = new ByteArrayOutputStream();
        long remaining = value;
        while ((remaining & ~0x7fL) != 0) {
            out.write((int) (remaining | 0x80));
            remaining >>>= 7;
        }
        out.write((int) remaining);
        return out.toByteArray();
    }
}
