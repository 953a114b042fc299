package dev.cetera.client.transport;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/// A future for a one-time notification, which its consumers cannot complete or cancel. All consumers share one
/// instance, because a copy for each would stay in memory until completion. Only [#give] completes it.
public final class ReadOnlyFuture<T> extends CompletableFuture<T> {
    /// Tells them; only the first time counts.
    public void give(T news) {
        super.complete(news);
    }

    @Override
    public boolean complete(T value) {
        return false;
    }

    @Override
    public boolean completeExceptionally(Throwable why) {
        return false;
    }

    @Override
    public boolean cancel(boolean mayInterruptIfRunning) {
        return false;
    }

    /// Ends what it returns.
    @Override
    public CompletableFuture<T> orTimeout(long time, TimeUnit unit) {
        return copy().orTimeout(time, unit);
    }

    /// Ends what it returns.
    @Override
    public CompletableFuture<T> completeOnTimeout(T value, long time, TimeUnit unit) {
        return copy().completeOnTimeout(value, time, unit);
    }
}
