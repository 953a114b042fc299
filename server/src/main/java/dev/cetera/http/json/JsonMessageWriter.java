package dev.cetera.http.json;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.WireFormat;
import dev.cetera.golang.GoJson;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayDeque;
import java.util.Base64;
import org.jspecify.annotations.Nullable;

/// Transcodes an encoded protobuf message to JSON incrementally, writing exactly the fields on the wire, in wire order.
/// No message object is built, so a response of any size needs only the memory of its largest key-value. The input may
/// arrive in chunks that are split between the fields of a message at any depth. Confined to one thread.
final class JsonMessageWriter {
    /// A longer nested message is written field by field, so that the caller can pause in between.
    private static final int WHOLE_MESSAGE_BYTES = 64 << 10;

    /// A message whose closing brace has not been written.
    ///
    /// @param end its end in the input
    private record OpenMessage(Fields fields, long end) {}

    /// The innermost first.
    private final ArrayDeque<OpenMessage> openMessages = new ArrayDeque<>();

    private CodedInputStream in;
    private int chunkBytes;

    /// The position of the current chunk in the input.
    private long chunkStart;

    private boolean complete;
    private boolean started;
    private boolean finished;

    /// Creates a writer for one message.
    ///
    /// @param firstChunk the first chunk of the message, encoded as the services do: fields in order, without
    ///     duplicates or default values
    JsonMessageWriter(Descriptor type, byte[] firstChunk) {
        openMessages.push(new OpenMessage(new Fields(type), Long.MAX_VALUE));
        chunkBytes = firstChunk.length;
        in = newInput(firstChunk);
    }

    private static CodedInputStream newInput(byte[] part) {
        var in = CodedInputStream.newInstance(part);
        in.enableAliasing(true);
        return in;
    }

    /// Supplies the next chunk. Allowed only while [#needsInput] is true.
    void add(byte[] part) {
        if (!needsInput()) {
            throw new IllegalStateException("the previous chunk has not been written yet");
        }
        setInput(part);
    }

    private void setInput(byte[] part) {
        chunkStart += chunkBytes;
        chunkBytes = part.length;
        in = newInput(part);
    }

    /// Marks the current chunk as the last one.
    void complete() {
        complete = true;
    }

    /// Returns whether the writer needs another chunk to continue.
    boolean needsInput() {
        try {
            return !complete && in.isAtEnd();
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read from an in-memory buffer", e);
        }
    }

    boolean isStarted() {
        return started;
    }

    boolean isFinished() {
        return finished;
    }

    /// Writes the next field, or the closing brace if no field is left.
    void writeNext(ByteBuf out) {
        started = true;
        try {
            var message = openMessages.element();
            var field = position() == message.end ? null : message.fields.beginField(in, out);
            if (field == null) {
                openMessages.pop().fields.end(out);
                finished = openMessages.isEmpty();
            } else if (field.getType() == FieldDescriptor.Type.MESSAGE) {
                beginMessage(field.getMessageType(), in.readRawVarint32(), out);
            } else {
                writeValue(field, in, out);
            }
            if (chunkBytes > 0 && in.isAtEnd()) {
                setInput(new byte[0]); // the caller no longer counts the chunk
            }
        } catch (IOException e) {
            throw new UncheckedIOException("cannot parse the service's response", e);
        }
    }

    private long position() {
        return chunkStart + in.getTotalBytesRead();
    }

    private void beginMessage(Descriptor type, int length, ByteBuf out) throws IOException {
        if (length <= Math.min(WHOLE_MESSAGE_BYTES, chunkBytes - in.getTotalBytesRead())) {
            writeMessage(type, length, in, out);
        } else {
            openMessages.push(new OpenMessage(new Fields(type), position() + length));
        }
    }

    /// Writes the fields of one JSON object. Confined to one thread.
    private static final class Fields {
        private final Descriptor type;
        private boolean started;
        private @Nullable FieldDescriptor openArrayField;

        Fields(Descriptor type) {
            this.type = type;
        }

        /// Writes what precedes the value of the next field, and returns that field; null at the end of the input.
        @Nullable
        FieldDescriptor beginField(CodedInputStream in, ByteBuf out) throws IOException {
            int tag = in.readTag();
            if (tag == 0) {
                return null;
            }
            var field = type.findFieldByNumber(WireFormat.getTagFieldNumber(tag));
            if (field == null) {
                throw new IOException("no such field in " + type.getFullName() + ": " + tag);
            }
            if (field.equals(openArrayField)) {
                out.writeByte(',');
            } else {
                writeName(field, out);
            }
            return field;
        }

        void end(ByteBuf out) {
            if (openArrayField != null) {
                out.writeByte(']');
            }
            ByteBufUtil.writeAscii(out, started ? "}" : "{}");
        }

        private void writeName(FieldDescriptor field, ByteBuf out) {
            if (openArrayField != null) {
                out.writeByte(']');
            }
            ByteBufUtil.writeAscii(out, started ? ",\"" : "{\"");
            ByteBufUtil.writeAscii(out, field.getName());
            ByteBufUtil.writeAscii(out, field.isRepeated() ? "\":[" : "\":");
            openArrayField = field.isRepeated() ? field : null;
            started = true;
        }
    }

    private static void writeMessage(Descriptor type, int length, CodedInputStream in, ByteBuf out) throws IOException {
        int limit = in.pushLimit(length);
        var fields = new Fields(type);
        for (var field = fields.beginField(in, out); field != null; field = fields.beginField(in, out)) {
            writeValue(field, in, out);
        }
        fields.end(out);
        in.popLimit(limit);
    }

    private static void writeValue(FieldDescriptor field, CodedInputStream in, ByteBuf out) throws IOException {
        switch (field.getType()) {
            case MESSAGE -> writeMessage(field.getMessageType(), in.readRawVarint32(), in, out);
            case BYTES -> {
                out.writeByte('"');
                out.writeBytes(Base64.getEncoder().encode(in.readByteBuffer()));
                out.writeByte('"');
            }
            case STRING -> ByteBufUtil.writeUtf8(out, GoJson.quote(in.readString()));
            case INT64 -> ByteBufUtil.writeAscii(out, "\"" + in.readInt64() + "\"");
            case UINT64 -> ByteBufUtil.writeAscii(out, "\"" + Long.toUnsignedString(in.readUInt64()) + "\"");
            case INT32 -> ByteBufUtil.writeAscii(out, Integer.toString(in.readInt32()));
            case UINT32 -> ByteBufUtil.writeAscii(out, Integer.toUnsignedString(in.readUInt32()));
            case BOOL -> ByteBufUtil.writeAscii(out, Boolean.toString(in.readBool()));
            case ENUM -> {
                int number = in.readEnum();
                var enumValue = field.getEnumType().findValueByNumber(number);
                ByteBufUtil.writeAscii(
                        out, enumValue == null ? Integer.toString(number) : "\"" + enumValue.getName() + "\"");
            }
            default -> throw new IOException("unsupported field in a response: " + field.getFullName());
        }
    }
}
