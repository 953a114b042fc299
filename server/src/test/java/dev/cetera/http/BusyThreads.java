package dev.cetera.http;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/// Keeps threads occupied until it is closed. Thread-safe.
public final class BusyThreads implements AutoCloseable {
    private final CompletableFuture<Void> closed = new CompletableFuture<>();

    /// @param threads each gets one blocking task
    public BusyThreads(Iterable<? extends Executor> threads) {
        threads.forEach(thread -> thread.execute(closed::join));
    }

    @Override
    public void close() {
        closed.complete(null);
    }
}
