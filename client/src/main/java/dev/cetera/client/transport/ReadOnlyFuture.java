package dev.cetera.client.transport;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/// A future for a one-time notification, which its consumers cannot complete or cancel. All consumers share one
/// instance, because a copy for each would stay in memory until completion. Only [#completeInternal] completes it.
public final class ReadOnlyFuture<T> extends CompletableFuture<T> {
    /// Completes the future. Later calls have no effect.
    public void completeInternal(T value) {
        super.complete(value);
    }

    @Override
    public boolean complete(T value) {
        return false;
    }

    @Override
    public boolean completeExceptionally(Throwable cause) {
        return false;
    }

    @Override
    public boolean cancel(boolean mayInterruptIfRunning) {
        return false;
    }

    /// Applies the timeout to a copy, and returns the copy.
    @Override
    public CompletableFuture<T> orTimeout(long timeout, TimeUnit unit) {
        return copy().orTimeout(timeout, unit);
    }

    /// Applies the timeout to a copy, and returns the copy.
    @Override
    public CompletableFuture<T> completeOnTimeout(T value, long timeout, TimeUnit unit) {
        return copy().completeOnTimeout(value, timeout, unit);
    }
}
