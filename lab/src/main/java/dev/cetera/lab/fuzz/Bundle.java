package dev.cetera.lab.fuzz;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.function.UnaryOperator;

/// Packs several named parts, such as files, into one input.
///
/// ```
/// for each part: name length u8 | name | length u32 big-endian | bytes
/// ```
///
/// Any byte sequence is a valid bundle: a length that exceeds the input is truncated.
record Bundle(List<Part> parts) {
    record Part(String name, byte[] bytes) {}

    static Bundle of(String name, byte[] bytes) {
        return new Bundle(List.of(new Part(name, bytes)));
    }

    Bundle withPart(String name, byte[] bytes) {
        var extended = new ArrayList<>(parts);
        extended.add(new Part(name, bytes));
        return new Bundle(extended);
    }

    static Bundle unpack(byte[] input) {
        var in = ByteBuffer.wrap(input);
        var parts = new ArrayList<Part>();
        while (in.hasRemaining()) {
            byte[] name = new byte[Math.min(in.get() & 0xff, in.remaining())];
            in.get(name);
            int length = in.remaining() < 4 ? in.remaining() : Math.clamp(in.getInt() & 0xffffffffL, 0, in.remaining());
            byte[] bytes = new byte[length];
            in.get(bytes);
            parts.add(new Part(new String(name, ISO_8859_1), bytes));
        }
        return new Bundle(parts);
    }

    byte[] pack() {
        var out = new ByteArrayOutputStream();
        for (var part : parts) {
            byte[] name = part.name.getBytes(ISO_8859_1);
            out.write(Math.min(name.length, 255));
            out.write(name, 0, Math.min(name.length, 255));
            out.writeBytes(ByteBuffer.allocate(4).putInt(part.bytes.length).array());
            out.writeBytes(part.bytes);
        }
        return out.toByteArray();
    }

    /// Returns a mutation that applies one of `inner` to a random part. Occasionally it removes, copies, renames or
    /// overwrites the part instead.
    static Mutation mutatingPart(Mutation... inner) {
        return (input, random) -> {
            var parts = new ArrayList<>(unpack(input).parts);
            if (parts.isEmpty()) {
                return Havoc.INSTANCE.apply(input, random);
            }
            int index = random.nextInt(parts.size());
            if (random.nextInt(12) == 0) {
                rearrange(parts, index, random);
            } else {
                var part = parts.get(index);
                byte[] mutated = inner[random.nextInt(inner.length)].apply(part.bytes, random);
                parts.set(index, new Part(part.name, mutated));
            }
            return new Bundle(parts).pack();
        };
    }

    private static void rearrange(List<Part> parts, int index, Random random) {
        var part = parts.get(index);
        switch (random.nextInt(4)) {
            case 0 -> parts.remove(index);
            case 1 -> parts.add(new Part(renamed(part.name, random), part.bytes));
            case 2 -> parts.set(index, new Part(renamed(part.name, random), part.bytes));
            default -> {
                int otherIndex = random.nextInt(parts.size());
                parts.set(index, new Part(part.name, parts.get(otherIndex).bytes));
            }
        }
    }

    private static String renamed(String name, Random random) {
        byte[] bytes = name.getBytes(ISO_8859_1);
        if (bytes.length > 0 && random.nextInt(4) != 0) {
            // Usually substitute a hex digit, which preserves the file name format.
            bytes[random.nextInt(bytes.length)] = (byte) "0123456789abcdef".charAt(random.nextInt(16));
            return new String(bytes, ISO_8859_1);
        }
        return new String(Havoc.INSTANCE.apply(bytes, random), ISO_8859_1);
    }

    /// Returns a function that applies `transform` to every part.
    static UnaryOperator<byte[]> mappingParts(UnaryOperator<byte[]> transform) {
        return input -> new Bundle(unpack(input).parts.stream()
                        .map(part -> new Part(part.name, transform.apply(part.bytes)))
                        .toList())
                .pack();
    }

    @Override
    public String toString() {
        return Arrays.toString(parts.stream().map(Part::name).toArray());
    }
}
