package dev.cetera.lab.load;

import com.sun.management.UnixOperatingSystemMXBean;
import java.io.IOException;
import java.io.PrintStream;
import java.lang.management.ManagementFactory;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.util.ArrayList;
import java.util.List;

/// Raw TCP connections to a local server. They are idle unless the caller writes to them.
///
/// Confined to the thread that opens them.
final class Sockets implements AutoCloseable {
    /// File descriptors reserved for this process's jars and other connections.
    private static final int RESERVED_DESCRIPTORS = 500;

    /// Connections per source address. An address has about 28,000 ephemeral ports, but other sockets need some,
    /// and a closed one stays in TIME_WAIT for a minute.
    private static final int SOCKETS_PER_ADDRESS = 10_000;

    /// Allows for SYN retransmissions after 1, 3 and 7 seconds while the server's accept queue is full.
    private static final int CONNECT_TIMEOUT_MILLIS = 10_000;

    private final List<Socket> open = new ArrayList<>();

    /// Opens `count` connections, or as many as the server accepts. Reports a shortfall to `progress`.
    Sockets(String endpoint, int count, PrintStream progress) throws IOException {
        try {
            for (int i = 0; i < count; i++) {
                open.add(connect(endpoint, i));
            }
        } catch (SocketTimeoutException _) {
            progress.println("  the server accepted " + open.size() + " of " + count + " connections");
        } catch (IOException e) {
            close();
            throw e;
        }
    }

    /// Opens a connection to a local server.
    ///
    /// @param index the number of connections that the caller has opened before
    static Socket connect(String endpoint, int index) throws IOException {
        var server = new InetSocketAddress(
                InetAddress.getLoopbackAddress(), Connections.parse(endpoint).getPort());
        byte[] sourceAddress = {127, 0, 0, (byte) (1 + index / SOCKETS_PER_ADDRESS)};
        var socket = new Socket();
        try {
            socket.bind(new InetSocketAddress(InetAddress.getByAddress(sourceAddress), 0));
            socket.connect(server, CONNECT_TIMEOUT_MILLIS);
            return socket;
        } catch (IOException e) {
            socket.close();
            throw e;
        }
    }

    /// Returns `requested`, capped by this process's file descriptor limit. Reports a shortfall to `progress`.
    static int capByFileLimit(int requested, PrintStream progress) {
        if (ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean system) {
            long files = system.getMaxFileDescriptorCount();
            int allowed = Math.clamp(files - RESERVED_DESCRIPTORS, 0, requested);
            if (allowed < requested) {
                progress.println("  " + allowed + " connections, not " + requested + ": no more than " + files
                        + " files may be open (ulimit -n)");
            }
            return allowed;
        }
        return requested;
    }

    int count() {
        return open.size();
    }

    /// Writes to one connection. Returns false if the server has closed it.
    boolean send(int index, byte[] bytes) {
        try {
            open.get(index).getOutputStream().write(bytes);
            return true;
        } catch (IOException _) {
            return false;
        }
    }

    @Override
    public void close() throws IOException {
        for (Socket socket : open) {
            socket.close();
        }
    }
}
