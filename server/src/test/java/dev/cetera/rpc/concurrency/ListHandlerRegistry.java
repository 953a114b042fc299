package dev.cetera.rpc.concurrency;

import io.grpc.HandlerRegistry;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// A registry of the methods of the given services.
final class ListHandlerRegistry extends HandlerRegistry {
    private final List<ServerServiceDefinition> services;

    ListHandlerRegistry(List<ServerServiceDefinition> services) {
        this.services = services;
    }

    @Override
    public @Nullable ServerMethodDefinition<?, ?> lookupMethod(String method, @Nullable String authority) {
        for (var service : services) {
            var definition = service.getMethod(method);
            if (definition != null) {
                return definition;
            }
        }
        return null;
    }
}
