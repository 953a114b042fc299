package dev.cetera.client.transport;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// The future of a response that is derived from another response, or that takes several sequential requests.
public final class ChainedFuture<T> extends CallFuture<T> {
    private volatile @Nullable CompletableFuture<?> inFlight;

    /// Returns a future of the mapped response to `request`. Canceling it cancels the request.
    public static <A, T> ChainedFuture<T> of(CompletableFuture<A> request, Function<A, T> made) {
        var pending = new ChainedFuture<T>();
        pending.then(request, answer -> pending.succeed(made.apply(answer)));
        return pending;
    }

    /// Passes the response to the callback. If the request fails, so does this future.
    public <A> void then(CompletableFuture<A> request, Consumer<A> next) {
        then(request, next, this::fail);
    }

    /// Passes the response to the first callback, or the failure to the second. One of them runs even if this future
    /// was canceled.
    public <A> void then(CompletableFuture<A> request, Consumer<A> next, Consumer<Throwable> otherwise) {
        inFlight = request;
        if (isOver()) {
            request.cancel(true); // canceled before the request was assigned
        }
        var unused = request.whenComplete((answer, failure) -> {
            try {
                if (failure == null) {
                    next.accept(answer);
                } else {
                    otherwise.accept(cause(failure));
                }
            } catch (RuntimeException | Error e) {
                fail(e);
            }
        });
    }

    @Override
    protected void giveUp() {
        var request = inFlight;
        if (request != null) {
            request.cancel(true);
        }
    }

    private static Throwable cause(Throwable failure) {
        var cause = failure.getCause();
        return failure instanceof CompletionException && cause != null ? cause : failure;
    }
}
