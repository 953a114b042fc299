package dev.cetera.console.service;

import java.time.Duration;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Caches a result or a failure for a short time, so that additional open pages add no load on the cluster.
/// Thread-safe; the source is called by one thread at a time.
public final class Cached<T> {
    private final Duration lifetime;
    private final Supplier<T> source;
    private @Nullable Supplier<T> cached;
    private long expiresAtNanos;

    public Cached(Duration lifetime, Supplier<T> source) {
        this.lifetime = lifetime;
        this.source = source;
    }

    /// Returns the cached result, or calls the source if it has expired.
    public synchronized T get() {
        if (cached == null || System.nanoTime() - expiresAtNanos > 0) {
            try {
                var result = source.get();
                cached = () -> result;
            } catch (RuntimeException e) {
                cached = () -> {
                    throw e;
                };
            }
            expiresAtNanos = System.nanoTime() + lifetime.toNanos();
        }
        return cached.get();
    }

    /// Discards the cached result.
    public synchronized void invalidate() {
        cached = null;
    }
}
