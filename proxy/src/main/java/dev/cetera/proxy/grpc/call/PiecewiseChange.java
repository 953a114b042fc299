package dev.cetera.proxy.grpc.call;

import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.WireFormat;
import dev.cetera.api.mvccpb.Event;
import dev.cetera.api.mvccpb.KeyValue;
import io.grpc.Status;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.function.UnaryOperator;

/// Applies a change to a response that is too large to be parsed, a few fields at a time, and spools the result. This
/// works because concatenated protobuf messages form one message. The change must treat each key-value on its own, and
/// must not enlarge the message. Stateless.
final class PiecewiseChange {
    private static final int PIECE_BYTES = 256 << 10;

    private PiecewiseChange() {}

    static Payload apply(Payload message, Descriptor type, UnaryOperator<Payload> change) {
        try {
            var out = new SpoolEntry(message.spool(), message.size());
            try {
                write(message, type, change, out);
                return out.toPayload().retain();
            } finally {
                out.discard();
            }
        } catch (IOException e) {
            throw Status.RESOURCE_EXHAUSTED
                    .withDescription("grpcproxy: cannot spool a response: " + e.getMessage())
                    .asRuntimeException();
        }
    }

    private static void write(Payload message, Descriptor type, UnaryOperator<Payload> change, SpoolEntry out)
            throws IOException {
        int writtenOffset = 0;
        for (var fields = new FieldCursor(message); fields.next(); ) {
            var field = type.findFieldByNumber(fields.number());
            if (fields.end() - fields.start() > PIECE_BYTES && field != null && isDivisible(field)) {
                writePiece(message.slice(writtenOffset, fields.start()), change, out);
                var content = apply(fields.value(), field.getMessageType(), nestedChange(field.getNumber(), change));
                try {
                    out.write(ByteBuffer.wrap(fieldPrefix(field.getNumber(), content.size())));
                    out.write(content.buffer());
                } finally {
                    content.release();
                }
                writtenOffset = fields.end();
            } else if (fields.end() - writtenOffset >= PIECE_BYTES) {
                writePiece(message.slice(writtenOffset, fields.end()), change, out);
                writtenOffset = fields.end();
            }
        }
        writePiece(message.slice(writtenOffset), change, out);
    }

    private static void writePiece(Payload piece, UnaryOperator<Payload> change, SpoolEntry out) throws IOException {
        if (!piece.isEmpty()) {
            out.write(change.apply(piece).buffer());
        }
    }

    /// Returns whether the field is a message with any number of key-values, such as a range in a transaction.
    private static boolean isDivisible(FieldDescriptor field) {
        return field.getType() == FieldDescriptor.Type.MESSAGE
                && !field.getMessageType().equals(KeyValue.getDescriptor())
                && !field.getMessageType().equals(Event.getDescriptor());
    }

    /// Returns the change for the content of a field.
    private static UnaryOperator<Payload> nestedChange(int fieldNumber, UnaryOperator<Payload> change) {
        return piece -> {
            var prefix = fieldPrefix(fieldNumber, piece.size());
            var field = ByteBuffer.allocate(prefix.length + piece.size())
                    .put(prefix)
                    .put(piece.buffer());
            var changed = new FieldCursor(change.apply(Payload.of(field.array())));
            return changed.next() ? changed.value() : Payload.EMPTY;
        };
    }

    /// Returns the tag and the length of a field.
    private static byte[] fieldPrefix(int fieldNumber, int length) {
        var bytes = new byte
                [CodedOutputStream.computeTagSize(fieldNumber) + CodedOutputStream.computeUInt32SizeNoTag(length)];
        var out = CodedOutputStream.newInstance(bytes);
        try {
            out.writeTag(fieldNumber, WireFormat.WIRETYPE_LENGTH_DELIMITED);
            out.writeUInt32NoTag(length);
        } catch (IOException e) {
            throw new IllegalStateException("a field prefix differs from its computed size", e);
        }
        return bytes;
    }
}
