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
    /// Long reads that may wait for a worker; their clients are told to come back later beyond it.
    private static final int MAX_WAITING = 10_000;

    /// Passwords that may wait for each thread that checks them.
    private static final int MAX_PASSWORDS_WAITING = 64;

    /// Maintenance that may wait for the one at hand, which takes as long as the backend file is large.
    private static final int MAX_MAINTENANCE_WAITING = 16;

    /// Hashes of all keys that may wait for the one at hand. When a cluster starts, all other members may ask at
    /// once; but those of clients that have given up are made all the same.
    private static final int MAX_KEY_HASHES_WAITING = 8;

    /// Long reads may still end when the member stops.
    private static final long END_SECONDS = 10;

    private final ExecutorService workers;
    private final ExecutorService readers;
    private final ExecutorService hashers;
    private final ExecutorService maintainer;
    private final ExecutorService keyHasher;
    private final BlockingExecutor executor;
    private final BlockingExecutor passwords;
    private final BlockingExecutor maintenance;
    private final BlockingExecutor keyHashes;

    /// @param fatal told what makes it unsafe to go on
    WorkerPools(Consumer<Throwable> fatal) {
        int threads = Math.max(2, Runtime.getRuntime().availableProcessors());
        workers = new ThreadPoolExecutor(
                threads, threads, 0, TimeUnit.SECONDS, new ArrayBlockingQueue<>(MAX_WAITING), named("worker"));
        executor = new BlockingExecutor(workers, fatal);
        // Each takes a core for tens of milliseconds: half of them is enough, for a line of a few seconds.
        int hashing = Math.max(1, threads / 2);
        hashers = new ThreadPoolExecutor(
                hashing,
                hashing,
                0,
                TimeUnit.SECONDS,
                new ArrayBlockingQueue<>(hashing * MAX_PASSWORDS_WAITING),
                named("password"));
        passwords = new BlockingExecutor(hashers, fatal);
        // Only one at a time can write to the backend file: more threads would wait for each other.
        maintainer = new ThreadPoolExecutor(
                1, 1, 0, TimeUnit.SECONDS, new ArrayBlockingQueue<>(MAX_MAINTENANCE_WAITING), named("maintenance"));
        maintenance = new BlockingExecutor(maintainer, fatal);
        keyHasher = new ThreadPoolExecutor(
                1, 1, 0, TimeUnit.SECONDS, new ArrayBlockingQueue<>(MAX_KEY_HASHES_WAITING), named("hash"));
        keyHashes = new BlockingExecutor(keyHasher, fatal);
        // Bounded by the readers that may wait: a round of them is one task.
        readers = new ThreadPoolExecutor(
                threads, threads, 0, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), named("read"));
    }

    private static ThreadFactory named(String name) {
        return Thread.ofPlatform().name(name + "-", 0).daemon(true).factory();
    }

    /// For what follows a linearizable read.
    Executor readers() {
        return readers;
    }

    BlockingExecutor longWork() {
        return executor;
    }

    /// For passwords: whoever tries many of them takes no reader's place.
    BlockingExecutor passwords() {
        return passwords;
    }

    /// For what writes to the backend file: whoever waits for a defragmentation takes no reader's place.
    BlockingExecutor maintenance() {
        return maintenance;
    }

    /// For hashes of all keys: with a large database one takes a minute, and no reader's place.
    BlockingExecutor keyHashes() {
        return keyHashes;
    }

    /// Takes nothing more.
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

    /// Waits for what is still running, for a while.
    ///
    /// @return false when something still is
    boolean awaitEnd() throws InterruptedException {
        long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(END_SECONDS);
        boolean ended = true;
        for (var each : List.of(readers, workers, maintainer, keyHasher)) {
            ended &= each.awaitTermination(end - System.nanoTime(), TimeUnit.NANOSECONDS);
        }
        return ended;
    }
}
