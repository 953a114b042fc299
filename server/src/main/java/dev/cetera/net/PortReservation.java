package dev.cetera.net;

import java.io.Closeable;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.net.UnknownHostException;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;

/// Holds a TCP port with a socket that is bound but does not listen. The kernel refuses connections to the port, and
/// neither lets another socket listen on it nor picks it for an outgoing connection. Thread-safe.
final class PortReservation implements Closeable {
    private final SocketChannel socket;

    private PortReservation(SocketChannel socket) {
        this.socket = socket;
    }

    /// Reserves an address.
    ///
    /// @throws IOException if a server could not listen on the address
    static PortReservation of(InetSocketAddress address) throws IOException {
        if (address.isUnresolved()) {
            throw new UnknownHostException("no such host");
        }
        // Linux lets a socket with SO_REUSEADDR bind next to another reservation; only listen(2) finds the conflict.
        try (var probe = ServerSocketChannel.open()) {
            probe.setOption(StandardSocketOptions.SO_REUSEADDR, true).bind(address);
        }
        var socket = SocketChannel.open();
        try {
            // The option is needed to bind over connections in TIME_WAIT, but would let others share the port.
            socket.setOption(StandardSocketOptions.SO_REUSEADDR, true)
                    .bind(address)
                    .setOption(StandardSocketOptions.SO_REUSEADDR, false);
            return new PortReservation(socket);
        } catch (IOException | RuntimeException e) {
            try (socket) {
                throw e;
            }
        }
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
