package dev.cetera.http;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/// Keeps threads busy with something else while it is open. Shared.
public final class BusyThreads implements AutoCloseable {
    private final CompletableFuture<Void> over = new CompletableFuture<>();

    /// @param threads each is taken once
    public BusyThreads(Iterable<? extends Executor> threads) {
        threads.forEach(thread -> thread.execute(over::join));
    }

    @Override
    public void close() {
        over.complete(null);
    }
}
