package dev.cetera.http;

import io.grpc.HandlerRegistry;
import io.grpc.util.MutableHandlerRegistry;
import java.util.function.LongConsumer;

/// The gRPC services of a listener, as needed by calls that bypass grpc-java. Immutable.
///
/// @param received counts the bytes of requests
/// @param answered counts the bytes of responses
record DirectServices(HandlerRegistry services, LongConsumer received, LongConsumer answered) {
    static final DirectServices NONE = uncounted(new MutableHandlerRegistry());

    static DirectServices uncounted(HandlerRegistry services) {
        return new DirectServices(services, _ -> {}, _ -> {});
    }
}
