package dev.cetera.testkit;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;

/// Allocates loopback ports that stay free while the server that owns them is down.
///
/// Kernel-assigned ports are unsuitable because they come from the ephemeral range, which outgoing connections also
/// use. Peers dial a stopped member ten times a second, so one of them would eventually take its port, or even connect
/// to itself.
public final class LoopbackPorts {
    /// Below the ephemeral ports of Linux (32768) and of IANA (49152).
    private static final int FIRST_PORT = 12_000;

    private static final int END_PORT = 32_000;

    private static final int ATTEMPTS = 1000;

    private static final int BACKLOG = 64;

    /// Ports are issued in sequence, so that a concurrent test does not get the port of a server that is down.
    private static final AtomicInteger NEXT_OFFSET =
            new AtomicInteger(ThreadLocalRandom.current().nextInt(END_PORT - FIRST_PORT));

    private LoopbackPorts() {}

    /// Returns a port on which nothing listens. It is not reserved.
    public static int freePort() {
        try (var socket = reserve()) {
            return socket.getLocalPort();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /// Binds a free port. The caller either closes the socket just before a server binds the port, or accepts
    /// connections on it.
    public static ServerSocket reserve() throws IOException {
        IOException lastError = new IOException("no free port");
        for (int i = 0; i < ATTEMPTS; i++) {
            int port = FIRST_PORT + Math.floorMod(NEXT_OFFSET.getAndIncrement(), END_PORT - FIRST_PORT);
            try {
                return new ServerSocket(port, BACKLOG, InetAddress.getLoopbackAddress());
            } catch (IOException e) {
                lastError = e;
            }
        }
        throw lastError;
    }
}
