package dev.cetera.client.transport;

import io.grpc.Attributes;
import io.grpc.EquivalentAddressGroup;
import io.grpc.NameResolver;
import io.grpc.netty.shaded.io.netty.channel.unix.DomainSocketAddress;
import java.util.List;

/// Lists a Unix socket twice, for the two names that its certificate may have. gRPC verifies one name for each address,
/// and dials the next if the handshake fails. Confined to the channel's synchronization context.
final class SocketNameResolver extends NameResolver {
    private final String path;
    private final String firstName;
    private final String secondName;

    SocketNameResolver(String path, String firstName, String secondName) {
        this.path = path;
        this.firstName = firstName;
        this.secondName = secondName;
    }

    @Override
    public String getServiceAuthority() {
        return firstName;
    }

    @Override
    public void start(Listener2 listener) {
        // gRPC drops an address that equals an earlier one.
        var otherSpelling = (path.startsWith("/") ? "/" : "./") + path;
        listener.onResult(
                HostNameResolver.toResolutionResult(List.of(group(path, firstName), group(otherSpelling, secondName))));
    }

    private static EquivalentAddressGroup group(String socketPath, String name) {
        return new EquivalentAddressGroup(
                new DomainSocketAddress(socketPath),
                Attributes.newBuilder()
                        .set(EquivalentAddressGroup.ATTR_AUTHORITY_OVERRIDE, name)
                        .build());
    }

    @Override
    public void shutdown() {}
}
