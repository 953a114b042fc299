package dev.cetera.client;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;

/// The client's own threads. Every task has one to itself, so it may block; when the system has none to spare, a
/// little later. None is dropped: that would end for good what goes on from task to task, such as a watch that is
/// to be made again.
///
/// @param pool lets no task wait for another
/// @param later runs what is put off, after a pause
record ClientExecutor(Executor pool, Executor later) implements Executor {
    private static final long IDLE_SECONDS = 10;
    private static final long PAUSE_MILLIS = 20;

    ClientExecutor(Executor pool) {
        this(pool, CompletableFuture.delayedExecutor(PAUSE_MILLIS, TimeUnit.MILLISECONDS, Runnable::run));
        later.execute(() -> {}); // so that the JVM's timer has its thread before there is none to be had
    }

    /// A pool of as many as are needed, none when nothing happens; they keep no process alive.
    static Executor asNeeded() {
        var number = new AtomicInteger();
        return new ThreadPoolExecutor(
                0, Integer.MAX_VALUE, IDLE_SECONDS, TimeUnit.SECONDS, new SynchronousQueue<>(), task -> {
                    var thread = new Thread(task, "cetera-client-" + number.incrementAndGet());
                    thread.setDaemon(true);
                    return thread;
                });
    }

    /// Waits only while there is no memory even to put the task off.
    @Override
    public void execute(Runnable task) {
        while (!begun(task) && !putOff(task)) {
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(PAUSE_MILLIS));
        }
    }

    private boolean begun(Runnable task) {
        try {
            pool.execute(task);
            return true;
        } catch (OutOfMemoryError e) { // how Java says that there is no thread
            return false;
        }
    }

    private boolean putOff(Runnable task) {
        try {
            later.execute(() -> execute(task));
            return true;
        } catch (OutOfMemoryError e) {
            return false;
        }
    }
}
