package dev.cetera.client.concurrency;

import dev.cetera.client.Key;
import dev.cetera.client.KeyRange;
import dev.cetera.client.Value;
import java.time.Duration;
import java.util.Optional;

/// Admits a limited number of holders across processes. Coordinators take turns, and each serves its threads in order.
///
/// ```java
/// try (var permit = coordinator.semaphore("imports", 4).acquire()) {
///     runImport();
/// }
/// ```
///
/// Processes may use different limits, as during a rolling update: a caller is admitted only within its own limit and
/// those of all callers ahead of it. A mutex of the same name counts as a limit of 1.
///
/// A permit belongs to no thread, and can be lost as a lock can. Close it in any case. Thread-safe.
public final class DistributedSemaphore {
    private final Acquisitions acquisitions;
    private final WaiterQueue queue;

    DistributedSemaphore(Acquisitions acquisitions, Key name, int limit) {
        if (limit < 1) {
            throw new IllegalArgumentException("the limit of a semaphore must be at least 1: " + limit);
        }
        this.acquisitions = acquisitions;
        this.queue = new WaiterQueue(name.plus("/"), KeyRange.prefix(name.plus("/")), limit);
    }

    /// Blocks until a permit is acquired. It outlasts elections and outages.
    ///
    /// @throws dev.cetera.client.CanceledException after an interrupt, which removes the caller from the queue
    /// @throws IllegalStateException once the coordinator is closed
    public Mutex.Held acquire() {
        return tryAcquire(Waits.FOREVER).orElseThrow();
    }

    /// Like [#acquire], but returns empty after the timeout. A timeout of zero or less makes one attempt, which
    /// takes at most one TTL.
    public Optional<Mutex.Held> tryAcquire(Duration timeout) {
        return acquisitions.acquire(queue, Value.of(Integer.toString(queue.limit())), timeout);
    }
}
