package dev.cetera.proxy.grpc;

import dev.cetera.net.EventLoops;
import dev.cetera.peer.client.PeerUrl;
import dev.cetera.proxy.tcp.TcpProxy;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;

/// A TCP path to a member that a test can cut.
final class Link implements AutoCloseable {
    /// No outgoing connection takes a port of this address while the link is cut.
    private static final String QUIET = "127.0.0.78";

    private final EventLoops eventLoops = EventLoops.forProxy();
    private final List<TcpProxy.Endpoint> member;
    private final InetSocketAddress address;
    private TcpProxy relay;

    Link(InetSocketAddress to) throws IOException {
        member = List.of(new TcpProxy.Endpoint(new PeerUrl("http", "127.0.0.1", to.getPort()), 0, 0));
        relay = new TcpProxy(eventLoops, new InetSocketAddress(QUIET, 0), member, Duration.ZERO);
        address = relay.address();
    }

    InetSocketAddress address() {
        return address;
    }

    void cut() {
        relay.close();
    }

    void restore() throws IOException {
        relay = new TcpProxy(eventLoops, address, member, Duration.ZERO);
    }

    @Override
    public void close() {
        relay.close();
        eventLoops.close();
    }
}
