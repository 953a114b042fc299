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
    /// For an answer that is wanted as it is written: the array is the caller's own. A long list comes as several of
    /// them, which are the answer when they are put together; each begins with a field.
    public static final MethodDescriptor.Marshaller<byte[]> BYTES = new MethodDescriptor.Marshaller<>() {
        @Override
        public InputStream stream(byte[] value) {
            return new ByteArrayMessage(value);
        }

        @Override
        public byte[] parse(InputStream stream) {
            if (stream instanceof ByteArrayMessage bytes) {
                return bytes.all();
            }
            throw new IllegalStateException("supported only for in-process calls");
        }
    };

    private volatile @Nullable HandlerRegistry services;

    /// What is called from now on; before, every call is refused as by a stopped member.
    public void serve(HandlerRegistry registry) {
        services = registry;
    }

    /// A channel whose calls say who calls by their metadata alone.
    public Channel channel() {
        return as(new Metadata(), Attributes.EMPTY);
    }

    /// A channel whose calls are another one's.
    ///
    /// @param identity   added to each call's metadata
    /// @param attributes of the call that these calls serve; who has shown a certificate is known by them
    public Channel as(Metadata identity, Attributes attributes) {
        // The way to that call's client is not for these, which come on any thread.
        var known = attributes.toBuilder()
                .discard(ChunkedResponseSink.KEY)
                .discard(CallMemory.ATTRIBUTE)
                .build();
        return new Channel() {
            @Override
            public <Q, A> ClientCall<Q, A> newCall(MethodDescriptor<Q, A> method, CallOptions options) {
                var reservation = options.getOption(CallMemory.OPTION);
                var all = reservation == null
                        ? known
                        : known.toBuilder()
                                .set(CallMemory.ATTRIBUTE, reservation)
                                .build();
                return new InProcessCall<>(method, services, identity, all);
            }

            @Override
            public String authority() {
                return "local";
            }
        };
    }
}
