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
    private static final String UNUSED_LOOPBACK = "127.0.0.78";

    private final EventLoops eventLoops = EventLoops.forProxy();
    private final List<TcpProxy.Endpoint> endpoints;
    private final InetSocketAddress address;
    private TcpProxy relay;

    Link(InetSocketAddress memberAddress) throws IOException {
        endpoints = List.of(new TcpProxy.Endpoint(new PeerUrl("http", "127.0.0.1", memberAddress.getPort()), 0, 0));
        relay = new TcpProxy(eventLoops, new InetSocketAddress(UNUSED_LOOPBACK, 0), endpoints, Duration.ZERO);
        address = relay.address();
    }

    InetSocketAddress address() {
        return address;
    }

    void cut() {
        relay.close();
    }

    void restore() throws IOException {
        relay = new TcpProxy(eventLoops, address, endpoints, Duration.ZERO);
    }

    @Override
    public void close() {
        relay.close();
        eventLoops.close();
    }
}
