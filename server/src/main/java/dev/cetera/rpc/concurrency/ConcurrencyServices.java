package dev.cetera.rpc.concurrency;

import dev.cetera.rpc.InProcessChannel;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import java.util.List;

/// Creates the lock and election services.
public final class ConcurrencyServices {
    private ConcurrencyServices() {}

    /// Those of the client port; etcd's peer port has none of them.
    ///
    /// @param calls how the member's own services are called
    public static List<ServerServiceDefinition> definitions(InProcessChannel calls) {
        var named = InProcessClient.inTheNameOfTheCaller(calls);
        return List.of(
                ServerInterceptors.intercept(new LockService(), named),
                ServerInterceptors.intercept(new ElectionService(), named));
    }
}
