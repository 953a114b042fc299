package dev.cetera.proxy.grpc.call;

import com.google.protobuf.WireFormat;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;

/// Steps through the fields of an encoded message without copying them, however large it is. Confined to one thread.
public final class FieldCursor {
    private final Payload message;
    private int start;
    private int valueStart;
    private int end;
    private int tag;

    public FieldCursor(Payload message) {
        this.message = message;
    }

    /// Moves to the first or next field. Returns false at the end of the message.
    ///
    /// @throws StatusRuntimeException if the message is malformed
    public boolean next() {
        start = end;
        if (start == message.size()) {
            return false;
        }
        tag = (int) readVarint();
        long length = switch (WireFormat.getTagWireType(tag)) {
            case WireFormat.WIRETYPE_LENGTH_DELIMITED -> readVarint();
            case WireFormat.WIRETYPE_VARINT -> {
                var _ = readVarint();
                yield 0;
            }
            case WireFormat.WIRETYPE_FIXED32 -> Integer.BYTES;
            case WireFormat.WIRETYPE_FIXED64 -> Long.BYTES;
            default -> throw malformed();
        };
        if (length < 0 || length > message.size() - end) {
            throw malformed();
        }
        valueStart = end;
        end += (int) length;
        return true;
    }

    private long readVarint() {
        long value = 0;
        for (int shift = 0; shift < Long.SIZE && end < message.size(); shift += 7) {
            byte next = message.byteAt(end++);
            value |= (long) (next & 0x7f) << shift;
            if (next >= 0) {
                return value;
            }
        }
        throw malformed();
    }

    private static StatusRuntimeException malformed() {
        return Status.INTERNAL
                .withDescription("malformed response from a member")
                .asRuntimeException();
    }

    public int number() {
        return WireFormat.getTagFieldNumber(tag);
    }

    /// Returns the offset of the field's tag.
    public int start() {
        return start;
    }

    /// Returns the offset after the field.
    public int end() {
        return end;
    }

    /// Returns the content of a length-delimited field.
    public Payload value() {
        return message.slice(valueStart, end);
    }
}
