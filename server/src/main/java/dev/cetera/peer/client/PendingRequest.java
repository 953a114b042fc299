package dev.cetera.peer.client;

import dev.cetera.peer.client.PeerHttpClient.Failure;
import dev.cetera.peer.client.PeerHttpClient.Outcome;
import io.netty.handler.codec.http.FullHttpRequest;
import io.netty.util.concurrent.Future;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// A request that is queued or in flight. It owns its message until it completes, which it does once. Confined to the
/// event loop of its pool.
final class PendingRequest {
    final FullHttpRequest message;
    final int maxResponseBytes;
    private final Consumer<Outcome> callback;
    private boolean completed;

    /// Whether the request may be sent once more.
    boolean retryable;

    @Nullable
    Future<?> deadline;

    PendingRequest(FullHttpRequest message, int maxResponseBytes, boolean retryable, Consumer<Outcome> callback) {
        this.message = message;
        this.maxResponseBytes = maxResponseBytes;
        this.retryable = retryable;
        this.callback = callback;
    }

    void fail(String reason) {
        complete(new Failure(reason));
    }

    void complete(Outcome outcome) {
        if (completed) {
            return;
        }
        completed = true;
        if (deadline != null) {
            deadline.cancel(false);
        }
        message.release();
        callback.accept(outcome);
    }
}
