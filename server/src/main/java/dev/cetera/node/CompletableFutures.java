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
    public static <T> CompletableFuture<List<T>> all(List<CompletableFuture<T>> pending) {
        return CompletableFuture.allOf(pending.toArray(CompletableFuture[]::new))
                .thenApply(_ -> pending.stream().map(CompletableFuture::join).toList());
    }

    /// Starts an operation and returns its result. A refusal becomes an [IOException] with the refusal's text.
    public static <T> CompletableFuture<T> of(Consumer<Callback<T>> operation) {
        var result = new CompletableFuture<T>();
        operation.accept(new Callback<>() {
            @Override
            public void done(T value) {
                result.complete(value);
            }

            @Override
            public void refused(Refusal why) {
                result.completeExceptionally(new IOException(why.text()));
            }
        });
        return result;
    }

    /// Runs a blocking operation on an executor, and returns its result like [#of].
    public static <T> CompletableFuture<T> on(BlockingExecutor executor, Operation<T> operation) {
        return of(callback -> executor.later(callback, () -> {
            switch (operation.run()) {
                case Outcome.Done<T>(var value) -> callback.done(value);
                case Outcome.Refused<T>(var refusal) -> callback.refused(refusal);
            }
        }));
    }

    /// Returns the exception with which a future has failed, without the wrapper of a dependent stage.
    public static Throwable cause(Throwable failed) {
        var cause = failed.getCause();
        return failed instanceof CompletionException && cause != null ? cause : failed;
    }
}
