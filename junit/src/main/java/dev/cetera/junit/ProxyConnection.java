package dev.cetera.junit;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/// One connection through a proxy of the [Network], with a thread for each direction.
///
/// All peers of a member connect to the same proxy. The sender is therefore read from the header `X-Server-From`,
/// before the bytes that complete the header are forwarded.
///
/// Thread-safe.
final class ProxyConnection {
    private static final Pattern SENDER = Pattern.compile("(?i)\r\nX-Server-From: *([0-9a-f]{1,16})\r");
    private static final int BUFFER_BYTES = 16 << 10;

    /// Enough for a header that is split between two reads.
    private static final int OVERLAP_CHARS = 64;

    private final Socket clientSocket;
    private final Socket memberSocket = new Socket(Proxy.NO_PROXY);
    private final Network.Target target;
    private final Predicate<ProxyConnection> shouldForward;
    private final Thread requestThread;
    private volatile int port;
    private volatile long senderId;

    /// The last bytes of the request stream read so far. Confined to the thread that copies requests.
    private String tail = "";

    /// Creates a connection that has not been started.
    ///
    /// @param shouldForward decides after each read whether the bytes are forwarded or discarded
    ProxyConnection(Socket clientSocket, Network.Target target, Predicate<ProxyConnection> shouldForward) {
        this.clientSocket = clientSocket;
        this.target = target;
        this.shouldForward = shouldForward;
        this.requestThread = Threads.daemon("to-" + target.member(), this::run);
    }

    void start(int memberPort) {
        port = memberPort;
        requestThread.start();
    }

    private void run() {
        try (clientSocket;
                memberSocket) {
            memberSocket.connect(new InetSocketAddress(clientSocket.getLocalAddress(), port));
            memberSocket.setTcpNoDelay(true);
            clientSocket.setTcpNoDelay(true);
            var responseThread =
                    Threads.daemon("from-" + target.member(), () -> copy(memberSocket, clientSocket, false));
            responseThread.start();
            copy(clientSocket, memberSocket, target.port() == Network.Port.PEER);
            Threads.join(responseThread);
        } catch (IOException e) {
            // Both sockets are closed, which signals the failure to the caller.
        }
    }

    private void copy(Socket from, Socket to, boolean scanForSender) {
        var buffer = new byte[BUFFER_BYTES];
        try {
            var in = from.getInputStream();
            for (int length = in.read(buffer); length >= 0; length = in.read(buffer)) {
                if (scanForSender && senderId == 0) {
                    findSender(buffer, length);
                }
                if (shouldForward.test(this)) {
                    to.getOutputStream().write(buffer, 0, length);
                }
            }
            to.shutdownOutput();
        } catch (IOException e) {
            reset();
        }
    }

    /// Scans request bytes for the sender's ID. A starting member does not know its ID yet, so the header may first
    /// appear in a later request.
    private void findSender(byte[] bytes, int length) {
        var text = tail + new String(bytes, 0, length, StandardCharsets.ISO_8859_1);
        var header = SENDER.matcher(text);
        if (header.find()) {
            senderId = Long.parseUnsignedLong(header.group(1), 16);
        }
        tail = text.substring(Math.max(0, text.length() - OVERLAP_CHARS));
    }

    Network.Target target() {
        return target;
    }

    /// The ID of the member that opened the connection; 0 while it is unknown.
    long senderId() {
        return senderId;
    }

    boolean hasEnded() {
        return !requestThread.isAlive();
    }

    /// Aborts both sockets. Does not block.
    void reset() {
        for (var socket : List.of(clientSocket, memberSocket)) {
            try (socket) {
                socket.setSoLinger(true, 0);
            } catch (IOException e) {
                // Another thread has already closed the socket.
            }
        }
    }

    void join() {
        Threads.join(requestThread);
    }
}
