package dev.cetera.node.runtime;

import dev.cetera.node.BlockingExecutor;
import java.util.List;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/// Thread pools for long client operations, with a separate queue for each kind: large reads, password hashing,
/// maintenance and key hashing. Another pool continues linearizable reads that had to wait; those tasks are always
/// short.
///
/// Thread-safe.
final class WorkerPools {
    /// The queue limit for long reads. Further ones are rejected with `TOO_MANY_REQUESTS`.
    private static final int MAX_WAITING = 10_000;

    /// The queue limit for password operations, per hashing thread.
    private static final int MAX_PASSWORDS_WAITING = 64;

    /// The queue limit for maintenance operations, each of which takes time proportional to the backend's size.
    private static final int MAX_MAINTENANCE_WAITING = 16;

    /// The queue limit for key hashes. It must allow a request from every peer at cluster start, but stays small
    /// because a queued hash is computed even if its client has given up.
    private static final int MAX_KEY_HASHES_WAITING = 8;

    /// How long shutdown waits for long operations to finish.
    private static final long SHUTDOWN_TIMEOUT_SECONDS = 10;

    private final ExecutorService workers;
    private final ExecutorService readers;
    private final ExecutorService hashers;
    private final ExecutorService maintainer;
    private final ExecutorService keyHasher;
    private final BlockingExecutor executor;
    private final BlockingExecutor passwords;
    private final BlockingExecutor maintenance;
    private final BlockingExecutor keyHashes;

    /// Creates the pools.
    ///
    /// @param fatal called with an error after which the member cannot safely continue
    WorkerPools(Consumer<Throwable> fatal) {
        int threads = Math.max(2, Runtime.getRuntime().availableProcessors());
        workers = new ThreadPoolExecutor(
                threads, threads, 0, TimeUnit.SECONDS, new ArrayBlockingQueue<>(MAX_WAITING), named("worker"));
        executor = new BlockingExecutor(workers, fatal);
        // A hash occupies a core for tens of milliseconds. Half of the cores drain a full queue in a few seconds.
        int hashing = Math.max(1, threads / 2);
        hashers = new ThreadPoolExecutor(
                hashing,
                hashing,
                0,
                TimeUnit.SECONDS,
                new ArrayBlockingQueue<>(hashing * MAX_PASSWORDS_WAITING),
                named("password"));
        passwords = new BlockingExecutor(hashers, fatal);
        // The backend has a single writer, so more threads would only block each other.
        maintainer = new ThreadPoolExecutor(
                1, 1, 0, TimeUnit.SECONDS, new ArrayBlockingQueue<>(MAX_MAINTENANCE_WAITING), named("maintenance"));
        maintenance = new BlockingExecutor(maintainer, fatal);
        keyHasher = new ThreadPoolExecutor(
                1, 1, 0, TimeUnit.SECONDS, new ArrayBlockingQueue<>(MAX_KEY_HASHES_WAITING), named("hash"));
        keyHashes = new BlockingExecutor(keyHasher, fatal);
        // The limit on waiting reads bounds this queue: each round of reads is one task.
        readers = new ThreadPoolExecutor(
                threads, threads, 0, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), named("read"));
    }

    private static ThreadFactory named(String name) {
        return Thread.ofPlatform().name(name + "-", 0).daemon(true).factory();
    }

    /// Returns the executor that continues linearizable reads.
    Executor readers() {
        return readers;
    }

    BlockingExecutor longWork() {
        return executor;
    }

    /// Returns the executor for passwords. It is separate, so that a flood of logins cannot delay reads.
    BlockingExecutor passwords() {
        return passwords;
    }

    /// Returns the executor for backend writes. It is separate, so that waiting for a defragmentation cannot delay
    /// reads.
    BlockingExecutor maintenance() {
        return maintenance;
    }

    /// Returns the executor for key hashes. It is separate, because hashing a large database takes a minute.
    BlockingExecutor keyHashes() {
        return keyHashes;
    }

    /// Stops accepting jobs.
    void close() {
        executor.close();
        passwords.close();
        maintenance.close();
        keyHashes.close();
        hashers.shutdown();
        maintainer.shutdown();
        keyHasher.shutdown();
        workers.shutdown();
        readers.shutdown();
    }

    /// Waits a bounded time for running jobs to finish.
    ///
    /// @return false if a job is still running
    boolean awaitEnd() throws InterruptedException {
        long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(SHUTDOWN_TIMEOUT_SECONDS);
        boolean ended = true;
        for (var each : List.of(readers, workers, maintainer, keyHasher)) {
            ended &= each.awaitTermination(end - System.nanoTime(), TimeUnit.NANOSECONDS);
        }
        return ended;
    }
}
