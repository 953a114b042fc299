package dev.cetera.loop;

import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/// The thread that runs a member's ticks and other timed tasks. Each task is one batch of a [BatchScope]. Thread-safe.
public final class Scheduler {
    private final ScheduledThreadPoolExecutor executor;
    private final Consumer<Throwable> fatal;
    private volatile boolean stopped;

    /// Creates a scheduler with one daemon thread.
    ///
    /// @param fatal receives any exception that a task throws
    public Scheduler(Consumer<Throwable> fatal) {
        this.fatal = fatal;
        executor = new ScheduledThreadPoolExecutor(1, body -> new BatchingThread("clock-0", _ -> body.run()));
        executor.setRemoveOnCancelPolicy(true);
        executor.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
    }

    public void every(Runnable task, long millis) {
        var _ = executor.scheduleAtFixedRate(guarded(task), millis, millis, TimeUnit.MILLISECONDS);
    }

    /// Runs a task once after a delay. Does nothing if the scheduler is stopped.
    public void later(Runnable task, long millis) {
        try {
            var _ = executor.schedule(guarded(task), millis, TimeUnit.MILLISECONDS);
        } catch (RejectedExecutionException rejected) {
            if (!stopped) {
                throw rejected;
            }
        }
    }

    /// Wraps a task so that an exception stops the member. The executor would otherwise swallow it.
    private Runnable guarded(Runnable task) {
        return () -> {
            try {
                task.run();
                ((BatchingThread) Thread.currentThread()).endRound();
            } catch (RuntimeException | Error bug) {
                fatal.accept(bug);
            }
        };
    }

    public void stop() {
        stopped = true;
        executor.shutdownNow();
    }
}
