package dev.cetera.http.v2;

import dev.cetera.api.Refusal;
import dev.cetera.node.Callback;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Carries a member's [Refusal] through a future.
final class RefusedException extends RuntimeException {
    private static final long serialVersionUID = 1;

    private final Refusal refusal;

    RefusedException(Refusal refusal) {
        super(refusal.text(), null, false, false);
        this.refusal = refusal;
    }

    /// Starts an operation on the member and returns its result as a future. The future may complete on any of the
    /// member's threads, so dependent actions must be short.
    static <T> CompletableFuture<T> future(Consumer<Callback<T>> operation) {
        var result = new CompletableFuture<T>();
        operation.accept(new Callback<>() {
            @Override
            public void onSuccess(T value) {
                result.complete(value);
            }

            @Override
            public void onError(Refusal error) {
                result.completeExceptionally(new RefusedException(error));
            }
        });
        return result;
    }

    static Throwable unwrap(Throwable failure) {
        return failure instanceof CompletionException && failure.getCause() != null ? failure.getCause() : failure;
    }

    /// Returns the refusal with which a future failed; null for any other failure.
    static @Nullable Refusal refusalOf(Throwable failure) {
        return unwrap(failure) instanceof RefusedException exception ? exception.refusal : null;
    }
}
