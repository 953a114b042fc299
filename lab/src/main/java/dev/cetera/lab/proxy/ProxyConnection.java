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
    private final Socket clientSocket;
    private final Socket targetSocket;
    private final Pipe requestPipe;
    private final Pipe responsePipe;
    private volatile boolean closed;
    private volatile String from;
    private final String to;
    /// The member ID from the caller's requests, or null until one has been seen.
    private volatile @Nullable String senderId;

    ProxyConnection(Network network, String from, String to, Socket clientSocket, Socket targetSocket) {
        this.network = network;
        this.from = from;
        this.to = to;
        this.clientSocket = clientSocket;
        this.targetSocket = targetSocket;
        this.requestPipe = new Pipe(network, this, clientSocket, targetSocket, Pipe.Direction.REQUESTS);
        this.responsePipe = new Pipe(network, this, targetSocket, clientSocket, Pipe.Direction.RESPONSES);
    }

    void start() {
        network.onConnectionOpened(this);
        requestPipe.start();
        responsePipe.start();
    }

    /// Returns the name of the endpoint that opened the connection, which is [Network#UNKNOWN] for an unidentified
    /// peer.
    String from() {
        String memberId = senderId;
        return memberId == null ? from : network.nameOf(memberId);
    }

    String to() {
        return to;
    }

    boolean isBetween(String first, String second) {
        return (from().equals(first) && to.equals(second)) || (from().equals(second) && to.equals(first));
    }

    /// Records the caller's member ID, and resets the connection if that member's link is refused.
    void identify(String memberId) {
        senderId = memberId;
        if (isRefused()) {
            reset();
        }
    }

    void identifyByProcess() throws IOException {
        if (from().equals(Network.UNKNOWN)) {
            from = network.processNameOf(clientSocket);
        }
    }

    private boolean isRefused() {
        return network.conditionsOf(from(), to).state() == Conditions.LinkState.REFUSED
                || network.conditionsOf(to, from()).state() == Conditions.LinkState.REFUSED;
    }

    boolean isClosed() {
        return closed;
    }

    /// Called when a pipe has delivered its end of stream. Closes the connection once both pipes have.
    void onPipeEnded() {
        if (requestPipe.isEnded() && responsePipe.isEnded()) {
            closeSockets();
        }
    }

    /// Closes both sockets with a TCP reset.
    void reset() {
        disableLinger(clientSocket);
        disableLinger(targetSocket);
        closeSockets();
    }

    private void closeSockets() {
        closed = true;
        close(clientSocket);
        close(targetSocket);
        network.onConnectionClosed(this);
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
        } catch (SocketException e) {
            // Another thread has already closed the socket.
            assert socket.isClosed() : e;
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
