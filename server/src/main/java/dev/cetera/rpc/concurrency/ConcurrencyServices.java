package dev.cetera.rpc.concurrency;

import dev.cetera.rpc.InProcessChannel;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import java.util.List;

/// Creates the lock and election services.
public final class ConcurrencyServices {
    private ConcurrencyServices() {}

    /// Returns the services for the client port. etcd does not serve them on the peer port.
    ///
    /// @param channel the channel to the member's own services
    public static List<ServerServiceDefinition> definitions(InProcessChannel channel) {
        var callerInterceptor = InProcessClient.callerInterceptor(channel);
        return List.of(
                ServerInterceptors.intercept(new LockService(), callerInterceptor),
                ServerInterceptors.intercept(new ElectionService(), callerInterceptor));
    }
}
