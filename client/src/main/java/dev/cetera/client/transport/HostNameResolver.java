package dev.cetera.client.transport;

import dev.cetera.endpoint.EndpointAddress;
import io.grpc.EquivalentAddressGroup;
import io.grpc.NameResolver;
import io.grpc.Status;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/// Resolves one host name, whatever its syntax. It resolves again on each refresh, which gRPC requests when a
/// connection is lost or fails, since the host may have moved. Thread-safe: the listener is its only mutable state.
final class HostNameResolver extends NameResolver {
    private final EndpointAddress endpointAddress;
    private final Executor blockingExecutor;
    private volatile @Nullable Listener2 listener;

    /// Creates a resolver that has not started.
    ///
    /// @param blockingExecutor runs the blocking DNS lookups
    HostNameResolver(EndpointAddress endpointAddress, Executor blockingExecutor) {
        this.endpointAddress = endpointAddress;
        this.blockingExecutor = blockingExecutor;
    }

    @Override
    public String getServiceAuthority() {
        return endpointAddress.authority();
    }

    @Override
    public void start(Listener2 newListener) {
        listener = newListener;
        refresh();
    }

    @Override
    public void refresh() {
        blockingExecutor.execute(this::resolve);
    }

    private void resolve() {
        var currentListener = listener;
        if (currentListener == null) {
            return;
        }
        try {
            var addressGroups = Arrays.stream(InetAddress.getAllByName(endpointAddress.host()))
                    .map(address -> new EquivalentAddressGroup(new InetSocketAddress(address, endpointAddress.port())))
                    .toList();
            currentListener.onResult(toResolutionResult(addressGroups));
        } catch (UnknownHostException e) {
            currentListener.onError(Status.UNAVAILABLE
                    .withDescription("no such host: " + endpointAddress.host())
                    .withCause(e));
        }
    }

    @Override
    public void shutdown() {
        listener = null;
    }

    @SuppressWarnings("deprecation") // the replacement is missing from the oldest supported grpc-java
    private static ResolutionResult toResolutionResult(List<EquivalentAddressGroup> addresses) {
        return ResolutionResult.newBuilder().setAddresses(addresses).build();
    }
}
