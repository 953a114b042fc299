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
import io.grpc.KnownLength;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusException;
import java.io.IOException;
import java.io.InputStream;

/// Parses request messages. The services receive raw bytes and parse them here, so that an oversized or malformed
/// request can be rejected with etcd's error message.
public final class RequestParser {
    /// Hands the bytes through; they are read before the call that brought them returns.
    public static final MethodDescriptor.Marshaller<InputStream> BYTES = new MethodDescriptor.Marshaller<>() {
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
    /// @param limit largest size in bytes
    public static <T extends Message> T parse(InputStream in, Parser<T> parser, int limit) throws StatusException {
        return parse(read(in, limit), parser);
    }

    /// Parses one message. Its byte fields share the array and are not copied again. What is unknown in it is
    /// dropped, as by etcd: it must not get into the log, where a known field of another type, which is unknown to
    /// protobuf for Java, makes an entry that no member can read.
    ///
    /// @param bytes not changed afterwards
    public static <T extends Message> T parse(byte[] bytes, Parser<T> parser) throws StatusException {
        try {
            var coded = UnsafeByteOperations.unsafeWrap(bytes).newCodedInput();
            coded.enableAliasing(true);
            var message =
                    DiscardUnknownFieldsParser.wrap(parser).parseFrom(coded, ExtensionRegistryLite.getEmptyRegistry());
            coded.checkLastTagWas(0);
            return message;
        } catch (InvalidProtocolBufferException malformed) {
            throw malformed(malformed).asException();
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
            // Parsing reports it.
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
                int outer = in.pushLimit(in.readRawVarint32());
                countMessages(in, field.getMessageType(), depth - 1, count);
                in.popLimit(outer);
            } else if (!in.skipField(tag)) {
                return;
            }
        }
    }

    /// Of bytes that are no message.
    public static Status malformed(Throwable why) {
        return Status.INTERNAL.withDescription("grpc: error unmarshalling request: " + why.getMessage());
    }

    /// All bytes of a message.
    ///
    /// @param limit largest size
    public static byte[] read(InputStream in, int limit) throws StatusException {
        try {
            if (!(in instanceof KnownLength)) {
                return decompress(in, limit);
            }
            int size = in.available(); // gRPC has all of it
            if (size > limit) {
                return tooLarge(size, limit);
            }
            return in instanceof ByteArrayMessage whole ? whole.all() : in.readNBytes(size);
        } catch (IOException broken) {
            throw Status.INTERNAL
                    .withDescription("grpc: " + broken.getMessage())
                    .asException();
        }
    }

    /// Stops at the limit, because a few compressed bytes can expand a thousandfold.
    private static byte[] decompress(InputStream in, int limit) throws StatusException {
        try {
            var bytes = in.readNBytes(limit);
            if (in.read() < 0) {
                return bytes;
            }
        } catch (IOException damaged) {
            throw Status.INTERNAL
                    .withDescription("grpc: failed to decompress the received message: " + damaged.getMessage())
                    .asException();
        }
        throw Status.RESOURCE_EXHAUSTED
                .withDescription("grpc: received message after decompression larger than max " + limit)
                .asException();
    }

    private static byte[] tooLarge(int size, int limit) throws StatusException {
        throw Status.RESOURCE_EXHAUSTED
                .withDescription("grpc: received message larger than max (" + size + " vs. " + limit + ")")
                .asException();
    }
}
