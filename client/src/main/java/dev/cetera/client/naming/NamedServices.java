package dev.cetera.client.naming;

import dev.cetera.client.Client;
import io.grpc.NameResolver;
import io.grpc.NameResolverProvider;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.URI;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ForkJoinPool;
import org.jspecify.annotations.Nullable;

/// A grpc-java name resolver provider that discovers services in etcd and tracks their addresses. A channel to
/// `etcd:///greeter` connects to the addresses registered for `greeter`. If all are unregistered, gRPC keeps using the
/// last known ones. The signatures use gRPC types because gRPC is the caller.
///
/// ```java
/// NameResolverRegistry.getDefaultRegistry().register(new NamedServices(client));
/// var channel = ManagedChannelBuilder.forTarget("etcd:///greeter").defaultLoadBalancingPolicy("round_robin").build();
/// ```
public final class NamedServices extends NameResolverProvider {
    /// Lower than the priority of gRPC's DNS resolver, which must keep the targets without a scheme.
    private static final int PRIORITY = 4;

    private final Client client;

    /// Creates a provider that resolves names through `client`.
    ///
    /// @param client must outlive the channels
    public NamedServices(Client client) {
        this.client = client;
    }

    @Override
    protected boolean isAvailable() {
        return true;
    }

    @Override
    protected int priority() {
        return PRIORITY;
    }

    @Override
    public String getDefaultScheme() {
        return "etcd";
    }

    @Override
    public Collection<Class<? extends SocketAddress>> getProducedSocketAddressTypes() {
        return List.of(InetSocketAddress.class);
    }

    @Override
    public @Nullable NameResolver newNameResolver(URI target, NameResolver.Args args) {
        if (!getDefaultScheme().equals(target.getScheme())) {
            return null;
        }
        var path = Objects.requireNonNullElse(target.getPath(), "");
        if (path.length() < 2) {
            throw new IllegalArgumentException("target " + target + " has no service name; expected etcd:///service");
        }
        var offload = args.getOffloadExecutor();
        return new ServiceNameResolver(
                client, path.substring(1), offload == null ? ForkJoinPool.commonPool() : offload);
    }
}
