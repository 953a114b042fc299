package dev.cetera.client.concurrency;

import dev.cetera.client.Key;
import dev.cetera.client.KeyRange;
import dev.cetera.client.Value;

/// A distributed lock that any number of readers, or one writer, can hold. It is granted in request order: a reader
/// that arrives after a waiting writer waits for that writer.
public final class ReadWriteMutex {
    private final Session session;
    private final Key prefix;

    /// Creates a handle to the lock under the prefix `name/`, without acquiring it.
    public ReadWriteMutex(Session session, String name) {
        this.session = session;
        this.prefix = Key.of(name).plus("/");
    }

    /// Acquires the read lock, blocking until no writer is ahead in the queue.
    public Mutex.Held readLock() {
        var deadline = SessionDeadline.of(session);
        var queue = new WaiterQueue(prefix.plus("read/"), KeyRange.prefix(prefix.plus("write/")), 1);
        var waiter = WaiterKey.create(deadline, queue, Value.EMPTY);
        waiter.acquire(deadline);
        return new Mutex.Held(waiter);
    }

    /// Acquires the write lock, blocking until no reader or writer is ahead in the queue.
    public Mutex.Held writeLock() {
        var deadline = SessionDeadline.of(session);
        var queue = new WaiterQueue(prefix.plus("write/"), KeyRange.prefix(prefix), 1);
        var waiter = WaiterKey.create(deadline, queue, Value.EMPTY);
        waiter.acquire(deadline);
        return new Mutex.Held(waiter);
    }
}
