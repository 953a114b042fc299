package dev.cetera.raftpb;

import java.util.Arrays;
import java.util.function.LongConsumer;

/// Reads the fields of a protobuf message as strictly as etcd's decoder: a known field must have the expected wire
/// type, and unknown fields are skipped. Only [#bytes] copies data. Confined to one thread.
///
/// ```
/// while (in.next()) {
///     switch (in.field()) {
///         case 1 -> term = in.varint("Term");
///         default -> in.skip();
///     }
/// }
/// ```
public final class ProtoReader {
    static final int VARINT = 0;
    static final int FIXED64 = 1;
    static final int BYTES = 2;
    static final int GROUP = 3;
    static final int END_GROUP = 4;
    static final int FIXED32 = 5;

    private final String messageName;
    private final byte[] buffer;
    private final int limit;
    private int position;
    private int field;
    private int wireType;

    /// Creates a reader for a range of `buffer`.
    ///
    /// @param messageName the name of the message type, for error messages
    public ProtoReader(String messageName, byte[] buffer, int offset, int length) {
        this.messageName = messageName;
        this.buffer = buffer;
        this.position = offset;
        this.limit = offset + length;
    }

    /// Moves to the next field. Returns false at the end of the message.
    public boolean next() throws MalformedException {
        if (position == limit) {
            return false;
        }
        long tag = readVarint();
        field = (int) (tag >>> 3);
        wireType = (int) (tag & 7);
        if (wireType == END_GROUP) {
            throw new MalformedException("proto: " + messageName + ": wiretype end group for non-group");
        }
        if (field <= 0) {
            throw new MalformedException(
                    "proto: " + messageName + ": illegal tag " + field + " (wire type " + wireType + ")");
        }
        return true;
    }

    public int field() {
        return field;
    }

    public long varint(String name) throws MalformedException {
        expect(VARINT, name);
        return readVarint();
    }

    /// Reads a varint that must not be negative, such as an index or a term.
    public long nonNegativeVarint(String name) throws MalformedException {
        long value = varint(name);
        if (value < 0) {
            throw new MalformedException(
                    messageName + ": " + name + " " + Long.toUnsignedString(value) + " is out of range");
        }
        return value;
    }

    /// Reads one element of a repeated varint field, or all of them if the field is packed.
    public void varints(String name, LongConsumer consumer) throws MalformedException {
        if (wireType != BYTES) {
            consumer.accept(varint(name));
            return;
        }
        int end = length(name) + position;
        while (position < end) {
            consumer.accept(readVarint());
        }
        if (position > end) {
            throw truncated();
        }
    }

    public byte[] bytes(String name) throws MalformedException {
        int length = length(name);
        int from = position;
        position += length;
        return Arrays.copyOfRange(buffer, from, from + length);
    }

    /// Returns a reader for the embedded message in the current field.
    public ProtoReader message(String name) throws MalformedException {
        int length = length(name);
        int from = position;
        position += length;
        return new ProtoReader(name, buffer, from, length);
    }

    /// Skips the current bytes field and returns its length. Its data ends at [#position].
    public int skipBytes(String name) throws MalformedException {
        int length = length(name);
        position += length;
        return length;
    }

    public int position() {
        return position;
    }

    /// Skips the current field, whatever its wire type.
    public void skip() throws MalformedException {
        int depth = 0;
        int type = wireType;
        while (true) {
            switch (type) {
                case VARINT -> readVarint();
                case FIXED64 -> advance(8);
                case BYTES -> advance(readLength());
                case GROUP -> depth++;
                case END_GROUP -> depth--;
                case FIXED32 -> advance(4);
                default -> throw new MalformedException("proto: illegal wireType " + type);
            }
            if (depth == 0) {
                return;
            }
            type = (int) (readVarint() & 7);
        }
    }

    private int length(String name) throws MalformedException {
        expect(BYTES, name);
        return readLength();
    }

    private void expect(int expectedType, String name) throws MalformedException {
        if (wireType != expectedType) {
            throw new MalformedException("proto: wrong wireType = " + wireType + " for field " + name);
        }
    }

    private int readLength() throws MalformedException {
        long length = readVarint();
        if (length < 0) {
            throw new MalformedException("proto: negative length found during unmarshaling");
        }
        if (length > limit - position) {
            throw truncated();
        }
        return (int) length;
    }

    private void advance(int length) throws MalformedException {
        if (length > limit - position) {
            throw truncated();
        }
        position += length;
    }

    private long readVarint() throws MalformedException {
        long value = 0;
        for (int shift = 0; shift < 64; shift += 7) {
            if (position == limit) {
                throw truncated();
            }
            byte b = buffer[position++];
            value |= (b & 0x7fL) << shift;
            if (b >= 0) {
                return value;
            }
        }
        throw new MalformedException("proto: integer overflow");
    }

    private MalformedException truncated() {
        return new MalformedException("proto: " + messageName + ": unexpected end of message");
    }
}
