package dev.cetera.listener;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cetera.logs.Log;
import dev.cetera.net.BindFailure;
import dev.cetera.net.PortReservation;
import dev.cetera.net.SocketFiles;
import io.grpc.Server;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// One address of a [MuxListener] and its server. The address may be reserved first and listened on later.
///
/// Guarded by `this`.
final class ListenSocket {
    private static final Log LOG = Log.of("embed");

    private final MuxListener.Address address;
    private final Server server;

    @GuardedBy("this")
    private @Nullable PortReservation reservation;

    @GuardedBy("this")
    private boolean listening;

    ListenSocket(MuxListener.Address address, Server server) {
        this.address = address;
        this.server = server;
    }

    Server server() {
        return server;
    }

    /// Reserves a fixed TCP port. Port 0, which no client knows in advance, and a Unix socket listen at once. A
    /// port that is to be shared with other sockets is not reserved.
    synchronized void reserve() throws BindFailure {
        if (address.socket() instanceof InetSocketAddress fixed && fixed.getPort() != 0) {
            try {
                reservation = address.options().reusePort() ? null : PortReservation.of(fixed);
            } catch (IOException failed) {
                throw failure(failed);
            }
        } else {
            listen();
        }
    }

    /// Starts to accept connections, unless it already does or was shut down.
    synchronized void listen() throws BindFailure {
        if (listening || server.isShutdown()) {
            return;
        }
        release();
        try {
            SocketFiles.prepare(address.socket());
            var _ = server.start();
            listening = true;
        } catch (IOException failed) {
            throw failure(failed);
        }
    }

    synchronized List<? extends SocketAddress> addresses() {
        return listening ? server.getListenSockets() : List.of(address.socket());
    }

    /// Stops accepting connections.
    synchronized void shutdown() {
        release();
        server.shutdown();
    }

    @GuardedBy("this")
    private void release() {
        try (var _ = reservation) {
            reservation = null;
        } catch (IOException failed) {
            LOG.warning("cannot release " + address.shown() + " (" + failed.getMessage() + ")");
        }
    }

    private BindFailure failure(IOException cause) {
        return new BindFailure(SocketFiles.network(address.socket()), address.shown(), cause);
    }
}
