package dev.cetera.client.transport;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// The future of a response that is derived from another response, or that takes several sequential requests.
public final class ChainedFuture<T> extends CallFuture<T> {
    private volatile @Nullable CompletableFuture<?> underWay;

    /// What `made` makes of the answer to `request`.
    public static <A, T> ChainedFuture<T> of(CompletableFuture<A> request, Function<A, T> made) {
        var pending = new ChainedFuture<T>();
        pending.then(request, answer -> pending.succeed(made.apply(answer)));
        return pending;
    }

    /// Goes on with the answer to a request; without one it fails as the request does.
    public <A> void then(CompletableFuture<A> request, Consumer<A> next) {
        then(request, next, this::fail);
    }

    /// Goes on with the answer to a request, or with why there is none. One of the two is run also when this is
    /// given up.
    public <A> void then(CompletableFuture<A> request, Consumer<A> next, Consumer<Throwable> otherwise) {
        underWay = request;
        if (isOver()) {
            request.cancel(true); // given up when there was nothing to cancel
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
        var request = underWay;
        if (request != null) {
            request.cancel(true);
        }
    }

    private static Throwable cause(Throwable failure) {
        var cause = failure.getCause();
        return failure instanceof CompletionException && cause != null ? cause : failure;
    }
}
