package dev.cetera.rpc.call;

import dev.cetera.rpc.RpcLimits;
import io.grpc.Status;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// Limits how long a client may go without reading a stream that pins a read view of the store. The backend cannot
/// reuse freed pages while the view is open. Guarded by the lock of the stream's sender.
public final class StreamIdleTimeout {
    /// What such a client is told.
    public static final Status LOST =
            Status.RESOURCE_EXHAUSTED.withDescription("the client did not read the stream in time");

    private final long millis;
    private final Runnable whenLost;
    private @Nullable CompletableFuture<Boolean> limit;

    /// @param whenLost told without the lock
    public StreamIdleTimeout(long millis, Runnable whenLost) {
        this.millis = millis;
        this.whenLost = whenLost;
    }

    /// The client is waited for, from now on or since before.
    public void begin() {
        if (limit == null && millis != RpcLimits.FOR_EVER) {
            limit = new CompletableFuture<Boolean>().completeOnTimeout(true, millis, TimeUnit.MILLISECONDS);
            var _ = limit.thenAccept(lost -> {
                if (lost) {
                    whenLost.run();
                }
            });
        }
    }

    /// It takes something, or there is nothing left for it.
    public void end() {
        if (limit != null) {
            var _ = limit.complete(false);
            limit = null;
        }
    }
}
