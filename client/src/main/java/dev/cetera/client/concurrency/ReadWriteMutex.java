package dev.cetera.client.concurrency;

import dev.cetera.client.Key;
import dev.cetera.client.KeyRange;
import dev.cetera.client.Value;

/// A lock that any number may hold to read, or one to write, in the order in which they asked: readers who
/// come after a waiting writer wait for it.
public final class ReadWriteMutex {
    private final Session session;
    private final Key queue;

    public ReadWriteMutex(Session session, String name) {
        this.session = session;
        this.queue = Key.of(name).plus("/");
    }

    /// Waits until no writer is before it.
    public Mutex.Held readLock() {
        var deadline = SessionDeadline.of(session);
        var waiter = WaiterKey.take(deadline, queue.plus("read/"), Value.EMPTY);
        waiter.awaitTurn(KeyRange.prefix(queue.plus("write/")), deadline);
        return new Mutex.Held(waiter);
    }

    /// Waits until nobody is before it.
    public Mutex.Held writeLock() {
        var deadline = SessionDeadline.of(session);
        var waiter = WaiterKey.take(deadline, queue.plus("write/"), Value.EMPTY);
        waiter.awaitTurn(KeyRange.prefix(queue), deadline);
        return new Mutex.Held(waiter);
    }
}
