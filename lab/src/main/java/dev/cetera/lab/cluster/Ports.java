package dev.cetera.lab.cluster;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;

/// Allocates loopback ports that stay free while the server that owns them is down.
///
/// Kernel-assigned ports are unsuitable because they come from the ephemeral range, which outgoing connections also
/// use. Peers dial a stopped member ten times a second, so one of them would eventually take its port, or even connect
/// to itself.
public final class Ports {
    /// Below the ephemeral ports of Linux (32768) and of IANA (49152).
    private static final int FIRST = 12_000;

    private static final int END = 32_000;

    private static final int ATTEMPTS = 1000;

    private static final int BACKLOG = 64;

    /// Ports are issued in sequence, so that a concurrent test does not get the port of a server that is down.
    private static final AtomicInteger NEXT =
            new AtomicInteger(ThreadLocalRandom.current().nextInt(END - FIRST));

    private Ports() {}

    /// Binds a free port. The caller either closes the socket just before a server binds the port, or accepts
    /// connections on it.
    public static ServerSocket hold() throws IOException {
        IOException last = new IOException("no free port");
        for (int i = 0; i < ATTEMPTS; i++) {
            int port = FIRST + Math.floorMod(NEXT.getAndIncrement(), END - FIRST);
            try {
                return new ServerSocket(port, BACKLOG, InetAddress.getLoopbackAddress());
            } catch (IOException taken) {
                last = taken;
            }
        }
        throw last;
    }
}
