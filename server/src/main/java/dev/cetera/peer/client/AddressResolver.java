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
    /// All of them, at least one, in the order in which they are to be tried.
    InetAddress[] addresses(String name) throws UnknownHostException;

    /// Where a member with this URL may be.
    default Queue<SocketAddress> addresses(PeerUrl url) throws UnknownHostException {
        var found = new ArrayDeque<SocketAddress>();
        for (var address : addresses(url.host())) {
            found.add(new InetSocketAddress(address, url.port()));
        }
        return found;
    }
}
