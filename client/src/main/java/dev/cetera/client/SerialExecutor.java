package dev.cetera.client;

import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;

/// Runs tasks one at a time, in order. Each task sees the effects of earlier ones, so state that only its tasks touch
/// needs no lock. An exception from a task is logged, and the next task runs.
///
/// Tasks run in time slices ("turns") on a delegate executor, which may be the application's. A client thread submits
/// each turn, so no caller is delayed if the delegate blocks for capacity or runs tasks on the submitting thread. A
/// rejected turn runs on a client thread too, as does a turn that was dropped with the delegate's queue, when the next
/// task arrives.
final class SerialExecutor implements Executor {
    private static final System.Logger LOG = System.getLogger("dev.cetera.client");

    /// The length of a turn. It is limited because other executors may be waiting for the same thread.
    private static final long TIME_SLICE_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

    private final Executor clientExecutor;
    private final Executor delegate;
    private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();
    /// The number of queued and running tasks.
    private final AtomicInteger pendingTasks = new AtomicInteger();
    /// Whether a turn is scheduled. Invariant: if so, no turn is running and the queue is not empty.
    private final AtomicBoolean isSliceScheduled = new AtomicBoolean();
    /// Allocated in advance, because a turn that cannot be scheduled for lack of memory would block all tasks.
    private final Runnable submitSliceTask = this::submitSlice;

    /// Creates an executor that runs on the client's own threads.
    SerialExecutor(Executor clientExecutor) {
        this(clientExecutor, Runnable::run);
    }

    /// Creates an executor that runs its turns on a delegate.
    ///
    /// @param clientExecutor the client's executor, which has a thread for every task
    SerialExecutor(Executor clientExecutor, Executor delegate) {
        this.clientExecutor = clientExecutor;
        this.delegate = delegate;
    }

    @Override
    public void execute(Runnable task) {
        tasks.add(task);
        if (pendingTasks.getAndIncrement() == 0) {
            scheduleSlice();
        } else if (isSliceScheduled.get() && isDelegateShutDown()) {
            clientExecutor.execute(this::runSlice);
        }
    }

    /// Like [#execute], but saves a thread switch if no task is pending. The caller must be a client thread that
    /// holds no lock, and there must be no delegate.
    void executeHereIfIdle(Runnable task) {
        tasks.add(task);
        if (pendingTasks.getAndIncrement() == 0) {
            isSliceScheduled.set(true);
            runSlice();
        }
    }

    private void scheduleSlice() {
        isSliceScheduled.set(true);
        clientExecutor.execute(submitSliceTask);
    }

    private void submitSlice() {
        try {
            delegate.execute(this::runSlice);
        } catch (Throwable e) {
            runSlice(); // the delegate rejected the turn
        }
        if (isDelegateShutDown()) {
            runSlice();
        }
    }

    /// Returns whether the delegate is shut down, in which case it may silently drop submitted and queued tasks.
    private boolean isDelegateShutDown() {
        return delegate instanceof ExecutorService pool && pool.isShutdown();
    }

    /// Runs the scheduled turn, unless another thread has claimed it.
    private void runSlice() {
        if (!isSliceScheduled.compareAndSet(true, false)) {
            return;
        }
        long startNanos = System.nanoTime();
        do {
            runLoggingErrors(tasks.remove());
            if (pendingTasks.decrementAndGet() == 0) {
                return;
            }
        } while (System.nanoTime() - startNanos < TIME_SLICE_NANOS);
        scheduleSlice();
    }

    /// Runs application code and logs whatever it throws. That includes checked exceptions, which other JVM
    /// languages need not declare.
    static void runLoggingErrors(Runnable task) {
        try {
            task.run();
        } catch (Throwable e) {
            try {
                LOG.log(System.Logger.Level.ERROR, "uncaught exception in a callback", e);
            } catch (Throwable ignored) {
                // Logging can fail for lack of memory.
            }
        }
    }
}
