package dev.cetera.index;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import org.jspecify.annotations.Nullable;

/// The background threads of a [BulkLoad]. Without any, tasks run when they are submitted, which is deterministic.
/// Confined to the thread that submits.
final class Workers implements AutoCloseable {
    /// More would wait for the thread that reads the backend.
    private static final int MAX_THREADS = 4;

    private final int count;
    private final @Nullable ExecutorService executor;

    Workers(int cores) {
        count = cores > 1 ? Math.min(cores, MAX_THREADS) : 0;
        executor = count == 0
                ? null
                : Executors.newFixedThreadPool(
                        count,
                        Thread.ofPlatform().name("index-rebuild-", 1).daemon().factory());
    }

    int count() {
        return count;
    }

    <T> Future<T> submit(Callable<T> task) {
        if (executor != null) {
            return executor.submit(task);
        }
        var inline = new FutureTask<>(task);
        inline.run();
        return inline;
    }

    /// Waits for a task, and returns its result or throws its exception.
    static <T> T join(Future<T> task) throws IOException {
        try {
            return task.get();
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("the rebuild of the key index was interrupted");
        } catch (ExecutionException e) {
            switch (e.getCause()) {
                case IOException cause -> throw cause;
                case RuntimeException cause -> throw cause;
                case Error cause -> throw cause;
                case null, default -> throw new IllegalStateException(e);
            }
        }
    }

    /// Waits for the submitted tasks.
    @Override
    public void close() {
        if (executor != null) {
            executor.close();
        }
    }
}
