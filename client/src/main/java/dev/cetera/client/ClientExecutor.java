package dev.cetera.client;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;

/// The client's internal executor. Every task gets its own thread and may therefore block. If the system cannot create
/// a thread, the task is retried after a short delay. No task is dropped, because that would permanently stop a chain
/// of tasks, such as a watch that is to be resumed.
///
/// @param pool an executor that never queues one task behind another
/// @param delayedExecutor runs postponed tasks after a delay
record ClientExecutor(Executor pool, Executor delayedExecutor) implements Executor {
    private static final long IDLE_SECONDS = 10;
    private static final long RETRY_DELAY_MILLIS = 20;

    ClientExecutor(Executor pool) {
        this(pool, CompletableFuture.delayedExecutor(RETRY_DELAY_MILLIS, TimeUnit.MILLISECONDS, Runnable::run));
        delayedExecutor.execute(() -> {}); // starts the JVM's timer thread while threads can still be created
    }

    /// Returns an unbounded pool of daemon threads that end when idle.
    static Executor newCachedPool() {
        var threadCount = new AtomicInteger();
        return new ThreadPoolExecutor(
                0, Integer.MAX_VALUE, IDLE_SECONDS, TimeUnit.SECONDS, new SynchronousQueue<>(), task -> {
                    var thread = new Thread(task, "cetera-client-" + threadCount.incrementAndGet());
                    thread.setDaemon(true);
                    return thread;
                });
    }

    /// Lets each thread of the pool end as soon as it is idle. Tasks still run, because closing a client fails its
    /// calls and notifies their listeners.
    void release() {
        if (pool instanceof ThreadPoolExecutor threadPool) {
            threadPool.setKeepAliveTime(0, TimeUnit.NANOSECONDS);
        }
    }

    /// Runs or postpones the task. Blocks only while there is not enough memory to postpone it.
    @Override
    public void execute(Runnable task) {
        while (!tryExecute(task) && !tryPostpone(task)) {
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(RETRY_DELAY_MILLIS));
        }
    }

    private boolean tryExecute(Runnable task) {
        try {
            pool.execute(task);
            return true;
        } catch (OutOfMemoryError e) { // the JVM cannot create a thread
            return false;
        }
    }

    private boolean tryPostpone(Runnable task) {
        try {
            delayedExecutor.execute(() -> execute(task));
            return true;
        } catch (OutOfMemoryError e) {
            return false;
        }
    }
}
