package dev.cetera.rpc.call;

import dev.cetera.rpc.RpcLimits;
import io.grpc.Status;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// Limits how long a client may go without reading a stream that pins a read view of the store. The backend cannot
/// reuse freed pages while the view is open. Guarded by the lock of the stream's sender.
public final class StreamIdleTimeout {
    /// The status with which a stalled stream is closed.
    public static final Status TIMED_OUT =
            Status.RESOURCE_EXHAUSTED.withDescription("the client did not read the stream in time");

    private final long timeoutMillis;
    private final Runnable onTimeout;
    private @Nullable CompletableFuture<Boolean> timer;

    /// Creates a stopped timer.
    ///
    /// @param onTimeout run on expiry, without the lock held
    public StreamIdleTimeout(long timeoutMillis, Runnable onTimeout) {
        this.timeoutMillis = timeoutMillis;
        this.onTimeout = onTimeout;
    }

    /// Starts the timer, unless it is already running.
    public void start() {
        if (timer == null && timeoutMillis != RpcLimits.NO_TIMEOUT) {
            timer = new CompletableFuture<Boolean>().completeOnTimeout(true, timeoutMillis, TimeUnit.MILLISECONDS);
            var _ = timer.thenAccept(expired -> {
                if (expired) {
                    onTimeout.run();
                }
            });
        }
    }

    /// Stops the timer, because the client has read something or nothing is left to send.
    public void stop() {
        if (timer != null) {
            var _ = timer.complete(false);
            timer = null;
        }
    }
}
