package dev.cetera.lab.proxy;

import java.io.IOException;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/// The conditions of the links between named endpoints. Initially no link has faults.
///
/// A peer is identified from its requests. Until one of them names its sender, the sender is [#UNKNOWN].
///
/// Guarded by its own monitor.
public final class Network implements AutoCloseable {
    /// The name of an unidentified sender.
    public static final String UNKNOWN = "unknown";

    private record Link(String from, String to) {}

    private final Map<Link, Conditions> conditions = new HashMap<>();
    /// Endpoint names by member ID. Concurrent, unlike the other fields, because it is read for every chunk.
    private final Map<String, String> names = new ConcurrentHashMap<>();
    private final Map<Long, String> processNames = new ConcurrentHashMap<>();
    private final Set<ProxyConnection> connections = new HashSet<>();
    private final List<Proxy> proxies = new ArrayList<>();
    private final Map<String, Integer> snapshotsTo = new HashMap<>();
    private final Supplier<Thread.Builder> threads;
    private int abortedSnapshots;

    /// Creates a network that forwards on virtual threads.
    public Network() {
        this(Thread::ofVirtual);
    }

    public Network(Supplier<Thread.Builder> threads) {
        this.threads = threads;
    }

    Thread.Builder threads() {
        return threads.get();
    }

    /// Registers `name` for the member whose hexadecimal ID is `memberId`.
    public void register(String memberId, String name) {
        names.put(memberId.toLowerCase(Locale.ROOT), name);
    }

    /// Attributes the TLS connections and lease requests of a process to `name`. They would otherwise pass a cut.
    public void registerProcess(long pid, String name) {
        processNames.put(pid, name);
    }

    String processNameOf(Socket accepted) throws IOException {
        return processNames.isEmpty()
                ? UNKNOWN
                : SocketOwners.find(accepted, processNames.keySet())
                        .map(processNames::get)
                        .orElse(UNKNOWN);
    }

    /// Starts a peer proxy from `serverSocket` to the server `to`, which listens on the loopback `port`.
    /// [PeerRequestInspector] identifies the sender of each connection.
    public synchronized Proxy startPeerProxy(String to, ServerSocket serverSocket, int port) {
        return startProxy(UNKNOWN, to, serverSocket, port);
    }

    /// Starts a client proxy, like [#startPeerProxy], but attributes every connection to `from`.
    public synchronized Proxy startClientProxy(String from, String to, ServerSocket serverSocket, int port) {
        return startProxy(from, to, serverSocket, port);
    }

    private Proxy startProxy(String from, String to, ServerSocket serverSocket, int port) {
        var proxy = new Proxy(this, from, to, serverSocket, port);
        proxies.add(proxy);
        proxy.open();
        return proxy;
    }

    /// Sets the conditions from `from` to `to`, for both existing and new connections.
    public void set(String from, String to, Conditions linkConditions) {
        List<ProxyConnection> toReset = List.of();
        synchronized (this) {
            conditions.put(new Link(from, to), linkConditions);
            notifyAll();
            if (linkConditions.state() == Conditions.LinkState.REFUSED) {
                toReset = connectionsBetween(from, to);
            }
        }
        toReset.forEach(ProxyConnection::reset);
    }

    /// Sets the conditions in both directions.
    public void setBetween(String first, String second, Conditions linkConditions) {
        set(first, second, linkConditions);
        set(second, first, linkConditions);
    }

    /// Removes all faults. Silenced connections resume and deliver their buffered bytes.
    public synchronized void heal() {
        conditions.clear();
        notifyAll();
    }

    /// Resets all connections between two endpoints, whichever side opened them. Buffered bytes are lost.
    public void reset(String first, String second) {
        List<ProxyConnection> toReset;
        synchronized (this) {
            toReset = connectionsBetween(first, second);
        }
        toReset.forEach(ProxyConnection::reset);
    }

    private List<ProxyConnection> connectionsBetween(String first, String second) {
        return connections.stream()
                .filter(proxyConnection -> proxyConnection.isBetween(first, second))
                .toList();
    }

    /// Returns the number of snapshot transfers to `to` started so far.
    public synchronized int snapshotsTo(String to) {
        return snapshotsTo.getOrDefault(to, 0);
    }

    /// Returns the number of snapshot transfers that the proxies aborted on purpose.
    public synchronized int abortedSnapshotCount() {
        return abortedSnapshots;
    }

    /// Waits until more than `previousCount` snapshot transfers to `to` have started. Returns false on timeout.
    public synchronized boolean awaitSnapshot(String to, int previousCount, long timeoutNanos)
            throws InterruptedException {
        long startNanos = System.nanoTime();
        while (snapshotsTo(to) <= previousCount) {
            long remainingNanos = timeoutNanos - (System.nanoTime() - startNanos);
            if (remainingNanos <= 0) {
                return false;
            }
            TimeUnit.NANOSECONDS.timedWait(this, remainingNanos);
        }
        return true;
    }

    synchronized Conditions conditionsOf(String from, String to) {
        return conditions.getOrDefault(new Link(from, to), Conditions.HEALTHY);
    }

    /// Blocks while the pipe's link is silent and the connection is open, then returns the current conditions.
    synchronized Conditions awaitOpen(ProxyConnection proxyConnection, Pipe pipe) throws InterruptedException {
        Conditions linkConditions = conditionsOf(pipe.from(), pipe.to());
        while (linkConditions.state() == Conditions.LinkState.SILENT && !proxyConnection.isClosed()) {
            wait();
            linkConditions = conditionsOf(pipe.from(), pipe.to());
        }
        return linkConditions;
    }

    String nameOf(String memberId) {
        return names.getOrDefault(memberId, UNKNOWN);
    }

    synchronized void onSnapshotStarted(String to) {
        snapshotsTo.merge(to, 1, Integer::sum);
        notifyAll();
    }

    synchronized void onSnapshotAborted() {
        abortedSnapshots++;
    }

    synchronized void onConnectionOpened(ProxyConnection proxyConnection) {
        connections.add(proxyConnection);
    }

    synchronized void onConnectionClosed(ProxyConnection proxyConnection) {
        connections.remove(proxyConnection);
        notifyAll();
    }

    /// Closes all proxies and resets all connections.
    @Override
    public void close() throws IOException {
        List<Proxy> openProxies;
        List<ProxyConnection> openConnections;
        synchronized (this) {
            openProxies = List.copyOf(proxies);
        }
        for (Proxy openProxy : openProxies) {
            openProxy.close();
        }
        synchronized (this) {
            openConnections = List.copyOf(connections);
        }
        openConnections.forEach(ProxyConnection::reset);
    }
}
