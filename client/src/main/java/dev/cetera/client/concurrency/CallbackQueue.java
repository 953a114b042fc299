package dev.cetera.client.concurrency;

import dev.cetera.client.Client;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/// Runs tasks in order on the client's own threads, where they may block. It holds no thread while it is empty, and
/// never runs a task on the caller's. Thread-safe.
final class CallbackQueue implements Executor {
    private static final System.Logger LOG = System.getLogger("dev.cetera.client");

    private final Client client;
    private CompletableFuture<?> last = CompletableFuture.allOf();

    CallbackQueue(Client client) {
        this.client = client;
    }

    @Override
    public synchronized void execute(Runnable task) {
        last = last.thenRunAsync(
                () -> {
                    try {
                        task.run();
                    } catch (Throwable e) {
                        LOG.log(System.Logger.Level.ERROR, "uncaught exception in a listener", e);
                    }
                },
                next -> client.later(next, Duration.ZERO));
    }
}
