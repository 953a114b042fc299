package dev.cetera.lab.proxy;

import java.io.IOException;
import java.net.Socket;
import java.net.SocketException;
import org.jspecify.annotations.Nullable;

/// One connection through a [Proxy]: two sockets and a [Pipe] for each direction.
///
/// Thread-safe: the pipes run on their own threads, and any thread may close the connection.
final class ProxyConnection {
    private final Network network;
    private final Socket caller;
    private final Socket callee;
    private final Pipe requestPipe;
    private final Pipe responsePipe;
    private volatile boolean ended;
    private final String from;
    private final String to;
    /// The member ID from the caller's requests, or null until one has been seen.
    private volatile @Nullable String identity;

    ProxyConnection(Network network, String from, String to, Socket caller, Socket callee) {
        this.network = network;
        this.from = from;
        this.to = to;
        this.caller = caller;
        this.callee = callee;
        this.requestPipe = new Pipe(network, this, caller, callee, Pipe.Direction.REQUESTS);
        this.responsePipe = new Pipe(network, this, callee, caller, Pipe.Direction.RESPONSES);
    }

    void begin() {
        network.begun(this);
        requestPipe.begin();
        responsePipe.begin();
    }

    /// Returns the name of the endpoint that opened the connection, which is [Network#UNKNOWN] for an unidentified
    /// peer.
    String from() {
        String memberId = identity;
        return memberId == null ? from : network.nameOf(memberId);
    }

    String to() {
        return to;
    }

    boolean isBetween(String one, String other) {
        return (from().equals(one) && to.equals(other)) || (from().equals(other) && to.equals(one));
    }

    /// Records the caller's member ID, and resets the connection if that member's link is refused.
    void identify(String memberId) {
        identity = memberId;
        if (refused()) {
            reset();
        }
    }

    private boolean refused() {
        return network.now(from(), to).passage() == Conditions.LinkState.REFUSED
                || network.now(to, from()).passage() == Conditions.LinkState.REFUSED;
    }

    boolean ended() {
        return ended;
    }

    /// Called when a pipe has delivered its end of stream. Closes the connection once both pipes have.
    void pipeEnded() {
        if (requestPipe.ended() && responsePipe.ended()) {
            end();
        }
    }

    /// Closes both sockets with a TCP reset.
    void reset() {
        disableLinger(caller);
        disableLinger(callee);
        end();
    }

    private void end() {
        ended = true;
        close(caller);
        close(callee);
        network.ended(this);
        requestPipe.interrupt();
        responsePipe.interrupt();
    }

    static void reset(Socket socket) {
        disableLinger(socket);
        close(socket);
    }

    /// Sets `SO_LINGER` to zero, so that closing discards unsent data and sends a reset.
    private static void disableLinger(Socket socket) {
        try {
            socket.setSoLinger(true, 0);
        } catch (SocketException closed) {
            // Another thread has already closed the socket.
            assert socket.isClosed() : closed;
        }
    }

    private static void close(Socket socket) {
        try {
            socket.close();
        } catch (IOException e) {
            throw new IllegalStateException("cannot close a socket", e);
        }
    }
}
