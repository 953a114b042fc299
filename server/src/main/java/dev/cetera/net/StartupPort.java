package dev.cetera.net;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cetera.logs.Log;
import dev.cetera.version.StartupResponse;
import java.io.Closeable;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.StandardSocketOptions;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// Occupies a client port until the member serves, and makes clients fail over instead of waiting.
///
/// The port first refuses connections, so that after an ordinary start an open port means a member that serves. If the
/// start takes longer, it accepts them, because a TCP probe may have to succeed before the rest of the quorum is
/// started. Each connection then gets the [StartupResponse], or is closed if it uses TLS or HTTP/2.
///
/// Thread-safe.
public final class StartupPort implements Closeable {
    /// How long connections are refused. It covers a restart and an election at the default timeouts.
    public static final Duration REFUSAL_PERIOD = Duration.ofSeconds(3);

    private static final Log LOG = Log.of("embed");

    /// Further connections are closed without a response.
    private static final int MAX_CONNECTIONS = 64;

    private static final int BACKLOG = 1024;
    private static final int TIMEOUT_MILLIS = 1000;
    private static final int ACCEPT_RETRY_MILLIS = 100;

    private final InetSocketAddress address;
    private final boolean shared;
    private final CountDownLatch closed = new CountDownLatch(1);
    private final Semaphore connectionPermits = new Semaphore(MAX_CONNECTIONS);
    private final CompletableFuture<Void> stopped = new CompletableFuture<>();

    /// The reservation, and later the listening socket.
    @GuardedBy("this")
    private @Nullable Closeable socket;

    private StartupPort(InetSocketAddress address, boolean shared) throws IOException {
        this.address = address;
        this.shared = shared;
        this.socket = shared ? null : PortReservation.of(address);
    }

    /// Occupies an address.
    ///
    /// @param shared whether other processes may listen on the port too; it is left alone if one does
    /// @param refusalPeriod how long connections are refused
    /// @throws IOException if the port is not shared and a server could not listen on it
    public static StartupPort open(InetSocketAddress address, boolean shared, Duration refusalPeriod)
            throws IOException {
        var port = new StartupPort(address, shared);
        Thread.ofPlatform().name("startup-port").daemon().start(() -> port.run(refusalPeriod));
        return port;
    }

    private void run(Duration refusalPeriod) {
        try {
            var server = closed.await(refusalPeriod.toNanos(), TimeUnit.NANOSECONDS) ? null : listen();
            while (server != null && !server.isClosed()) {
                accept(server);
            }
        } catch (IOException e) {
            if (!shared) {
                LOG.warning("cannot listen on " + address + " while the member starts (" + e.getMessage() + ")");
            }
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        } finally {
            stopped.complete(null);
        }
    }

    /// Replaces the reservation with a listening socket. Returns null if the port was closed.
    private synchronized @Nullable ServerSocket listen() throws IOException {
        if (closed.getCount() == 0) {
            return null;
        }
        // A shared port is reserved only now, which fails if another process serves it.
        (socket == null ? PortReservation.of(address) : socket).close();
        var server = new ServerSocket();
        socket = server;
        server.setReuseAddress(true);
        if (shared) {
            server.setOption(StandardSocketOptions.SO_REUSEPORT, true);
        }
        server.bind(address, BACKLOG);
        return server;
    }

    private void accept(ServerSocket server) throws InterruptedException {
        try {
            var connection = server.accept();
            if (connectionPermits.tryAcquire()) {
                Thread.ofVirtual().name("startup-response").start(() -> respond(connection));
            } else {
                connection.close();
            }
        } catch (IOException _) {
            // The port was closed, or the process has no free file descriptor.
            boolean _ = closed.await(ACCEPT_RETRY_MILLIS, TimeUnit.MILLISECONDS);
        }
    }

    private void respond(Socket connection) {
        try (connection) {
            connection.setSoTimeout(TIMEOUT_MILLIS);
            var in = connection.getInputStream();
            var prefix = in.readNBytes(StartupResponse.REQUEST_BYTES);
            if (prefix.length > 0 && !StartupResponse.isOmittedFor(prefix)) {
                connection.getOutputStream().write(StartupResponse.encode(/* withBody= */ prefix[0] != 'H'));
            }
            connection.shutdownOutput();
            // Closing with unread input would reset the connection, and the client could lose the response.
            long deadline = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(TIMEOUT_MILLIS);
            var discarded = new byte[8192];
            while (in.read(discarded) >= 0 && System.nanoTime() - deadline < 0) {}
        } catch (IOException _) {
            // The client is silent or gone.
        } finally {
            connectionPermits.release();
        }
    }

    /// Releases the port. Another socket can be bound to it when this method returns.
    @Override
    public void close() {
        synchronized (this) {
            closed.countDown();
            try (var _ = socket) {
                socket = null;
            } catch (IOException e) {
                LOG.warning("cannot release " + address + " (" + e.getMessage() + ")");
            }
        }
        // The kernel keeps the socket until the thread has returned from accept(2).
        stopped.join();
    }
}
