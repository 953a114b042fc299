package dev.cetera.junit;

import dev.cetera.client.Client;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;

/// A member of a [CeteraCluster]. Its name, ID, endpoint and data stay the same across restarts.
///
/// Thread-safe: the operations of a cluster and of its members run one at a time.
public final class CeteraMember {
    /// A free port is released before the member binds it, so another process can take it in between.
    private static final int BIND_ATTEMPTS = 5;

    private final CeteraCluster cluster;
    private final Network network;
    private final String name;
    private final Path dataDir;
    private final String endpoint;
    private final String peerUrl;
    private volatile long id;
    private volatile @Nullable Server server;

    // Guarded by the cluster.
    private String directEndpoint = "";
    private int bindFailures;

    CeteraMember(CeteraCluster cluster, Network network, String name, Path directory) throws IOException {
        this.cluster = cluster;
        this.network = network;
        this.name = name;
        this.dataDir = directory.resolve(name + ".etcd");
        this.endpoint = network.listen(new Network.Target(name, Network.Port.CLIENT));
        this.peerUrl = network.listen(new Network.Target(name, Network.Port.PEER));
    }

    /// Returns the name: `m0` for the first member.
    public String name() {
        return name;
    }

    /// Returns the member ID, as in response headers and in the member list.
    public long id() {
        return id;
    }

    /// Returns the client URL, such as `http://127.0.0.1:40123`.
    public String endpoint() {
        return endpoint;
    }

    /// Returns the data directory, which is deleted with the cluster.
    public Path dataDir() {
        return dataDir;
    }

    /// Returns a client that uses only this member. The cluster closes it.
    public Client client() {
        return cluster.clientOf(List.of(endpoint));
    }

    /// Returns whether the member has been started and has not exited.
    public boolean isRunning() {
        var currentServer = server;
        // A failed start counts as running until its cause is known, so that a waiting caller receives that cause.
        return currentServer != null
                && (currentServer.isAlive() || !currentServer.serving().isDone());
    }

    /// Shuts the member down as SIGTERM does: it transfers leadership and finishes its calls. Does nothing if the
    /// member is not running.
    public void stop() {
        synchronized (cluster) {
            var currentServer = server;
            try {
                if (currentServer != null) {
                    currentServer.stop();
                }
            } finally {
                kill();
            }
        }
    }

    /// Simulates a crash: the member's connections are reset, calls in flight get no response, and leadership is
    /// not transferred. Does nothing if the member is not running.
    public void kill() {
        synchronized (cluster) {
            network.detach(name);
            var currentServer = server;
            server = null;
            if (currentServer != null) {
                currentServer.kill();
            }
        }
    }

    /// Starts the member with its existing data, stopping it first if it is running. Waits until it is ready,
    /// unless it cannot reach a majority; the call that restores the majority then waits for it.
    ///
    /// @throws IllegalStateException if the member cannot start
    public void restart() {
        synchronized (cluster) {
            cluster.requireOpen();
            stop();
            launch();
            cluster.awaitServing();
        }
    }

    /// Discards all traffic between this member and its clients until [CeteraCluster#heal]. Its peers still reach it.
    public void disconnectClients() {
        network.disconnectClients(name);
    }

    @Override
    public String toString() {
        return name;
    }

    String peerUrl() {
        return peerUrl;
    }

    /// The client URL behind the proxy, which faults do not affect. It changes with every start.
    String directEndpoint() {
        return directEndpoint;
    }

    void setId(long memberId) {
        id = memberId;
        network.registerId(name, memberId);
    }

    void launch() {
        try {
            int clientPort;
            int peerPort;
            try (var clientSocket = Network.bindFreePort();
                    var peerSocket = Network.bindFreePort()) {
                clientPort = clientSocket.getLocalPort();
                peerPort = peerSocket.getLocalPort();
            }
            directEndpoint = Network.url(clientPort);
            var flags = new ArrayList<>(List.of(
                    "--name=" + name,
                    "--data-dir=" + dataDir,
                    "--listen-client-urls=" + directEndpoint,
                    "--listen-peer-urls=" + Network.url(peerPort),
                    "--advertise-client-urls=" + endpoint,
                    "--initial-advertise-peer-urls=" + peerUrl));
            network.attach(name, clientPort, peerPort);
            server = cluster.launch(name, flags);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot start member " + name + ": " + e.getMessage(), e);
        }
    }

    /// Returns a future that completes when the server is ready or has failed. It is already complete if there is
    /// no server.
    CompletableFuture<Void> serving() {
        var currentServer = server;
        return currentServer == null ? CompletableFuture.completedFuture(null) : currentServer.serving();
    }

    /// Relaunches the member if a port was in use, and throws if its start failed for another reason.
    void checkStart() {
        try {
            serving().getNow(null);
        } catch (CompletionException e) {
            kill();
            var cause = e.getCause() == null ? e : e.getCause();
            var reason = String.valueOf(cause.getMessage());
            if (!reason.contains("address already in use") || ++bindFailures % BIND_ATTEMPTS == 0) {
                throw new IllegalStateException("cannot start member " + name + ": " + reason, cause);
            }
            launch();
        }
    }
}
