package dev.cetera.client.transport;

import dev.cetera.endpoint.EndpointAddress;
import dev.cetera.endpoint.Hosts;
import dev.cetera.endpoint.Ipv6Zones;
import io.grpc.EquivalentAddressGroup;
import io.grpc.NameResolver;
import io.grpc.ProxyDetector;
import io.grpc.Status;
import io.grpc.SynchronizationContext;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Resolves one host name, whatever its syntax. It resolves again on each refresh, which gRPC requests when a
/// connection is lost or fails, since the host may have moved.
///
/// Confined to the channel's synchronization context, except for the lookup itself.
final class HostNameResolver extends NameResolver {
    private final EndpointAddress endpointAddress;
    private final Executor blockingExecutor;
    private final SynchronizationContext context;
    private final ProxyDetector proxyDetector;
    private final FamilyFallback fallback;

    /// Null before the start and after the shutdown.
    private @Nullable Listener2 listener;

    /// Whether a lookup is in flight. A slow DNS server would otherwise block one thread for each refresh.
    private boolean resolving;

    /// Creates a resolver that has not started.
    ///
    /// @param blockingExecutor runs the blocking DNS lookups
    HostNameResolver(
            EndpointAddress endpointAddress,
            Executor blockingExecutor,
            SynchronizationContext context,
            ProxyDetector proxyDetector,
            FamilyFallback fallback) {
        this.endpointAddress = endpointAddress;
        this.blockingExecutor = blockingExecutor;
        this.context = context;
        this.proxyDetector = proxyDetector;
        this.fallback = fallback;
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
        if (listener != null && !resolving) {
            resolving = true;
            blockingExecutor.execute(this::resolve);
        }
    }

    private void resolve() {
        try {
            var result = toResolutionResult(lookUp());
            report(current -> current.onResult(result));
        } catch (IOException | RuntimeException | Error e) {
            // Every failure is reported, because no further lookup starts until then.
            var status = Status.UNAVAILABLE
                    .withDescription("no such host: " + endpointAddress.host())
                    .withCause(e);
            report(current -> current.onError(status));
        }
    }

    private List<EquivalentAddressGroup> lookUp() throws IOException {
        var host = endpointAddress.host();
        // The JVM selects a proxy by URI, and gRPC logs a warning for a host that is invalid in one.
        if (!Ipv6Zones.hasZone(host)
                && URI.create("//" + endpointAddress.authority()).getHost() != null) {
            var proxied = proxyDetector.proxyFor(InetSocketAddress.createUnresolved(host, endpointAddress.port()));
            if (proxied != null) {
                return List.of(new EquivalentAddressGroup(proxied));
            }
        }
        var addresses = Arrays.stream(Hosts.addresses(host))
                .map(address -> new InetSocketAddress(address, endpointAddress.port()))
                .toList();
        fallback.setAddresses(addresses);
        return addresses.stream().map(EquivalentAddressGroup::new).toList();
    }

    /// Drops an outcome that arrives after the shutdown. gRPC would schedule a retry on a stopped event loop, and
    /// panic.
    private void report(Consumer<Listener2> outcome) {
        context.execute(() -> {
            resolving = false;
            if (listener != null) {
                outcome.accept(listener);
            }
        });
    }

    @Override
    public void shutdown() {
        listener = null;
    }

    @SuppressWarnings("deprecation") // the replacement is missing from the oldest supported grpc-java
    static ResolutionResult toResolutionResult(List<EquivalentAddressGroup> addresses) {
        return ResolutionResult.newBuilder().setAddresses(addresses).build();
    }
}
