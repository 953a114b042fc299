package dev.cetera.loop;

import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/// The thread that runs a member's ticks and other timed tasks. Each task is one batch of a [BatchScope]. Thread-safe.
public final class Scheduler {
    private final ScheduledThreadPoolExecutor executor;
    private final Consumer<Throwable> onFatal;
    private volatile boolean stopped;

    /// Creates a scheduler with one daemon thread.
    ///
    /// @param onFatal receives any exception that a task throws
    public Scheduler(Consumer<Throwable> onFatal) {
        this.onFatal = onFatal;
        executor = new ScheduledThreadPoolExecutor(1, body -> new BatchingThread("clock-0", _ -> body.run()));
        executor.setRemoveOnCancelPolicy(true);
        executor.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
    }

    public void scheduleAtFixedRate(Runnable task, long periodMillis) {
        var _ = executor.scheduleAtFixedRate(reportingFailure(task), periodMillis, periodMillis, TimeUnit.MILLISECONDS);
    }

    /// Runs a task once after a delay. Does nothing if the scheduler is stopped.
    public void schedule(Runnable task, long delayMillis) {
        try {
            var _ = executor.schedule(reportingFailure(task), delayMillis, TimeUnit.MILLISECONDS);
        } catch (RejectedExecutionException e) {
            if (!stopped) {
                throw e;
            }
        }
    }

    /// Wraps a task so that an exception stops the member. The executor would otherwise swallow it.
    private Runnable reportingFailure(Runnable task) {
        return () -> {
            try {
                task.run();
                ((BatchingThread) Thread.currentThread()).endBatch();
            } catch (RuntimeException | Error e) {
                onFatal.accept(e);
            }
        };
    }

    public void stop() {
        stopped = true;
        executor.shutdownNow();
    }
}
