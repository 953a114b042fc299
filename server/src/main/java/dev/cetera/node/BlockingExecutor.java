package dev.cetera.node;

import dev.cetera.api.Refusal;
import dev.cetera.scan.ScanAbortedException;
import dev.cetera.scan.ScanMeter;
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

    /// A read of the store, which may be paused or aborted at any unit of its work.
    @FunctionalInterface
    public interface Scan {
        /// Reads without completing any callback, and returns the action that does.
        Runnable run() throws IOException;
    }

    private final ScanExecutor executor;
    private final Consumer<Throwable> onFatalError;
    private volatile boolean closed;

    /// @param onFatalError called with an error after which the member cannot safely continue
    public BlockingExecutor(Executor executor, Consumer<Throwable> onFatalError) {
        this(onFatalError, (_, _, task) -> executor.execute(() -> task.run(_ -> {})));
    }

    private BlockingExecutor(Consumer<Throwable> onFatalError, ScanExecutor executor) {
        this.executor = executor;
        this.onFatalError = onFatalError;
    }

    /// Returns an executor whose scans take turns.
    public static BlockingExecutor forScans(ScanExecutor executor, Consumer<Throwable> onFatalError) {
        return new BlockingExecutor(onFatalError, executor);
    }

    /// Runs the job on the executor, or fails the callback if the executor rejects it.
    public void submit(Callback<?> callback, Job job) {
        execute(CallOrigin.NONE, false, callback, _ -> runInline(callback, job));
    }

    /// Like [#submit], for a scan that ends with its call. It may be aborted and run again from its start.
    public void startScan(CallOrigin origin, Callback<?> callback, Scan scan) {
        execute(origin, true, callback, pacer -> runInline(callback, () -> runScan(origin, pacer, callback, scan)));
    }

    /// Like [#startScan], for a scan that advances a cursor and therefore runs only once.
    public void continueScan(CallOrigin origin, Callback<?> callback, Scan scan) {
        execute(origin, false, callback, pacer -> runInline(callback, () -> runScan(origin, pacer, callback, scan)));
    }

    private void runScan(CallOrigin origin, ScanMeter.Listener pacer, Callback<?> callback, Scan scan)
            throws IOException {
        ScanMeter.Listener listener = units -> {
            if (closed || origin.isCancelled().getAsBoolean()) {
                throw new ScanAbortedException("the call has ended");
            }
            pacer.onWork(units);
        };
        Runnable completion;
        try {
            completion = ScanMeter.run(listener, scan::run);
        } catch (ScanExecutor.RestartException _) {
            return;
        } catch (ScanAbortedException e) {
            if (!origin.isCancelled().getAsBoolean()) {
                throw e;
            }
            completion = () -> callback.onError(Refusal.TIMED_OUT); // only logs and metrics see this
        }
        completion.run();
    }

    private void execute(CallOrigin origin, boolean restartable, Callback<?> callback, ScanExecutor.Task task) {
        try {
            executor.execute(origin.connection(), restartable, task);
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
        } catch (ScanAbortedException _) {
            callback.onError(closed ? Refusal.STOPPED : Refusal.ANSWER_TOO_LARGE);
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
