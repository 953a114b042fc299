package dev.cetera.node.runtime;

import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import dev.cetera.node.BlockingExecutor;
import java.util.List;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.function.Consumer;

/// Thread pools for long client operations, with a separate queue for each kind: large reads, password hashing,
/// maintenance and key hashing. Another pool continues linearizable reads that had to wait; those tasks are always
/// short.
///
/// Thread-safe.
final class WorkerPools {
    /// The queue limit for long reads. Further ones are rejected with `TOO_MANY_REQUESTS`.
    private static final int MAX_WAITING = 10_000;

    /// The queue limit for password operations. All clients log in at once when a fault ends.
    private static final int MAX_PASSWORDS_WAITING = 10_000;

    /// The queue limit for maintenance operations, each of which takes time proportional to the backend's size.
    private static final int MAX_MAINTENANCE_WAITING = 16;

    /// The queue limit for key hashes. It must allow a request from every peer at cluster start, but stays small
    /// because a queued hash is computed even if its client has given up.
    private static final int MAX_KEY_HASHES_WAITING = 8;

    /// How long shutdown waits for long operations to finish.
    private static final long SHUTDOWN_TIMEOUT_SECONDS = 10;

    private final ExecutorService longReadPool;
    private final ExecutorService readPool;
    private final ExecutorService passwordPool;
    private final ExecutorService maintenancePool;
    private final ExecutorService hashPool;
    private final BlockingExecutor longReadExecutor;
    private final BlockingExecutor passwordExecutor;
    private final BlockingExecutor maintenanceExecutor;
    private final BlockingExecutor hashExecutor;

    /// Creates the pools.
    ///
    /// @param onFatalError called with an error after which the member cannot safely continue
    WorkerPools(Consumer<Throwable> onFatalError) {
        int threads = Math.max(2, Runtime.getRuntime().availableProcessors());
        longReadPool = Executors.newCachedThreadPool(threadFactory("worker")); // the scheduler bounds its threads
        longReadExecutor =
                BlockingExecutor.forScans(new ScanScheduler(longReadPool, threads, MAX_WAITING), onFatalError);
        // A hash occupies a core for tens of milliseconds. Half of the cores stay free for other work. More threads
        // at a low priority would use up a container's CPU quota, and a starved one would hold up each safepoint.
        int passwordThreads = Math.max(1, threads / 2);
        passwordPool = new ThreadPoolExecutor(
                passwordThreads,
                passwordThreads,
                0,
                SECONDS,
                new ArrayBlockingQueue<>(MAX_PASSWORDS_WAITING),
                threadFactory("password"));
        passwordExecutor = new BlockingExecutor(passwordPool, onFatalError);
        // The backend has a single writer, so more threads would only block each other.
        maintenancePool = new ThreadPoolExecutor(
                1, 1, 0, SECONDS, new ArrayBlockingQueue<>(MAX_MAINTENANCE_WAITING), threadFactory("maintenance"));
        maintenanceExecutor = new BlockingExecutor(maintenancePool, onFatalError);
        hashPool = new ThreadPoolExecutor(
                1, 1, 0, SECONDS, new ArrayBlockingQueue<>(MAX_KEY_HASHES_WAITING), threadFactory("hash"));
        hashExecutor = new BlockingExecutor(hashPool, onFatalError);
        // The limit on waiting reads bounds this queue: each round of reads is one task.
        readPool = new ThreadPoolExecutor(
                threads, threads, 0, SECONDS, new LinkedBlockingQueue<>(), threadFactory("read"));
    }

    private static ThreadFactory threadFactory(String name) {
        return Thread.ofPlatform().name(name + "-", 0).daemon(true).factory();
    }

    /// Returns the executor that continues linearizable reads.
    Executor readExecutor() {
        return readPool;
    }

    BlockingExecutor longReadExecutor() {
        return longReadExecutor;
    }

    /// Returns the executor for passwords. It is separate, so that a flood of logins cannot delay reads.
    BlockingExecutor passwordExecutor() {
        return passwordExecutor;
    }

    /// Returns the executor for backend writes. It is separate, so that waiting for a defragmentation cannot delay
    /// reads.
    BlockingExecutor maintenanceExecutor() {
        return maintenanceExecutor;
    }

    /// Returns the executor for key hashes. It is separate, because hashing a large database takes a minute.
    BlockingExecutor hashExecutor() {
        return hashExecutor;
    }

    /// Stops accepting jobs.
    void close() {
        longReadExecutor.close();
        passwordExecutor.close();
        maintenanceExecutor.close();
        hashExecutor.close();
        passwordPool.shutdown();
        maintenancePool.shutdown();
        hashPool.shutdown();
        longReadPool.shutdown();
        readPool.shutdown();
    }

    /// Waits a bounded time for running jobs to finish.
    ///
    /// @return false if a job is still running
    boolean awaitTermination() throws InterruptedException {
        long deadlineNanos = System.nanoTime() + SECONDS.toNanos(SHUTDOWN_TIMEOUT_SECONDS);
        boolean terminated = true;
        for (var pool : List.of(readPool, longReadPool, maintenancePool, hashPool)) {
            terminated &= pool.awaitTermination(deadlineNanos - System.nanoTime(), NANOSECONDS);
        }
        return terminated;
    }
}
