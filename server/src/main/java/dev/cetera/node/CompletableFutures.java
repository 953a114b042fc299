package dev.cetera.node;

import dev.cetera.api.Refusal;
import dev.cetera.mvcc.Outcome;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;

/// Adapts between futures and lists or callbacks. Stateless.
public final class CompletableFutures {
    /// An operation that may block on the disk.
    @FunctionalInterface
    public interface Operation<T> {
        Outcome<T> run() throws IOException;
    }

    private CompletableFutures() {}

    /// Returns the future of all results, in order.
    public static <T> CompletableFuture<List<T>> all(List<CompletableFuture<T>> futures) {
        return CompletableFuture.allOf(futures.toArray(CompletableFuture[]::new))
                .thenApply(_ -> futures.stream().map(CompletableFuture::join).toList());
    }

    /// Starts an operation and returns its result. A refusal becomes an [IOException] with the refusal's text.
    public static <T> CompletableFuture<T> of(Consumer<Callback<T>> operation) {
        var result = new CompletableFuture<T>();
        operation.accept(new Callback<>() {
            @Override
            public void onSuccess(T value) {
                result.complete(value);
            }

            @Override
            public void onError(Refusal refusal) {
                result.completeExceptionally(new IOException(refusal.text()));
            }
        });
        return result;
    }

    /// Runs a blocking operation on an executor, and returns its result like [#of].
    public static <T> CompletableFuture<T> runOn(BlockingExecutor executor, Operation<T> operation) {
        return of(callback -> executor.submit(callback, () -> {
            switch (operation.run()) {
                case Outcome.Success<T>(var value) -> callback.onSuccess(value);
                case Outcome.Refused<T>(var refusal) -> callback.onError(refusal);
            }
        }));
    }

    /// Returns the exception with which a future has failed, without the wrapper of a dependent stage.
    public static Throwable unwrap(Throwable error) {
        var cause = error.getCause();
        return error instanceof CompletionException && cause != null ? cause : error;
    }
}
