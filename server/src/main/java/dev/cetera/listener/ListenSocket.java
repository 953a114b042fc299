package dev.cetera.listener;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cetera.net.BindFailure;
import dev.cetera.net.SocketFiles;
import dev.cetera.net.StartupPort;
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
    private final MuxListener.Address address;
    private final Server server;

    @GuardedBy("this")
    private @Nullable StartupPort reservation;

    @GuardedBy("this")
    private boolean listening;

    ListenSocket(MuxListener.Address address, Server server) {
        this.address = address;
        this.server = server;
    }

    Server server() {
        return server;
    }

    /// Occupies a fixed TCP port with a [StartupPort]. Port 0, which no client knows in advance, and a Unix socket
    /// listen at once.
    synchronized void reserve() throws BindFailure {
        if (address.socket() instanceof InetSocketAddress inetAddress && inetAddress.getPort() != 0) {
            try {
                reservation = StartupPort.open(inetAddress, address.options().reusePort(), StartupPort.REFUSAL_PERIOD);
            } catch (IOException e) {
                throw bindFailure(e);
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
        } catch (IOException e) {
            throw bindFailure(e);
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
        if (reservation != null) {
            reservation.close();
            reservation = null;
        }
    }

    private BindFailure bindFailure(IOException cause) {
        return new BindFailure(SocketFiles.network(address.socket()), address.displayAddress(), cause);
    }
}
