package dev.cetera.lab.client;

import dev.cetera.testkit.Await;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;

/// A proxy for one port that can delay requests. On command it stalls the existing connections, as a suspended member
/// would. On a second command it forwards their buffered requests, but not the cancellations that clients sent since.
/// Later connections are not stalled.
final class StallingProxy implements AutoCloseable {
    private static final int PREFACE_BYTES = 24;
    private static final int FRAME_HEADER_BYTES = 9;
    private static final int DATA = 0;
    private static final int HEADERS = 1;
    private static final int RST_STREAM = 3;
    private static final int GOAWAY = 7;
    private static final int END_STREAM = 1;

    private final ServerSocket serverSocket = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    private final List<Connection> connections = new CopyOnWriteArrayList<>();
    private final int port;

    StallingProxy(int port) throws IOException {
        this.port = port;
        Thread.ofVirtual().start(() -> {
            while (!serverSocket.isClosed()) {
                try {
                    connections.add(new Connection(serverSocket.accept()));
                } catch (IOException e) {
                    return;
                }
            }
        });
    }

    String endpoint() {
        return "http://127.0.0.1:" + serverSocket.getLocalPort();
    }

    void stall() {
        connections.forEach(connection -> connection.requestGate = new CountDownLatch(1));
    }

    /// Stalls the existing connections in both directions.
    void stallBothDirections() {
        connections.forEach(connection -> connection.responseGate = new CountDownLatch(1));
        stall();
    }

    /// Resumes forwarding for a client that still uses its stalled connection.
    void resume() {
        connections.forEach(connection -> {
            connection.requestGate.countDown();
            connection.responseGate.countDown();
        });
    }

    /// Resumes forwarding, and waits until every delayed request has a response and the client has closed each
    /// connection on which one was delayed.
    void resumeAbandoned(Duration timeout) {
        resume();
        Await.await(
                "all that came late is answered",
                timeout,
                () -> connections.stream()
                        .allMatch(connection -> connection.isDrained
                                && connection.completedStreams.containsAll(connection.delayedStreams)));
    }

    @Override
    public void close() throws IOException {
        serverSocket.close();
        for (var connection : connections) {
            connection.clientSocket.close();
            connection.memberSocket.close();
        }
    }

    private record Frame(byte[] bytes) {
        int type() {
            return bytes[3];
        }

        int streamId() {
            return ByteBuffer.wrap(bytes).getInt(5);
        }

        boolean endsStream() {
            return type() == RST_STREAM || ((type() == DATA || type() == HEADERS) && (bytes[4] & END_STREAM) != 0);
        }

        static Frame read(DataInputStream in) throws IOException {
            var header = in.readNBytes(FRAME_HEADER_BYTES);
            if (header.length < FRAME_HEADER_BYTES) {
                throw new IOException("the connection has ended");
            }
            int length = ByteBuffer.wrap(header).getInt() >>> 8;
            var buffer = ByteBuffer.allocate(FRAME_HEADER_BYTES + length).put(header);
            in.readFully(buffer.array(), FRAME_HEADER_BYTES, length);
            return new Frame(buffer.array());
        }
    }

    private final class Connection {
        private final Socket clientSocket;
        private final Socket memberSocket;
        private final BlockingQueue<Frame> pendingFrames = new LinkedBlockingQueue<>();
        private final Set<Integer> delayedStreams = ConcurrentHashMap.newKeySet();
        private final Set<Integer> completedStreams = ConcurrentHashMap.newKeySet();
        private volatile CountDownLatch requestGate = new CountDownLatch(0);
        private volatile CountDownLatch responseGate = new CountDownLatch(0);
        private volatile boolean isDrained = true;

        Connection(Socket clientSocket) throws IOException {
            this.clientSocket = clientSocket;
            this.memberSocket = new Socket(InetAddress.getLoopbackAddress(), port);
            Thread.ofVirtual().start(this::readRequests);
            Thread.ofVirtual().start(this::forwardRequests);
            Thread.ofVirtual().start(this::forwardResponses);
        }

        private void readRequests() {
            try {
                var in = new DataInputStream(new BufferedInputStream(clientSocket.getInputStream()));
                memberSocket.getOutputStream().write(in.readNBytes(PREFACE_BYTES));
                while (true) {
                    var frame = Frame.read(in);
                    if (requestGate.getCount() > 0) {
                        isDrained = false;
                        if (frame.type() == RST_STREAM || frame.type() == GOAWAY) {
                            continue;
                        }
                        if (frame.endsStream()) {
                            delayedStreams.add(frame.streamId());
                        }
                    }
                    pendingFrames.add(frame);
                }
            } catch (IOException e) {
                pendingFrames.add(new Frame(new byte[0]));
            }
        }

        private void forwardRequests() {
            try {
                for (var frame = pendingFrames.take(); frame.bytes.length > 0; frame = pendingFrames.take()) {
                    requestGate.await();
                    memberSocket.getOutputStream().write(frame.bytes);
                }
                requestGate.await();
                isDrained = true; // the socket stays open for the member's responses
            } catch (IOException | InterruptedException e) {
                isDrained = true;
            }
        }

        private void forwardResponses() {
            try {
                var in = new DataInputStream(new BufferedInputStream(memberSocket.getInputStream()));
                var clientOutput = new ClientOutput(clientSocket.getOutputStream());
                while (true) {
                    var frame = Frame.read(in);
                    if (frame.endsStream()) {
                        completedStreams.add(frame.streamId());
                    }
                    responseGate.await();
                    clientOutput.write(frame.bytes);
                }
            } catch (IOException | InterruptedException e) {
                completedStreams.addAll(delayedStreams);
            }
        }
    }

    /// Discards writes once the client has disconnected.
    private static final class ClientOutput {
        private final OutputStream out;
        private boolean isDisconnected;

        ClientOutput(OutputStream out) {
            this.out = out;
        }

        void write(byte[] bytes) {
            try {
                if (!isDisconnected) {
                    out.write(bytes);
                }
            } catch (IOException e) {
                isDisconnected = true;
            }
        }
    }
}
