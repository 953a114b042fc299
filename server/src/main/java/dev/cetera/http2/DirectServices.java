package dev.cetera.http2;

import io.grpc.HandlerRegistry;
import io.grpc.util.MutableHandlerRegistry;
import java.util.function.LongConsumer;

/// The gRPC services of a listener, as needed by calls that bypass grpc-java. Immutable.
///
/// @param received counts the bytes of requests
/// @param answered counts the bytes of responses
public record DirectServices(HandlerRegistry services, LongConsumer received, LongConsumer answered) {
    public static final DirectServices NONE = uncounted(new MutableHandlerRegistry());

    public static DirectServices uncounted(HandlerRegistry services) {
        return new DirectServices(services, _ -> {}, _ -> {});
    }
}
