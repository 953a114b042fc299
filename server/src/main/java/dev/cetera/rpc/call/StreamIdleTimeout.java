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
    public static final Status LOST =
            Status.RESOURCE_EXHAUSTED.withDescription("the client did not read the stream in time");

    private final long millis;
    private final Runnable whenLost;
    private @Nullable CompletableFuture<Boolean> timer;

    /// Creates a stopped timer.
    ///
    /// @param whenLost run on expiry, without the lock held
    public StreamIdleTimeout(long millis, Runnable whenLost) {
        this.millis = millis;
        this.whenLost = whenLost;
    }

    /// Starts the timer, unless it is already running.
    public void begin() {
        if (timer == null && millis != RpcLimits.FOR_EVER) {
            timer = new CompletableFuture<Boolean>().completeOnTimeout(true, millis, TimeUnit.MILLISECONDS);
            var _ = timer.thenAccept(lost -> {
                if (lost) {
                    whenLost.run();
                }
            });
        }
    }

    /// Stops the timer, because the client has read something or nothing is left to send.
    public void end() {
        if (timer != null) {
            var _ = timer.complete(false);
            timer = null;
        }
    }
}
