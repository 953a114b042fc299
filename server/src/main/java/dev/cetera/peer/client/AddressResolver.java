package dev.cetera.peer.client;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.UnknownHostException;
import java.util.ArrayDeque;
import java.util.Queue;

/// Resolves a host name to its addresses. It may block, so it is never called on an event loop.
@FunctionalInterface
public interface AddressResolver {
    /// Returns all addresses of a host, at least one, in the order in which to try them.
    InetAddress[] addresses(String name) throws UnknownHostException;

    /// Returns the socket addresses of a peer URL.
    default Queue<SocketAddress> addresses(PeerUrl url) throws UnknownHostException {
        var socketAddresses = new ArrayDeque<SocketAddress>();
        for (var address : addresses(url.host())) {
            socketAddresses.add(new InetSocketAddress(address, url.port()));
        }
        return socketAddresses;
    }
}
