package dev.cetera.lab.load;

import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.lab.cluster.Cluster;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.locks.LockSupport;

/// A cleartext gRPC connection for one Range call at a time. It discards responses as they arrive, so that thousands of
/// connections and large responses cost the lab almost no memory. Confined to one thread at a time.
final class RangeSocket implements AutoCloseable {
    private static final String PREFACE = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";
    private static final String[] REQUEST_HEADERS = {
        ":method", "POST",
        ":scheme", "http",
        ":path", "/etcdserverpb.KV/Range",
        ":authority", "localhost",
        "content-type", "application/grpc",
        "te", "trailers"
    };

    // Frame types, flags and settings of RFC 9113
    private static final int DATA = 0;
    private static final int HEADERS = 1;
    private static final int RST_STREAM = 3;
    private static final int SETTINGS = 4;
    private static final int GOAWAY = 7;
    private static final int WINDOW_UPDATE = 8;
    private static final int END_STREAM = 1;
    private static final int ACK = 1;
    private static final int END_HEADERS = 4;
    private static final short INITIAL_WINDOW_SIZE = 4;

    /// Larger than any response, so that no window needs an update.
    private static final int WINDOW_BYTES = 1 << 30;

    private final Socket socket;
    private final ByteArrayOutputStream unsent = new ByteArrayOutputStream();
    private int nextStream = 1;
    private long nanosPerByte;

    /// @param index the number of connections that the caller has opened before
    RangeSocket(String endpoint, int index) throws IOException {
        socket = Sockets.connect(endpoint, index);
        socket.setSoTimeout(Math.toIntExact(Cluster.WAIT_TIMEOUT.toMillis()));
        socket.setTcpNoDelay(true);
        unsent.writeBytes(PREFACE.getBytes(StandardCharsets.US_ASCII));
        frame(
                SETTINGS,
                0,
                0,
                ByteBuffer.allocate(6)
                        .putShort(INITIAL_WINDOW_SIZE)
                        .putInt(WINDOW_BYTES)
                        .array());
        frame(WINDOW_UPDATE, 0, 0, ByteBuffer.allocate(4).putInt(WINDOW_BYTES).array());
        flush();
    }

    /// Keeps this side's kernel from accepting much of a response that is not read.
    void limitReceiveBuffer() throws IOException {
        socket.setReceiveBufferSize(16 << 10);
    }

    /// Makes [#receive] read at this rate.
    void limitRate(int bytesPerSecond) throws IOException {
        socket.setReceiveBufferSize(64 << 10);
        nanosPerByte = 1_000_000_000L / bytesPerSecond;
    }

    void send(RangeRequest request) throws IOException {
        var headers = new ByteArrayOutputStream();
        for (int i = 0; i < REQUEST_HEADERS.length; i++) {
            if (i % 2 == 0) {
                headers.write(0); // a literal field without indexing
            }
            headers.write(REQUEST_HEADERS[i].length());
            headers.writeBytes(REQUEST_HEADERS[i].getBytes(StandardCharsets.US_ASCII));
        }
        byte[] message = request.toByteArray();
        var data = ByteBuffer.allocate(5 + message.length)
                .put((byte) 0)
                .putInt(message.length)
                .put(message);
        frame(HEADERS, END_HEADERS, nextStream, headers.toByteArray());
        frame(DATA, END_STREAM, nextStream, data.array());
        nextStream += 2;
        flush();
    }

    /// Reads the response to the last request, and throws unless it has at least `minBytes`.
    void receive(long minBytes) throws IOException {
        var in = new DataInputStream(socket.getInputStream());
        var header = ByteBuffer.allocate(9);
        var payload = new byte[16 << 10]; // the default maximum size of a frame
        long received = 0;
        int type;
        int flags;
        do {
            in.readFully(header.array());
            int length = header.getInt(0) >>> 8;
            type = header.get(3);
            flags = header.get(4);
            in.readFully(payload, 0, length);
            LockSupport.parkNanos(length * nanosPerByte);
            received += type == DATA ? length : 0;
            if (type == SETTINGS && flags != ACK) {
                frame(SETTINGS, ACK, 0, new byte[0]);
                flush();
            } else if (type == GOAWAY || (type == RST_STREAM && header.getInt(5) == nextStream - 2)) {
                throw new IOException("the server reset a read");
            }
        } while (type != HEADERS || (flags & END_STREAM) == 0);
        if (received < minBytes) {
            throw new IOException("the server refused a read");
        }
    }

    private void frame(int type, int flags, int stream, byte[] payload) {
        unsent.writeBytes(ByteBuffer.allocate(9)
                .putInt(payload.length << 8 | type)
                .put((byte) flags)
                .putInt(stream)
                .array());
        unsent.writeBytes(payload);
    }

    private void flush() throws IOException {
        unsent.writeTo(socket.getOutputStream());
        unsent.reset();
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
