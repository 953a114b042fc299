package dev.cetera.rpc;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.DiscardUnknownFieldsParser;
import com.google.protobuf.ExtensionRegistryLite;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import com.google.protobuf.UnsafeByteOperations;
import com.google.protobuf.WireFormat;
import dev.cetera.entry.WireValidator;
import io.grpc.KnownLength;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusException;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;

/// Parses request messages. The services receive raw bytes and parse them here, so that an oversized or malformed
/// request can be rejected with etcd's error message.
public final class RequestParser {
    /// A pass-through marshaller. The stream must be read before the listener method that received it returns.
    public static final MethodDescriptor.Marshaller<InputStream> MARSHALLER = new MethodDescriptor.Marshaller<>() {
        @Override
        public InputStream stream(InputStream value) {
            return value;
        }

        @Override
        public InputStream parse(InputStream stream) {
            return stream;
        }
    };

    /// Protobuf's recursion limit.
    private static final int MAX_DEPTH = 100;

    private RequestParser() {}

    /// Reads one message and parses it.
    ///
    /// @param maxBytes the maximum size in bytes
    public static <T extends Message> T parse(InputStream in, Parser<T> parser, int maxBytes) throws StatusException {
        return parse(read(in, maxBytes), parser);
    }

    /// Parses one message. Its bytes fields alias the array instead of copying it. Unknown fields are dropped, so
    /// that they do not reach the raft log. A known field with the wrong wire type is an error, as up to etcd 3.6:
    /// protobuf-java would drop it too, and a transaction would then run without its comparison.
    ///
    /// @param bytes the encoded message, which must not be modified afterward
    public static <T extends Message> T parse(byte[] bytes, Parser<T> parser) throws StatusException {
        try {
            var coded = UnsafeByteOperations.unsafeWrap(bytes).newCodedInput();
            coded.enableAliasing(true);
            var message =
                    DiscardUnknownFieldsParser.wrap(parser).parseFrom(coded, ExtensionRegistryLite.getEmptyRegistry());
            coded.checkLastTagWas(0);
            if (!WireValidator.of(message.getDescriptorForType()).accepts(bytes)) {
                throw new InvalidProtocolBufferException("proto: wrong wireType for a field of "
                        + message.getDescriptorForType().getName());
            }
            return message;
        } catch (InvalidProtocolBufferException e) {
            throw malformed(e).asException();
        }
    }

    /// Returns the number of nested messages that parsing `bytes` creates, without creating them. Counting stops where
    /// the input is malformed, as parsing does.
    public static long countMessages(byte[] bytes, Parser<? extends Message> parser) {
        var count = new long[1];
        try {
            var type = parser.parseFrom(ByteString.EMPTY).getDescriptorForType();
            countMessages(CodedInputStream.newInstance(bytes), type, MAX_DEPTH, count);
        } catch (IOException _) {
            // The parser reports the error later.
        }
        return count[0];
    }

    private static void countMessages(CodedInputStream in, Descriptor type, int depth, long[] count)
            throws IOException {
        for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
            var field = type.findFieldByNumber(WireFormat.getTagFieldNumber(tag));
            if (depth > 0
                    && field != null
                    && field.getType() == FieldDescriptor.Type.MESSAGE
                    && WireFormat.getTagWireType(tag) == WireFormat.WIRETYPE_LENGTH_DELIMITED) {
                count[0]++;
                int outerLimit = in.pushLimit(in.readRawVarint32());
                countMessages(in, field.getMessageType(), depth - 1, count);
                in.popLimit(outerLimit);
            } else if (!in.skipField(tag)) {
                return;
            }
        }
    }

    /// Returns the status for a request that cannot be parsed.
    public static Status malformed(Throwable cause) {
        return Status.INTERNAL.withDescription("grpc: error unmarshalling request: " + cause.getMessage());
    }

    /// Reads all bytes of a message.
    ///
    /// @param maxBytes the maximum size in bytes
    public static byte[] read(InputStream in, int maxBytes) throws StatusException {
        try {
            if (!(in instanceof KnownLength)) {
                return decompress(in, maxBytes);
            }
            int size = in.available(); // grpc-java has buffered the whole message
            if (size > maxBytes) {
                return tooLarge(size, maxBytes);
            }
            if (in instanceof ByteArrayMessage byteArrayMessage) {
                return byteArrayMessage.bytes();
            }
            var bytes = new byte[size]; // readNBytes(size) would copy a large message twice
            new DataInputStream(in).readFully(bytes);
            return bytes;
        } catch (IOException e) {
            throw Status.INTERNAL.withDescription("grpc: " + e.getMessage()).asException();
        }
    }

    /// Reads a compressed message. Stops at the limit, because compressed data can expand a thousandfold.
    private static byte[] decompress(InputStream in, int maxBytes) throws StatusException {
        try {
            var bytes = in.readNBytes(maxBytes);
            if (in.read() < 0) {
                return bytes;
            }
        } catch (IOException e) {
            throw Status.INTERNAL
                    .withDescription("grpc: failed to decompress the received message: " + e.getMessage())
                    .asException();
        }
        throw Status.RESOURCE_EXHAUSTED
                .withDescription("grpc: received message after decompression larger than max " + maxBytes)
                .asException();
    }

    private static byte[] tooLarge(int size, int maxBytes) throws StatusException {
        throw Status.RESOURCE_EXHAUSTED
                .withDescription("grpc: received message larger than max (" + size + " vs. " + maxBytes + ")")
                .asException();
    }
}
