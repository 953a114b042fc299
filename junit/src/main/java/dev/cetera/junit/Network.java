package dev.cetera.junit;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// The TCP proxies in front of a cluster's members, and the faults that they inject.
///
/// A connection across a partition stays open, but its bytes are silently discarded. It is reset when the partition
/// ends, because its stream has a gap. Data sent during a partition is never delivered later.
///
/// Thread-safe: all state is guarded by `this`, which is never held during a read or a write.
final class Network implements AutoCloseable {
    /// The address of every proxy and member.
    static final String HOST = "127.0.0.1";

    private static final int BACKLOG = 512;

    /// The kinds of a member's ports.
    enum Port {
        CLIENT,
        PEER
    }

    /// One port of one member.
    record Target(String member, Port port) {}

    private final Map<ServerSocket, Thread> acceptors = new HashMap<>();
    private final Map<Target, Integer> routes = new HashMap<>();
    private final Map<Long, String> namesById = new HashMap<>();
    private final Map<String, Integer> partitions = new HashMap<>();
    private final Set<String> clientsDisconnected = new HashSet<>();
    private final Set<ProxyConnection> connections = new HashSet<>();
    private final Set<ProxyConnection> connectionsWithGap = new HashSet<>();
    private int lastPartitionId;

    @SuppressWarnings("AddressSelection") // a literal; the JDK's loopback address may be ::1
    static ServerSocket bindFreePort() throws IOException {
        return new ServerSocket(0, BACKLOG, InetAddress.getByName(HOST));
    }

    static String url(int port) {
        return "http://" + HOST + ":" + port;
    }

    /// Opens a proxy and returns its URL. It resets connections while the member is not [attached][#attach].
    synchronized String listen(Target target) throws IOException {
        var socket = bindFreePort();
        var acceptor = Threads.daemon("accept-" + target.member(), () -> accept(socket, target));
        acceptors.put(socket, acceptor);
        acceptor.start();
        return url(socket.getLocalPort());
    }

    private void accept(ServerSocket socket, Target target) {
        while (!socket.isClosed()) {
            try {
                open(socket.accept(), target);
            } catch (IOException e) {
                // The loop ends if the socket was closed, and continues if only one connection was aborted.
            }
        }
    }

    private synchronized void open(Socket clientSocket, Target target) {
        connections.removeIf(ProxyConnection::hasEnded);
        connectionsWithGap.retainAll(connections);
        var connection = new ProxyConnection(clientSocket, target, this::shouldForward);
        var port = routes.get(target);
        if (port == null) {
            connection.reset();
        } else {
            connections.add(connection);
            connection.start(port);
        }
    }

    /// Forwards a member's proxies to the ports that it listens on.
    synchronized void attach(String member, int clientPort, int peerPort) {
        routes.put(new Target(member, Port.CLIENT), clientPort);
        routes.put(new Target(member, Port.PEER), peerPort);
    }

    /// Resets the connections to and from a member, and stops forwarding its traffic.
    synchronized void detach(String member) {
        routes.keySet().removeIf(target -> target.member().equals(member));
        reset(connection -> connection.target().member().equals(member) || member.equals(sender(connection)));
    }

    /// Records the ID that a member sends in its peer requests.
    synchronized void registerId(String member, long id) {
        namesById.put(id, member);
    }

    /// Moves members into a new partition.
    synchronized void partition(Collection<String> members) {
        lastPartitionId++;
        members.forEach(member -> partitions.put(member, lastPartitionId));
        resetRestored();
    }

    synchronized void disconnectClients(String member) {
        clientsDisconnected.add(member);
    }

    synchronized void heal() {
        partitions.clear();
        clientsDisconnected.clear();
        resetRestored();
    }

    /// Returns the number of a member's partition. Members with the same number can reach each other.
    synchronized int partitionOf(String member) {
        return partitions.getOrDefault(member, 0);
    }

    /// Returns whether the bytes that a connection has just read should be forwarded.
    private synchronized boolean shouldForward(ProxyConnection connection) {
        var sender = sender(connection);
        if (sender != null && !routes.containsKey(new Target(sender, Port.PEER))) {
            connection.reset();
            return false;
        }
        if (isPartitioned(connection)) {
            connectionsWithGap.add(connection);
        }
        return !connectionsWithGap.contains(connection);
    }

    private boolean isPartitioned(ProxyConnection connection) {
        var target = connection.target();
        if (target.port() == Port.CLIENT) {
            return clientsDisconnected.contains(target.member());
        }
        var sender = sender(connection);
        return sender != null && partitionOf(sender) != partitionOf(target.member());
    }

    /// Returns the member that opened a connection, or null for a client or a peer that has not sent its ID yet.
    private @Nullable String sender(ProxyConnection connection) {
        return namesById.get(connection.senderId());
    }

    private void resetRestored() {
        reset(connection -> connectionsWithGap.contains(connection) && !isPartitioned(connection));
    }

    private void reset(Predicate<ProxyConnection> filter) {
        connections.stream().filter(filter).forEach(ProxyConnection::reset);
    }

    /// Closes all ports and connections, and waits for their threads.
    @Override
    public void close() throws IOException {
        Map<ServerSocket, Thread> acceptorsCopy;
        List<ProxyConnection> openConnections;
        synchronized (this) {
            routes.clear();
            acceptorsCopy = Map.copyOf(acceptors);
            openConnections = new ArrayList<>(connections);
        }
        for (var acceptor : acceptorsCopy.entrySet()) {
            acceptor.getKey().close();
            Threads.join(acceptor.getValue());
        }
        openConnections.forEach(ProxyConnection::reset);
        openConnections.forEach(ProxyConnection::join);
    }
}
