package dev.cetera.lab.workload;

import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/// A real-time scheduler with one thread that runs all clients of a workload. Channels run their callbacks on
/// [#executor].
///
/// Thread-safe.
public final class LiveScheduler implements Scheduler, AutoCloseable {
    private final ScheduledExecutorService thread = Executors.newSingleThreadScheduledExecutor(
            Thread.ofPlatform().name("workload").daemon(true).factory());

    private final AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();

    /// Returns an executor that runs tasks on the scheduler's thread.
    public Executor executor() {
        return task -> thread.execute(() -> run(task));
    }

    @Override
    public long now() {
        return System.nanoTime();
    }

    @Override
    public void schedule(long delayNanos, Runnable task) {
        var _ = thread.schedule(() -> run(task), delayNanos, TimeUnit.NANOSECONDS);
    }

    private void run(Runnable task) {
        try {
            task.run();
        } catch (RuntimeException | Error e) {
            failure.compareAndSet(null, e);
        }
    }

    /// Runs a task on the scheduler's thread and returns its result.
    ///
    /// @throws IllegalStateException if this task or an earlier one failed
    public <T> T call(Callable<T> task) throws InterruptedException {
        try {
            T result = thread.submit(task).get();
            var error = failure.get();
            if (error != null) {
                throw new IllegalStateException("the workload has failed: " + error, error);
            }
            return result;
        } catch (ExecutionException e) {
            throw new IllegalStateException("the workload has failed: " + e.getCause(), e.getCause());
        }
    }

    /// Stops the thread and discards all pending tasks.
    @Override
    public void close() {
        thread.shutdownNow();
    }
}
