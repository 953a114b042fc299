package dev.cetera.console.service;

import java.time.Duration;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Caches a result or a failure for a short time, so that additional open pages add no load on the cluster.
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

    /// Returns the cached result, or calls the source if it has expired.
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

    /// Discards the cached result.
    public synchronized void invalidate() {
        outcome = null;
    }
}
