package dev.cetera.console.service;

import java.time.Duration;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Shares a result, or a failure, among the requests of a short time, so that more open pages cause no more load.
/// Thread-safe; the source is called by one thread at a time.
public final class Cached<T> {
    private final Duration lifetime;
    private final Supplier<T> source;
    private @Nullable Supplier<T> outcome;
    private long expiry;

    public Cached(Duration lifetime, Supplier<T> source) {
        this.lifetime = lifetime;
        this.source = source;
    }

    /// Returns the recent result, or a new one.
    public synchronized T get() {
        if (outcome == null || System.nanoTime() - expiry > 0) {
            try {
                var result = source.get();
                outcome = () -> result;
            } catch (RuntimeException e) {
                outcome = () -> {
                    throw e;
                };
            }
            expiry = System.nanoTime() + lifetime.toNanos();
        }
        return outcome.get();
    }

    /// Discards the recent result, after a change.
    public synchronized void invalidate() {
        outcome = null;
    }
}
