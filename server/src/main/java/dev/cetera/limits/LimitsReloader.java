package dev.cetera.limits;

import dev.cetera.logs.Log;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/// Keeps an interceptor's limits equal to the file, on the "limits" thread. It compares the contents, which also works
/// for a Kubernetes volume that swaps a symbolic link. Thread-safe.
public final class LimitsReloader implements AutoCloseable {
    private static final Log LOG = Log.of("limits");
    private static final long POLL_MILLIS = 500;

    private final Path path;
    private final LimitInterceptor interceptor;
    private final CountDownLatch closed = new CountDownLatch(1);
    private final Thread thread;

    /// Why the last reload failed, or empty.
    private volatile String lastError = "";

    // Confined to the thread

    private String appliedText;
    private String lastReadText;

    /// Loads the limits and starts to watch the file.
    ///
    /// @throws IOException if the file is invalid
    public LimitsReloader(Path path, LimitInterceptor interceptor) throws IOException {
        this.path = path;
        this.interceptor = interceptor;
        this.appliedText = LimitsFile.read(path);
        this.lastReadText = appliedText;
        apply(appliedText);
        this.thread = Thread.ofPlatform().daemon().name("limits").start(this::run);
    }

    /// Returns false while the file differs from the limits in force because it is invalid.
    public boolean isValid() {
        return lastError.isEmpty();
    }

    private void run() {
        try {
            do {
                reload();
                refresh();
            } while (!closed.await(POLL_MILLIS, TimeUnit.MILLISECONDS));
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
    }

    /// Uses new contents only when they have been read twice, so that a file in the middle of a write is not.
    private void reload() {
        try {
            var text = LimitsFile.read(path);
            if (!text.equals(lastReadText)) {
                lastReadText = text;
                return;
            }
            if (!text.equals(appliedText)) {
                apply(text);
                appliedText = text;
            }
            lastError = "";
        } catch (IOException e) {
            var reason = String.valueOf(e.getMessage());
            if (!reason.equals(lastError)) {
                LOG.error("cannot reload " + reason + "; keeping the previous limits");
            }
            lastError = reason;
        }
    }

    private void apply(String text) throws IOException {
        var limits = LimitsFile.parse(path, text);
        interceptor.setLimits(limits);
        LOG.info("loaded " + limits.size() + (limits.size() == 1 ? " limit" : " limits") + " from " + path);
    }

    private void refresh() {
        try {
            interceptor.refresh(() -> closed.getCount() == 0);
        } catch (IOException e) {
            LOG.warning("cannot measure the prefixes that have a quota: " + e.getMessage());
        }
    }

    /// Waits for a scan to end, so that the store can be closed.
    @Override
    public void close() {
        closed.countDown();
        try {
            boolean _ = thread.join(Duration.ofSeconds(5));
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
    }
}
