package dev.cetera.client.transport;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/// What all who ask will be told, once. They share one future, as a copy for each would stay in memory until then;
/// so it is ended by [#give] alone, and not by what they do with it.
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
