package dev.cetera.proxy.grpc.call;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import io.grpc.Drainable;
import io.grpc.KnownLength;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.io.DataInputStream;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.util.function.Function;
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
            return read(stream).toByteString();
        }
    };

    private Encoded() {}

    /// Reads a member's response.
    private static Payload read(InputStream stream) {
        try {
            return Spool.resolve(
                    Payload.of(stream instanceof KnownLength ? readKnownLength(stream) : stream.readAllBytes()));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static byte[] readKnownLength(InputStream stream) throws IOException {
        var bytes = new byte[stream.available()];
        new DataInputStream(stream).readFully(bytes);
        return bytes;
    }

    /// Returns a copy of the method whose responses are not parsed.
    public static <Q> MethodDescriptor<Q, Payload> withRawResponses(MethodDescriptor<Q, ?> method) {
        return withRawResponses(method, Function.identity());
    }

    /// Returns a copy of the method whose responses are converted on a thread of the transport.
    public static <Q, A> MethodDescriptor<Q, A> withRawResponses(
            MethodDescriptor<Q, ?> method, Function<Payload, A> convert) {
        var marshaller = new MethodDescriptor.Marshaller<A>() {
            @Override
            public InputStream stream(A response) {
                throw new IllegalStateException("a client does not send responses");
            }

            @Override
            public A parse(InputStream stream) {
                return convert.apply(read(stream));
            }
        };
        return method.toBuilder(method.getRequestMarshaller(), marshaller).build();
    }

    /// Parses a message. Its byte fields alias the input, unless that is spooled.
    ///
    /// @throws io.grpc.StatusRuntimeException if the message is malformed
    public static <A> A parse(Payload message, Parser<A> parser) {
        try {
            var in = message.toByteString().newCodedInput();
            in.enableAliasing(true);
            return parser.parseFrom(in);
        } catch (InvalidProtocolBufferException e) {
            throw Status.INTERNAL
                    .withDescription("malformed response from a member: " + e.getMessage())
                    .asRuntimeException();
        }
    }

    /// Returns a function that applies a transformation to an encoded message; see [PiecewiseChange] for its rules.
    /// The function releases its argument.
    public static <A extends Message> UnaryOperator<Payload> transformer(Parser<A> parser, UnaryOperator<A> transform) {
        var type = parse(Payload.EMPTY, parser).getDescriptorForType();
        UnaryOperator<Payload> transformInMemory =
                message -> Payload.of(transform.apply(parse(message, parser)).toByteArray());
        return message -> {
            try {
                return message.isSpooled()
                        ? PiecewiseChange.apply(message, type, transformInMemory)
                        : transformInMemory.apply(message);
            } finally {
                message.release();
            }
        };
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
