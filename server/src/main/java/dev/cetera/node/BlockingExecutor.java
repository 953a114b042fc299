package dev.cetera.node;

import dev.cetera.api.Refusal;
import java.io.IOException;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;

/// Runs client operations that may take long: large ranges, hashes, snapshots and defragmentation. The underlying
/// executor may reject a job, which keeps its queue bounded.
///
/// Thread-safe.
public final class BlockingExecutor {
    /// A job that does file I/O.
    @FunctionalInterface
    public interface Job {
        void run() throws IOException;
    }

    private final Executor executor;
    private final Consumer<Throwable> onFatalError;
    private volatile boolean closed;

    /// @param onFatalError called with an error after which the member cannot safely continue
    public BlockingExecutor(Executor executor, Consumer<Throwable> onFatalError) {
        this.executor = executor;
        this.onFatalError = onFatalError;
    }

    /// Runs the job on the executor, or fails the callback if the executor rejects it.
    public void submit(Callback<?> callback, Job job) {
        try {
            executor.execute(() -> runInline(callback, job));
        } catch (RejectedExecutionException _) {
            callback.onError(closed ? Refusal.STOPPED : Refusal.TOO_MANY_REQUESTS);
        }
    }

    /// Runs the job on the calling thread. An unreadable file or a bug is fatal to the member, because later
    /// responses could be wrong. The callback may already have completed by then; the client's call must handle
    /// that case.
    public void runInline(Callback<?> callback, Job job) {
        if (closed) {
            callback.onError(Refusal.STOPPED);
            return;
        }
        try {
            job.run();
        } catch (IOException | RuntimeException | Error failure) {
            if (!closed) {
                onFatalError.accept(failure);
            }
            callback.onError(Refusal.STOPPED);
        }
    }

    /// Stops accepting jobs.
    public void close() {
        closed = true;
    }
}
