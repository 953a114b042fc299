package dev.cetera.rpc;

import io.grpc.Attributes;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.HandlerRegistry;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import java.io.InputStream;
import org.jspecify.annotations.Nullable;

/// A channel to the member's own services that uses no socket. Its calls are authenticated, counted and rejected like
/// remote ones. Generated stubs work on it, except for blocking stubs. It has no threads: work runs on the thread that
/// triggers it, but neither side of a call is entered concurrently or reentrantly. Thread-safe.
///
/// Executors and deadlines in the call options are ignored; a caller that needs a deadline must cancel the call.
public final class InProcessChannel {
    /// A marshaller that leaves responses encoded; the caller owns each array. A large range response arrives as
    /// several arrays, which are split at field boundaries and form the message when concatenated.
    public static final MethodDescriptor.Marshaller<byte[]> MARSHALLER = new MethodDescriptor.Marshaller<>() {
        @Override
        public InputStream stream(byte[] value) {
            return new ByteArrayMessage(value);
        }

        @Override
        public byte[] parse(InputStream stream) {
            if (stream instanceof ByteArrayMessage bytes) {
                return bytes.bytes();
            }
            throw new IllegalStateException("supported only for in-process calls");
        }
    };

    /// A listener that consumes large messages in parts, with [#MARSHALLER] as its marshaller.
    public interface PartListener {
        /// Receives a part that ends at a field boundary. It counts as one of the requested messages. The last
        /// part arrives as a message.
        void onPart(byte[] part);
    }

    /// What a caller may hold for each byte of a response, because it converts it to JSON.
    public static final int EXPANSION_FACTOR = 2;

    private volatile @Nullable HandlerRegistry services;

    /// Sets the services to call. Until then, every call fails as it would on a stopped member.
    public void serve(HandlerRegistry registry) {
        services = registry;
    }

    /// Returns a channel whose calls are authenticated by their own metadata alone.
    public Channel channel() {
        return onBehalfOf(new Metadata(), Attributes.EMPTY);
    }

    /// Returns a channel that makes calls on behalf of another call.
    ///
    /// @param identity the metadata to add to each call
    /// @param attributes the attributes of the original call, which include its client certificate
    public Channel onBehalfOf(Metadata identity, Attributes attributes) {
        // These calls run on any thread, and must not use the original call's sink or reservation.
        var inheritedAttributes = attributes.toBuilder()
                .discard(ChunkedResponseSink.KEY)
                .discard(CallMemory.ATTRIBUTE)
                .build();
        return new Channel() {
            @Override
            public <Q, A> ClientCall<Q, A> newCall(MethodDescriptor<Q, A> method, CallOptions options) {
                var reservation = options.getOption(CallMemory.OPTION);
                var callAttributes = reservation == null
                        ? inheritedAttributes
                        : inheritedAttributes.toBuilder()
                                .set(CallMemory.ATTRIBUTE, reservation)
                                .build();
                return new InProcessCall<>(method, services, identity, callAttributes);
            }

            @Override
            public String authority() {
                return "local";
            }
        };
    }
}
