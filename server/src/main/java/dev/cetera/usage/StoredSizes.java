package dev.cetera.usage;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.cetera.api.ceterapb.StoredPrefix;
import dev.cetera.api.ceterapb.TopResponse;
import dev.cetera.logs.Log;
import dev.cetera.mvcc.KeySizes;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/// Finds the largest prefixes by a scan of the key index. Scans run only on demand, and for at most a twentieth of the
/// time, so a large store reports an older result. Guarded by its own lock.
public final class StoredSizes implements AutoCloseable {
    private static final Log LOG = Log.of("usage");
    private static final int SKETCH_SIZE = 2048;
    private static final int PAUSE_FACTOR = 19;

    /// How long a report waits for a running scan before it uses the previous result.
    private static final long WAIT_MILLIS = 1_000;

    private final KeySizes sizes;
    private final Prefixes prefixes;
    private volatile TopResponse latest = TopResponse.getDefaultInstance();
    private volatile long nextScanNanos = System.nanoTime();
    private volatile boolean closed;

    @GuardedBy("this")
    private CompletableFuture<?> scan = CompletableFuture.completedFuture(null);

    public StoredSizes(KeySizes sizes, Prefixes prefixes) {
        this.sizes = sizes;
        this.prefixes = prefixes;
    }

    /// Returns a response that has only the stored prefixes and their revision. The future never fails.
    synchronized CompletableFuture<TopResponse> report() {
        if (scan.isDone() && !closed && System.nanoTime() - nextScanNanos >= 0) {
            scan = CompletableFuture.runAsync(
                    this::refresh,
                    task -> Thread.ofPlatform().daemon().name("usage-scan").start(task));
        }
        return scan.copy().orTimeout(WAIT_MILLIS, TimeUnit.MILLISECONDS).handle((_, _) -> latest);
    }

    private void refresh() {
        long startNanos = System.nanoTime();
        try (var keys = sizes.scan(new byte[0])) {
            var report = TopResponse.newBuilder().setStoredRevision(keys.revision());
            HeavyHitters.top(List.of(sum(keys)), LoadWindow.REPORTED_ENTRIES)
                    .forEach((prefix, values) -> report.addStored(StoredPrefix.newBuilder()
                            .setPrefix(prefix)
                            .setKeys(values[0])
                            .setBytes(values[1])));
            if (!closed) {
                latest = report.build();
            }
        } catch (IOException e) {
            LOG.warning("cannot measure the stored prefixes: " + e.getMessage());
        }
        long endNanos = System.nanoTime();
        nextScanNanos = endNanos + PAUSE_FACTOR * (endNanos - startNanos);
    }

    /// Sums each run of keys with the same prefix before it is added to the sketches.
    private HeavyHitters<ByteString> sum(KeySizes.Scan keys) throws IOException {
        var sums = new HeavyHitters<ByteString>(2, SKETCH_SIZE);
        var current = ByteString.EMPTY;
        long count = 0;
        long bytes = 0;
        while (!closed && keys.next()) {
            var prefix = prefixes.of(UnsafeByteOperations.unsafeWrap(keys.key()));
            if (!prefix.equals(current)) {
                sums.add(current, count, bytes);
                current = Prefixes.copy(prefix);
                count = 0;
                bytes = 0;
            }
            count++;
            bytes += keys.size();
        }
        sums.add(current, count, bytes);
        return sums;
    }

    /// Ends a running scan, so that the store can be closed.
    @Override
    public synchronized void close() {
        closed = true;
        var _ = scan.handle((_, _) -> latest).join();
    }
}
