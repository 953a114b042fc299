package dev.cetera.http2;

import io.grpc.HandlerRegistry;
import io.grpc.ServerMethodDefinition;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/// The gRPC services of a listener, as needed by calls that bypass grpc-java. Immutable.
///
/// @param requestBytesCounter counts the bytes of requests
/// @param responseBytesCounter counts the bytes of responses
public record DirectServices(
        HandlerRegistry services, LongConsumer requestBytesCounter, LongConsumer responseBytesCounter) {
    public static final DirectServices NONE = uncounted(new HandlerRegistry() {
        @Override
        public @Nullable ServerMethodDefinition<?, ?> lookupMethod(String methodName, @Nullable String authority) {
            return null;
        }
    });

    public static DirectServices uncounted(HandlerRegistry services) {
        return new DirectServices(services, _ -> {}, _ -> {});
    }
}
