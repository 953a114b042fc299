package dev.cetera.lab.fuzz;

import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import org.jspecify.annotations.Nullable;

/// Mutates one field of a protobuf message, at any depth, and re-encodes the message with correct lengths. It needs no
/// schema: any bytes that parse as a message are treated as one.
final class ProtoMutation implements Mutation {
    static final ProtoMutation INSTANCE = new ProtoMutation();

    private static final int MAX_DEPTH = 8;
    private static final int LENGTH_DELIMITED = 2;

    /// A field on the wire.
    ///
    /// @param content the payload without a length prefix; for a varint, its encoded bytes
    private record Field(long number, int wireType, byte[] content) {}

    private ProtoMutation() {}

    @Override
    public byte[] apply(byte[] input, Random random) {
        return mutateMessage(input, random, 0);
    }

    private static byte[] mutateMessage(byte[] input, Random random, int depth) {
        var fields = parse(input);
        if (fields == null || fields.isEmpty()) {
            return Havoc.INSTANCE.apply(input, random);
        }
        int index = random.nextInt(fields.size());
        var field = fields.get(index);
        if (field.wireType == LENGTH_DELIMITED && depth < MAX_DEPTH && random.nextInt(4) != 0) {
            fields.set(
                    index, new Field(field.number, LENGTH_DELIMITED, mutateMessage(field.content, random, depth + 1)));
        } else {
            mutateField(fields, index, random);
        }
        return encode(fields);
    }

    private static void mutateField(List<Field> fields, int index, Random random) {
        var field = fields.get(index);
        switch (random.nextInt(11)) {
            case 0 -> fields.remove(index);
            case 1 -> fields.add(random.nextInt(fields.size() + 1), field);
            case 2 -> Collections.swap(fields, index, random.nextInt(fields.size()));
            case 3 -> fields.set(index, new Field(random.nextInt(16), field.wireType, field.content));
            case 4 -> fields.set(index, new Field(field.number, 0, Havoc.varint(Havoc.extremeValue(random))));
            case 5 -> fields.set(index, new Field(field.number, LENGTH_DELIMITED, new byte[0]));
            case 6 -> fields.set(index, new Field(field.number, LENGTH_DELIMITED, new byte[random.nextInt(40)]));
            case 7 ->
                fields.add(index, new Field(1 + random.nextInt(120), 0, Havoc.varint(Havoc.extremeValue(random))));
            case 8 -> fields.set(index, nested(field, 1 << random.nextInt(11)));
            case 9 -> fields.set(index, repeated(field, 1 << random.nextInt(9)));
            default -> {
                byte[] content = field.wireType == 0
                        ? Havoc.varint(Havoc.extremeValue(random))
                        : Havoc.INSTANCE.apply(field.content, random);
                fields.set(index, new Field(field.number, field.wireType, content));
            }
        }
    }

    /// Nests the field inside itself up to `times` times.
    private static Field nested(Field field, int times) {
        var inner = field;
        for (int i = 0; i < times && inner.content.length < 8192; i++) {
            inner = new Field(field.number, LENGTH_DELIMITED, encode(List.of(inner)));
        }
        return inner;
    }

    private static Field repeated(Field field, int times) {
        var out = new ByteArrayOutputStream();
        for (int i = 0; i < times && out.size() < 8192; i++) {
            out.writeBytes(field.content);
        }
        return new Field(field.number, field.wireType == 0 ? LENGTH_DELIMITED : field.wireType, out.toByteArray());
    }

    private static @Nullable List<Field> parse(byte[] bytes) {
        var fields = new ArrayList<Field>();
        int offset = 0;
        while (offset < bytes.length) {
            int tagEnd = varintEnd(bytes, offset);
            if (tagEnd < 0) {
                return null;
            }
            long tag = readVarint(bytes, offset);
            int wireType = (int) tag & 7;
            int from = tagEnd;
            int end;
            switch (wireType) {
                case 0 -> end = varintEnd(bytes, from);
                case 1 -> end = from + 8;
                case LENGTH_DELIMITED -> {
                    from = varintEnd(bytes, tagEnd);
                    long length = from < 0 ? -1 : readVarint(bytes, tagEnd);
                    end = length < 0 || length > bytes.length - from ? -1 : from + (int) length;
                }
                case 5 -> end = from + 4;
                default -> {
                    return null;
                }
            }
            if (end < 0 || end > bytes.length || tag >>> 3 == 0) {
                return null;
            }
            fields.add(new Field(tag >>> 3, wireType, Arrays.copyOfRange(bytes, from, end)));
            offset = end;
        }
        return fields;
    }

    private static int varintEnd(byte[] bytes, int from) {
        for (int offset = from; offset < bytes.length && offset < from + 10; offset++) {
            if (bytes[offset] >= 0) {
                return offset + 1;
            }
        }
        return -1;
    }

    private static long readVarint(byte[] bytes, int from) {
        long value = 0;
        for (int offset = from, shift = 0; ; offset++, shift += 7) {
            value |= (bytes[offset] & 0x7fL) << shift;
            if (bytes[offset] >= 0) {
                return value;
            }
        }
    }

    private static byte[] encode(List<Field> fields) {
        var out = new ByteArrayOutputStream();
        for (var field : fields) {
            out.writeBytes(Havoc.varint(field.number << 3 | field.wireType));
            if (field.wireType == LENGTH_DELIMITED) {
                out.writeBytes(Havoc.varint(field.content.length));
            }
            out.writeBytes(field.content);
        }
        return out.toByteArray();
    }
}
