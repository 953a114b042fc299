package dev.cetera.client.transport;

import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/// Runs the callbacks of one call on the thread that blocks for it, and on the client's threads while there is none.
/// The event loop then wakes that caller directly, and still runs no code of the application. Thread-safe.
final class CallerExecutor implements Executor {
    private final Executor pool;
    private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();
    private volatile @Nullable Thread caller;

    CallerExecutor(Executor pool) {
        this.pool = pool;
    }

    @Override
    public void execute(Runnable task) {
        tasks.add(task);
        var thread = caller; // read after the task is queued, so that a caller that leaves does not miss it
        if (thread == null) {
            moveToPool();
        } else {
            LockSupport.unpark(thread);
        }
    }

    /// Runs the tasks until the future is done. Only one thread may call it.
    void runUntil(CompletableFuture<?> future) throws InterruptedException {
        var thread = Thread.currentThread();
        caller = thread;
        try {
            var unused = future.whenComplete((result, failure) -> {
                if (!thread.equals(Thread.currentThread())) {
                    LockSupport.unpark(thread);
                }
            });
            while (!future.isDone()) {
                if (Thread.interrupted()) {
                    throw new InterruptedException();
                }
                var task = tasks.poll();
                if (task == null) {
                    LockSupport.park(this);
                } else {
                    task.run();
                }
            }
        } finally {
            caller = null;
            moveToPool();
        }
    }

    private void moveToPool() {
        for (var task = tasks.poll(); task != null; task = tasks.poll()) {
            pool.execute(task);
        }
    }
}
