package dev.cetera.proxy.grpc.call;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import com.google.protobuf.UnsafeByteOperations;
import io.grpc.Drainable;
import io.grpc.KnownLength;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.util.function.UnaryOperator;

/// Responses in their wire format. The proxy relays and caches them without parsing, unless it has to change keys.
/// Stateless.
public final class Encoded {
    public static final MethodDescriptor.Marshaller<ByteString> MARSHALLER = new MethodDescriptor.Marshaller<>() {
        @Override
        public InputStream stream(ByteString message) {
            return new MessageStream(message.newInput());
        }

        @Override
        public ByteString parse(InputStream stream) {
            try {
                if (!(stream instanceof KnownLength)) {
                    return ByteString.readFrom(stream);
                }
                var bytes = new byte[stream.available()];
                return UnsafeByteOperations.unsafeWrap(bytes, 0, stream.readNBytes(bytes, 0, bytes.length));
            } catch (IOException failed) {
                throw new UncheckedIOException(failed);
            }
        }
    };

    private Encoded() {}

    /// Returns a copy of the method whose responses are not parsed.
    public static <Q> MethodDescriptor<Q, ByteString> responses(MethodDescriptor<Q, ?> method) {
        return method.toBuilder(method.getRequestMarshaller(), MARSHALLER).build();
    }

    /// Parses a message. Its byte fields alias the input.
    ///
    /// @throws io.grpc.StatusRuntimeException if the message is malformed
    public static <A> A parse(ByteString message, Parser<A> parser) {
        try {
            var in = message.newCodedInput();
            in.enableAliasing(true);
            return parser.parseFrom(in);
        } catch (InvalidProtocolBufferException malformed) {
            throw Status.INTERNAL
                    .withDescription("malformed response from a member: " + malformed.getMessage())
                    .asRuntimeException();
        }
    }

    /// Returns a function that applies `change` to an encoded message.
    public static <A extends Message> UnaryOperator<ByteString> changing(Parser<A> parser, UnaryOperator<A> change) {
        return message -> change.apply(parse(message, parser)).toByteString();
    }

    /// Implements the interfaces that let gRPC and the listener copy a message directly into their buffers.
    private static final class MessageStream extends FilterInputStream implements KnownLength, Drainable {
        MessageStream(InputStream bytes) {
            super(bytes);
        }

        @Override
        public int drainTo(OutputStream target) throws IOException {
            return Math.toIntExact(in.transferTo(target));
        }
    }
}
