package dev.cetera.lab.recipes;

import java.time.Duration;
import java.util.concurrent.Callable;

/// One client with sockets of its own, and the recipes that the jobs use. Thread-safe.
interface Connection extends AutoCloseable {
    /// Asked of the servers as the TTL of a lease, or as the timeout of a session.
    Duration TTL = Duration.ofSeconds(60);

    /// A longer wait is a failure.
    Duration TIMEOUT = Duration.ofSeconds(60);

    /// Creates a key with an empty value.
    void create(String key) throws Exception;

    /// Overwrites a key that exists.
    void write(String key, String value) throws Exception;

    /// Returns a function that acquires the lock. The same thread releases it by closing the function's result.
    Callable<AutoCloseable> lock(String name);

    void increment(String counter) throws Exception;

    long count(String counter) throws Exception;

    /// Loads a key that exists into a cache, and calls `onChange` whenever the cache has received a later change.
    AutoCloseable cache(String key, Runnable onChange) throws Exception;

    /// Blocks until this client leads. Closing the result resigns.
    AutoCloseable lead(String election) throws Exception;

    /// Returns the number of candidates, including the leader.
    long candidates(String election) throws Exception;

    @Override
    void close();
}
