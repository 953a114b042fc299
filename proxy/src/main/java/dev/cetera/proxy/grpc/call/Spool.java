package dev.cetera.proxy.grpc.call;

import static java.nio.file.StandardOpenOption.DELETE_ON_CLOSE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;
import static java.util.concurrent.TimeUnit.SECONDS;

import dev.cetera.client.call.MessageSpool;
import dev.cetera.heap.HeapPlan;
import dev.cetera.heap.HeapPool;
import dev.cetera.heap.HeapShare;
import dev.cetera.logs.Log;
import dev.cetera.logs.WarningLimit;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/// Holds large responses in temporary files, or in a bounded part of the heap if no file can be written. The member can
/// thus finish sending at its own speed, however slowly the proxy's clients read. Each response is a [SpoolEntry].
/// Thread-safe.
public final class Spool implements MessageSpool {
    /// The size above which a response is spooled.
    private static final int THRESHOLD_BYTES = 4 << 20;

    /// The size of all files at which no more are opened.
    private static final long MAX_FILE_BYTES = 8L << 30;

    /// How long a finished response waits for its marshaller, which a canceled call never runs.
    private static final long CLAIM_TIMEOUT_SECONDS = 60;

    private static final Log LOG = Log.of("proxy/grpcproxy");
    private static final AtomicLong NEXT_ID = new AtomicLong();
    private static final Map<Long, Payload> UNCLAIMED = new ConcurrentHashMap<>();

    private final long maxMessageBytes;
    private final FileFactory files;
    private final HeapShare heapShare;
    private final AtomicLong fileBytes = new AtomicLong();
    private final AtomicLong heapBytes = new AtomicLong();
    private final WarningLimit fallbackWarnings = new WarningLimit(1, 10);
    private final WarningLimit refusalWarnings = new WarningLimit(1, 10);

    /// Whether a response has been refused since the last release.
    private volatile boolean hasRefused;

    /// Creates an empty file that has no name.
    interface FileFactory {
        FileChannel create() throws IOException;
    }

    Spool(long maxMessageBytes, FileFactory files, HeapShare heapShare) {
        this.maxMessageBytes = maxMessageBytes;
        this.files = files;
        this.heapShare = heapShare;
    }

    /// Returns a spool in the process's temporary directory.
    ///
    /// @param maxMessageBytes a larger response is left to gRPC, which rejects it
    public static Spool create(long maxMessageBytes, HeapPool pool) {
        var directory = directory(System.getProperty("java.io.tmpdir"), System.getenv("TMPDIR"));
        var spool = new Spool(
                maxMessageBytes,
                () -> FileChannel.open(
                        Files.createTempFile(directory, "cetera-proxy-", null), READ, WRITE, DELETE_ON_CLOSE),
                HeapPlan.CURRENT.newShare(HeapPlan.Budget.PROXY_RESPONSE));
        pool.add(spool.heapShare, spool.heapBytes::get);
        return spool;
    }

    /// The variable replaces the JVM's default, but not another directory that the JVM was given.
    static Path directory(String property, @Nullable String variable) {
        return Path.of(variable != null && !variable.isEmpty() && property.equals("/tmp") ? variable : property);
    }

    @Override
    public @Nullable Message open(int length) throws IOException {
        return length <= THRESHOLD_BYTES || length > maxMessageBytes ? null : new SpoolEntry(this, length);
    }

    /// Returns the message that stands for a response until [#resolve] is called.
    static byte[] placeholder(Payload response) {
        long id = NEXT_ID.incrementAndGet();
        UNCLAIMED.put(id, response);
        CompletableFuture.delayedExecutor(CLAIM_TIMEOUT_SECONDS, SECONDS).execute(() -> {
            var expired = UNCLAIMED.remove(id);
            if (expired != null) {
                expired.release();
            }
        });
        return ByteBuffer.allocate(PLACEHOLDER_BYTES).putLong(id).array();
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

    /// Returns whether further responses may need the space of those that clients do not read.
    public boolean isShortOfSpace() {
        return hasRefused || heapBytes.get() > 0 || fileBytes.get() > MAX_FILE_BYTES / 2;
    }

    /// Creates a file, which counts until [#releaseFile].
    FileChannel openFile(int bytes) throws IOException {
        if (fileBytes.get() + bytes > MAX_FILE_BYTES) {
            throw new IOException("responses use " + fileBytes.get() + " of " + MAX_FILE_BYTES + " bytes");
        }
        var file = files.create();
        fileBytes.addAndGet(bytes);
        return file;
    }

    void releaseFile(FileChannel file, int bytes) {
        fileBytes.addAndGet(-bytes);
        hasRefused = false;
        try {
            file.close();
        } catch (IOException e) {
            LOG.warning("cannot close a spool file: " + e);
        }
    }

    /// Returns a buffer in place of a file, which counts until [#releaseHeap].
    ///
    /// @throws IOException if it does not fit
    ByteBuffer allocateHeap(int bytes, IOException fileFailure) throws IOException {
        if (!heapShare.allows(heapBytes.addAndGet(bytes))) {
            releaseHeap(bytes);
            hasRefused = true;
            warn(refusalWarnings, "refusing it for lack of memory", bytes, fileFailure);
            throw new IOException("neither the proxy's temporary directory nor its heap has space", fileFailure);
        }
        warn(fallbackWarnings, "holding it in memory", bytes, fileFailure);
        return ByteBuffer.allocate(bytes);
    }

    void releaseHeap(int bytes) {
        heapBytes.addAndGet(-bytes);
        hasRefused = false;
    }

    private static void warn(WarningLimit limit, String result, int bytes, IOException cause) {
        if (limit.admit(System.nanoTime())) {
            LOG.warning("cannot spool a response of " + bytes + " bytes (" + cause + "); " + result
                    + "; set TMPDIR to a writable directory with free space, or find the clients that do not read");
        }
    }
}
