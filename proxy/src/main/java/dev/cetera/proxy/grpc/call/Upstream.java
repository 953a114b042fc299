package dev.cetera.proxy.grpc.call;

import dev.cetera.api.Refusal;
import dev.cetera.client.call.CallFailure;
import dev.cetera.client.call.CallSettings;
import dev.cetera.client.call.RetryPolicy;
import dev.cetera.client.call.StreamCall;
import dev.cetera.client.raw.RawClient;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/// Sends the proxy's calls to the members over the client's transport. A request that may have reached a member is
/// never retried; that is left to the proxy's clients. Thread-safe.
public final class Upstream {
    private final RawClient client;

    /// Receives the events of an upstream stream, on the executor passed to [Upstream#open].
    public interface StreamObserver<A> {
        /// Called when the stream is ready to accept requests.
        void onOpen();

        void onMessage(A message);

        void onClose(Status status);
    }

    public Upstream(RawClient client) {
        this.client = client;
    }

    /// Sends a request as soon as a member is connected. Canceling the future cancels the call.
    /// [Status#fromThrowable] returns the status of a failure.
    public <Q, A> CompletableFuture<A> call(MethodDescriptor<Q, A> method, Q request, CallSettings settings) {
        return client.call(
                method,
                request,
                RetryPolicy.IF_NOT_SENT,
                settings,
                failure -> status(failure).asRuntimeException());
    }

    /// Opens a stream as soon as a member is connected. The observer is notified of the opening before any message.
    ///
    /// @param failedStream an earlier stream whose member should be avoided, or null
    /// @param executor must run tasks serially, and start none before the current task has returned
    public <Q, A> StreamCall<Q, A> open(
            MethodDescriptor<Q, A> method,
            CallSettings settings,
            @Nullable StreamCall<?, ?> failedStream,
            Executor executor,
            StreamObserver<A> observer) {
        return client.open(method, settings, failedStream, new StreamCall.Listener<>() {
            @Override
            public void onOpen(StreamCall<Q, A> stream, String endpoint) {
                executor.execute(observer::onOpen);
            }

            @Override
            public void onMessage(StreamCall<Q, A> stream, A message) {
                executor.execute(() -> observer.onMessage(message));
            }

            @Override
            public void onClose(StreamCall<Q, A> stream, @Nullable CallFailure failure) {
                executor.execute(() -> observer.onClose(failure == null ? Status.OK : status(failure)));
            }
        });
    }

    private static Status status(CallFailure failure) {
        return failure.origin() == CallFailure.Origin.CLOSED ? Refusal.STOPPED.status() : failure.status();
    }

    /// Returns whether a long-lived stream ended because its member or connection went away, rather than being
    /// rejected.
    public static boolean isConnectionLoss(Status status) {
        return switch (status.getCode()) {
            case OK, CANCELLED, INTERNAL -> true;
            case UNAVAILABLE -> !Refusal.NO_LEADER.text().equals(status.getDescription());
            default -> false;
        };
    }
}
