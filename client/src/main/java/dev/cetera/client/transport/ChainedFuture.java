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
    public static <A, T> ChainedFuture<T> of(CompletableFuture<A> request, Function<A, T> mapper) {
        var result = new ChainedFuture<T>();
        result.then(request, response -> result.succeed(mapper.apply(response)));
        return result;
    }

    /// Passes the response to the callback. If the request fails, so does this future.
    public <A> void then(CompletableFuture<A> request, Consumer<A> onSuccess) {
        then(request, onSuccess, this::fail);
    }

    /// Passes the response to the first callback, or the failure to the second. One of them runs even if this future
    /// was canceled.
    public <A> void then(CompletableFuture<A> request, Consumer<A> onSuccess, Consumer<Throwable> onError) {
        inFlight = request;
        if (isDoneOrAbandoned()) {
            request.cancel(true); // canceled before the request was assigned
        }
        var unused = request.whenComplete((response, failure) -> {
            try {
                if (failure == null) {
                    onSuccess.accept(response);
                } else {
                    onError.accept(unwrap(failure));
                }
            } catch (RuntimeException | Error e) {
                fail(e);
            }
        });
    }

    @Override
    protected void cancelInFlight() {
        var request = inFlight;
        if (request != null) {
            request.cancel(true);
        }
    }

    private static Throwable unwrap(Throwable failure) {
        var cause = failure.getCause();
        return failure instanceof CompletionException && cause != null ? cause : failure;
    }
}
