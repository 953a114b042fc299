package dev.cetera.proxy.grpc.call;

import static java.nio.file.StandardOpenOption.DELETE_ON_CLOSE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;
import static java.util.concurrent.TimeUnit.SECONDS;

import dev.cetera.client.call.MessageSpool;
import dev.cetera.logs.Log;
import java.io.IOException;
import java.lang.ref.Cleaner;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/// Holds large responses in temporary files, which have no name and are mapped into memory. Such a response is a
/// [Payload] that takes no heap, and its file is freed when it is garbage collected. The member can thus
/// finish sending at its own speed, however slowly the proxy's clients read. Thread-safe.
public final class Spool implements MessageSpool {
    /// The size above which a response is spooled.
    private static final int THRESHOLD_BYTES = 4 << 20;

    /// The size of all files of the process at which no more are opened.
    private static final long MAX_BYTES = 8L << 30;

    /// The files grow by this much between two forced garbage collections; they put no pressure on the heap.
    private static final long GC_INTERVAL_BYTES = 512 << 20;

    /// How long a finished response waits for its marshaller, which a canceled call never runs.
    private static final long CLAIM_TIMEOUT_SECONDS = 60;

    private static final Log LOG = Log.of("proxy/grpcproxy");
    private static final AtomicLong BYTES_IN_USE = new AtomicLong();
    private static final AtomicLong TOTAL_BYTES_SPOOLED = new AtomicLong();
    private static final AtomicLong NEXT_ID = new AtomicLong();
    private static final Map<Long, Payload> UNCLAIMED = new ConcurrentHashMap<>();

    private final long maxMessageBytes;

    /// @param maxMessageBytes a larger response is left to gRPC, which rejects it
    public Spool(long maxMessageBytes) {
        this.maxMessageBytes = maxMessageBytes;
    }

    @Override
    public @Nullable Message open(int length) {
        if (length <= THRESHOLD_BYTES || length > maxMessageBytes) {
            return null;
        }
        try {
            return new SpoolFile(length);
        } catch (IOException e) {
            LOG.warning("cannot spool a response of " + length + " bytes: " + e
                    + "; free space in java.io.tmpdir, or find the clients that do not read");
            return null;
        }
    }

    /// Returns the response for which a received message stands. No protobuf message starts with a zero byte.
    static Payload resolve(Payload received) {
        boolean isPlaceholder = received.size() == PLACEHOLDER_BYTES && received.byteAt(0) == 0;
        var spooled = isPlaceholder ? UNCLAIMED.remove(received.buffer().getLong()) : received;
        if (spooled == null) {
            throw new IllegalStateException("a spooled response has expired");
        }
        return spooled;
    }

    /// One response that is being written. Confined to one thread.
    static final class SpoolFile implements Message {
        private static final Cleaner CLEANER = Cleaner.create();

        private final FileChannel channel;
        private final long reservedBytes;

        /// @param maxBytes the most that will be written
        SpoolFile(long maxBytes) throws IOException {
            long totalBytes = TOTAL_BYTES_SPOOLED.addAndGet(maxBytes);
            if (totalBytes / GC_INTERVAL_BYTES != (totalBytes - maxBytes) / GC_INTERVAL_BYTES
                    && BYTES_IN_USE.get() > 0) {
                System.gc();
            }
            if (BYTES_IN_USE.get() + maxBytes > MAX_BYTES) {
                throw new IOException("responses use " + BYTES_IN_USE.get() + " of " + MAX_BYTES + " bytes");
            }
            channel = FileChannel.open(Files.createTempFile("cetera-proxy-", null), READ, WRITE, DELETE_ON_CLOSE);
            reservedBytes = maxBytes;
            BYTES_IN_USE.addAndGet(maxBytes);
        }

        @Override
        public void write(ByteBuffer bytes) throws IOException {
            while (bytes.hasRemaining()) {
                var _ = channel.write(bytes);
            }
        }

        /// Closes the file and returns its content.
        Payload map() throws IOException {
            var mapped = channel.map(FileChannel.MapMode.READ_ONLY, 0, channel.position());
            channel.close();
            long reserved = reservedBytes;
            CLEANER.register(mapped, () -> BYTES_IN_USE.addAndGet(-reserved));
            return new Payload(mapped);
        }

        @Override
        public byte[] finish() throws IOException {
            long id = NEXT_ID.incrementAndGet();
            UNCLAIMED.put(id, map());
            CompletableFuture.delayedExecutor(CLAIM_TIMEOUT_SECONDS, SECONDS).execute(() -> UNCLAIMED.remove(id));
            return ByteBuffer.allocate(PLACEHOLDER_BYTES).putLong(id).array();
        }

        /// Does nothing after [#map].
        @Override
        public void discard() {
            if (channel.isOpen()) {
                BYTES_IN_USE.addAndGet(-reservedBytes);
                try {
                    channel.close();
                } catch (IOException e) {
                    LOG.warning("cannot close a spool file: " + e);
                }
            }
        }
    }
}
