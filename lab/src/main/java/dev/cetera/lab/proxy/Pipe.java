package dev.cetera.lab.proxy;

import java.io.IOException;
import java.net.Socket;
import java.util.Arrays;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// One direction of a [ProxyConnection]. A reader thread fills a bounded queue, and a writer thread drains it under the
/// current link conditions. A delay therefore costs no throughput, and a stalled link fills up and then applies
/// backpressure to the sender, as kernel buffers would.
final class Pipe {
    private static final int CHUNK_BYTES = 16 << 10;

    /// The queue capacity, which limits the bytes in flight to 4 MiB.
    private static final int MAX_CHUNKS = 256;

    /// The direction of a pipe. Requests flow from the side that opened the connection.
    enum Direction {
        REQUESTS,
        RESPONSES
    }

    /// A chunk and its earliest delivery time. Null `bytes` marks the end of the stream.
    private record Piece(byte @Nullable [] bytes, long dueNanos) {}

    private final Network network;
    private final ProxyConnection proxyConnection;
    private final Socket source;
    private final Socket sink;
    private final Direction direction;
    private final BlockingQueue<Piece> queue = new ArrayBlockingQueue<>(MAX_CHUNKS);
    private final Thread reader;
    private final Thread writer;
    private volatile boolean ended;

    // Reader thread only
    private final PeerRequestInspector peerRequestInspector = new PeerRequestInspector();
    private final boolean sniffs;
    private long lastDueNanos = System.nanoTime();

    // Writer thread only
    private long snapshotBytes;

    Pipe(Network network, ProxyConnection proxyConnection, Socket source, Socket sink, Direction direction) {
        this.network = network;
        this.proxyConnection = proxyConnection;
        this.source = source;
        this.sink = sink;
        this.direction = direction;
        this.sniffs = direction == Direction.REQUESTS && proxyConnection.from().equals(Network.UNKNOWN);
        this.reader = Thread.ofVirtual().name("read " + direction).unstarted(this::read);
        this.writer = Thread.ofVirtual().name("write " + direction).unstarted(this::write);
    }

    void begin() {
        reader.start();
        writer.start();
    }

    /// Returns the name of the sending endpoint.
    String from() {
        return direction == Direction.REQUESTS ? proxyConnection.from() : proxyConnection.to();
    }

    /// Returns the name of the receiving endpoint.
    String to() {
        return direction == Direction.REQUESTS ? proxyConnection.to() : proxyConnection.from();
    }

    boolean ended() {
        return ended;
    }

    void interrupt() {
        reader.interrupt();
        writer.interrupt();
    }

    private void read() {
        try {
            var in = source.getInputStream();
            byte[] buffer = new byte[CHUNK_BYTES];
            for (int n = in.read(buffer); n >= 0; n = in.read(buffer)) {
                if (sniffs) {
                    sniff(buffer, n);
                }
                queue.put(new Piece(Arrays.copyOf(buffer, n), due()));
            }
            queue.put(new Piece(null, due()));
        } catch (IOException disconnected) {
            proxyConnection.reset();
        } catch (InterruptedException closed) {
            Thread.currentThread().interrupt();
        }
    }

    private void sniff(byte[] bytes, int length) {
        peerRequestInspector.inspect(bytes, length);
        String identity = peerRequestInspector.newIdentity();
        if (identity != null) {
            proxyConnection.identify(identity);
        }
        if (peerRequestInspector.snapshotStarted()) {
            network.snapshotBegins(proxyConnection.to());
        }
    }

    private long due() {
        Conditions now = network.now(from(), to());
        long jitter = now.jitterNanos() == 0 ? 0 : ThreadLocalRandom.current().nextLong(now.jitterNanos());
        long due = System.nanoTime() + now.delayNanos() + jitter;
        lastDueNanos = due - lastDueNanos > 0 ? due : lastDueNanos;
        return lastDueNanos;
    }

    private void write() {
        try {
            var out = sink.getOutputStream();
            for (Piece piece = queue.take(); ; piece = queue.take()) {
                sleepUntil(piece.dueNanos());
                Conditions now = network.awaitOpen(proxyConnection, this);
                byte[] bytes = piece.bytes();
                if (bytes == null) {
                    sink.shutdownOutput();
                    ended = true;
                    proxyConnection.pipeEnded();
                    return;
                }
                if (now.passage() == Conditions.LinkState.REFUSED || breaksSnapshot(now, bytes.length)) {
                    proxyConnection.reset();
                    return;
                }
                out.write(bytes);
                if (now.bytesPerSecond() != Long.MAX_VALUE) {
                    TimeUnit.NANOSECONDS.sleep(bytes.length * 1_000_000_000L / now.bytesPerSecond());
                }
            }
        } catch (IOException disconnected) {
            proxyConnection.reset();
        } catch (InterruptedException closed) {
            Thread.currentThread().interrupt();
        }
    }

    private boolean breaksSnapshot(Conditions now, int length) {
        if (!peerRequestInspector.carriesSnapshot()) {
            return false;
        }
        snapshotBytes += length;
        boolean breaks = snapshotBytes > now.snapshotBytes();
        if (breaks) {
            network.snapshotBroken();
        }
        return breaks;
    }

    private static void sleepUntil(long nanos) throws InterruptedException {
        long left = nanos - System.nanoTime();
        if (left > 0) {
            TimeUnit.NANOSECONDS.sleep(left);
        }
    }
}
