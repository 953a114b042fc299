package dev.cetera.rpc.concurrency;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cetera.api.Refusal;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import org.jspecify.annotations.Nullable;

/// A call whose client may wait indefinitely for the response. Guarded by its own lock.
///
/// @param <A> the response type
final class PendingCall<A> {
    private final ServerCallStreamObserver<A> observer;

    @GuardedBy("this")
    private @Nullable QueueWaiter queueWaiter;

    @GuardedBy("this")
    private boolean cancelled;

    /// Wraps a call's observer. Must be called before the service method returns.
    PendingCall(StreamObserver<A> observer) {
        this.observer = (ServerCallStreamObserver<A>) observer;
        this.observer.setOnCancelHandler(this::onCancel);
    }

    private void onCancel() {
        QueueWaiter current;
        synchronized (this) {
            cancelled = true;
            current = queueWaiter;
        }
        if (current != null) {
            current.cancel();
        }
    }

    /// Starts the waiter, unless the client has already cancelled.
    void start(QueueWaiter waiter) {
        synchronized (this) {
            if (cancelled) {
                return;
            }
            queueWaiter = waiter;
        }
        waiter.begin();
    }

    void respond(A response) {
        if (!observer.isCancelled()) {
            observer.onNext(response);
            observer.onCompleted();
        }
    }

    /// Fails the call. As in etcd, errors of these services keep their message but have the code `UNKNOWN`. That of
    /// a limit, which etcd does not have, keeps its code too.
    void fail(Status error) {
        if (!observer.isCancelled()) {
            var text = error.getDescription();
            var status = text != null && text.startsWith(Refusal.LIMIT_EXCEEDED)
                    ? error
                    : Status.UNKNOWN.withDescription(
                            text == null ? error.getCode().toString() : text);
            observer.onError(status.asException());
        }
    }
}
