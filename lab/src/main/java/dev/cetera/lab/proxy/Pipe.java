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
    private record Chunk(byte @Nullable [] bytes, long dueNanos) {}

    private final Network network;
    private final ProxyConnection proxyConnection;
    private final Socket source;
    private final Socket sink;
    private final Direction direction;
    private final BlockingQueue<Chunk> queue = new ArrayBlockingQueue<>(MAX_CHUNKS);
    private final Thread reader;
    private final Thread writer;
    private volatile boolean ended;

    // Reader thread only
    private final PeerRequestInspector peerRequestInspector = new PeerRequestInspector();
    private final boolean inspectsRequests;
    private long lastDueNanos = System.nanoTime();

    // Writer thread only
    private long snapshotBytes;

    Pipe(Network network, ProxyConnection proxyConnection, Socket source, Socket sink, Direction direction) {
        this.network = network;
        this.proxyConnection = proxyConnection;
        this.source = source;
        this.sink = sink;
        this.direction = direction;
        this.inspectsRequests =
                direction == Direction.REQUESTS && proxyConnection.from().equals(Network.UNKNOWN);
        this.reader = network.threads().name("read " + direction).unstarted(this::read);
        this.writer = network.threads().name("write " + direction).unstarted(this::write);
    }

    void start() {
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

    boolean isEnded() {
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
                if (inspectsRequests) {
                    inspect(buffer, n);
                }
                queue.put(new Chunk(Arrays.copyOf(buffer, n), nextDueNanos()));
            }
            queue.put(new Chunk(null, nextDueNanos()));
        } catch (IOException e) {
            proxyConnection.reset();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void inspect(byte[] bytes, int length) throws IOException {
        peerRequestInspector.inspect(bytes, length);
        String memberId = peerRequestInspector.pollSenderId();
        if (memberId != null) {
            proxyConnection.identify(memberId);
        } else if (PeerRequestInspector.hidesSender(bytes, length)) {
            proxyConnection.identifyByProcess();
        }
        if (peerRequestInspector.pollSnapshotStarted()) {
            network.onSnapshotStarted(proxyConnection.to());
        }
    }

    private long nextDueNanos() {
        Conditions conditions = network.conditionsOf(from(), to());
        long jitter =
                conditions.jitterNanos() == 0 ? 0 : ThreadLocalRandom.current().nextLong(conditions.jitterNanos());
        long dueNanos = System.nanoTime() + conditions.delayNanos() + jitter;
        lastDueNanos = dueNanos - lastDueNanos > 0 ? dueNanos : lastDueNanos;
        return lastDueNanos;
    }

    private void write() {
        try {
            var out = sink.getOutputStream();
            for (Chunk chunk = queue.take(); ; chunk = queue.take()) {
                sleepUntil(chunk.dueNanos());
                Conditions conditions = network.awaitOpen(proxyConnection, this);
                byte[] bytes = chunk.bytes();
                if (bytes == null) {
                    sink.shutdownOutput();
                    ended = true;
                    proxyConnection.onPipeEnded();
                    return;
                }
                if (conditions.state() == Conditions.LinkState.REFUSED || abortsSnapshot(conditions, bytes.length)) {
                    proxyConnection.reset();
                    return;
                }
                out.write(bytes);
                if (conditions.bytesPerSecond() != Long.MAX_VALUE) {
                    TimeUnit.NANOSECONDS.sleep(bytes.length * 1_000_000_000L / conditions.bytesPerSecond());
                }
            }
        } catch (IOException e) {
            proxyConnection.reset();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private boolean abortsSnapshot(Conditions conditions, int length) {
        if (!peerRequestInspector.carriesSnapshot()) {
            return false;
        }
        snapshotBytes += length;
        boolean aborts = snapshotBytes > conditions.snapshotBytes();
        if (aborts) {
            network.onSnapshotAborted();
        }
        return aborts;
    }

    private static void sleepUntil(long nanos) throws InterruptedException {
        long remainingNanos = nanos - System.nanoTime();
        if (remainingNanos > 0) {
            TimeUnit.NANOSECONDS.sleep(remainingNanos);
        }
    }
}
