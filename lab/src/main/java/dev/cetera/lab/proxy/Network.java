package dev.cetera.lab.proxy;

import java.io.IOException;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/// The conditions of the links between named endpoints. Initially no link has faults.
///
/// A peer is identified from its requests. Until one of them names its sender, the sender is [#UNKNOWN].
///
/// Guarded by its own monitor.
public final class Network implements AutoCloseable {
    /// The name of an unidentified sender.
    public static final String UNKNOWN = "unknown";

    private record Pair(String from, String to) {}

    private final Map<Pair, Conditions> conditions = new HashMap<>();
    /// Endpoint names by member ID. Concurrent, unlike the other fields, because it is read for every chunk.
    private final Map<String, String> names = new ConcurrentHashMap<>();
    private final Set<ProxyConnection> connections = new HashSet<>();
    private final List<Proxy> proxies = new ArrayList<>();
    private final Map<String, Integer> snapshotsTo = new HashMap<>();
    private int abortedSnapshots;

    /// Registers `name` for the member whose hexadecimal ID is `identity`.
    public void know(String identity, String name) {
        names.put(identity.toLowerCase(Locale.ROOT), name);
    }

    /// Starts a peer proxy from `entrance` to the server `to`, which listens on the loopback `port`.
    /// [PeerRequestInspector] identifies the sender of each connection.
    public synchronized Proxy peers(String to, ServerSocket entrance, int port) {
        return proxy(UNKNOWN, to, entrance, port);
    }

    /// Starts a client proxy, like [#peers], but attributes every connection to `from`.
    public synchronized Proxy clients(String from, String to, ServerSocket entrance, int port) {
        return proxy(from, to, entrance, port);
    }

    private Proxy proxy(String from, String to, ServerSocket entrance, int port) {
        var proxy = new Proxy(this, from, to, entrance, port);
        proxies.add(proxy);
        proxy.open();
        return proxy;
    }

    /// Sets the conditions from `from` to `to`, for both existing and new connections.
    public void set(String from, String to, Conditions now) {
        List<ProxyConnection> toReset = List.of();
        synchronized (this) {
            conditions.put(new Pair(from, to), now);
            notifyAll();
            if (now.passage() == Conditions.LinkState.REFUSED) {
                toReset = between(from, to);
            }
        }
        toReset.forEach(ProxyConnection::reset);
    }

    /// Sets the conditions in both directions.
    public void setBetween(String one, String other, Conditions now) {
        set(one, other, now);
        set(other, one, now);
    }

    /// Removes all faults. Silenced connections resume and deliver their buffered bytes.
    public synchronized void heal() {
        conditions.clear();
        notifyAll();
    }

    /// Resets all connections between two endpoints, whichever side opened them. Buffered bytes are lost.
    public void reset(String one, String other) {
        List<ProxyConnection> toReset;
        synchronized (this) {
            toReset = between(one, other);
        }
        toReset.forEach(ProxyConnection::reset);
    }

    private List<ProxyConnection> between(String one, String other) {
        return connections.stream()
                .filter(proxyConnection -> proxyConnection.isBetween(one, other))
                .toList();
    }

    /// Returns the number of snapshot transfers to `to` started so far.
    public synchronized int snapshotsTo(String to) {
        return snapshotsTo.getOrDefault(to, 0);
    }

    /// Returns the number of snapshot transfers that the proxies aborted on purpose.
    public synchronized int snapshotsBroken() {
        return abortedSnapshots;
    }

    /// Waits until more than `seen` snapshot transfers to `to` have started. Returns false on timeout.
    public synchronized boolean awaitSnapshot(String to, int seen, long timeoutNanos) throws InterruptedException {
        long begin = System.nanoTime();
        while (snapshotsTo(to) <= seen) {
            long left = timeoutNanos - (System.nanoTime() - begin);
            if (left <= 0) {
                return false;
            }
            TimeUnit.NANOSECONDS.timedWait(this, left);
        }
        return true;
    }

    synchronized Conditions now(String from, String to) {
        return conditions.getOrDefault(new Pair(from, to), Conditions.FAIR);
    }

    /// Blocks while the pipe's link is silent and the connection is open, then returns the current conditions.
    synchronized Conditions awaitOpen(ProxyConnection proxyConnection, Pipe pipe) throws InterruptedException {
        Conditions now = now(pipe.from(), pipe.to());
        while (now.passage() == Conditions.LinkState.SILENT && !proxyConnection.ended()) {
            wait();
            now = now(pipe.from(), pipe.to());
        }
        return now;
    }

    String nameOf(String identity) {
        return names.getOrDefault(identity, UNKNOWN);
    }

    synchronized void snapshotBegins(String to) {
        snapshotsTo.merge(to, 1, Integer::sum);
        notifyAll();
    }

    synchronized void snapshotBroken() {
        abortedSnapshots++;
    }

    synchronized void begun(ProxyConnection proxyConnection) {
        connections.add(proxyConnection);
    }

    synchronized void ended(ProxyConnection proxyConnection) {
        connections.remove(proxyConnection);
        notifyAll();
    }

    /// Closes all proxies and resets all connections.
    @Override
    public void close() throws IOException {
        List<Proxy> openProxies;
        List<ProxyConnection> left;
        synchronized (this) {
            openProxies = List.copyOf(proxies);
        }
        for (Proxy openProxy : openProxies) {
            openProxy.close();
        }
        synchronized (this) {
            left = List.copyOf(connections);
        }
        left.forEach(ProxyConnection::reset);
    }
}
