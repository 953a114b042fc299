package dev.cetera.client.concurrency;

import dev.cetera.client.Compare;
import dev.cetera.client.DeadlineException;
import dev.cetera.client.EtcdException;
import dev.cetera.client.Key;
import dev.cetera.client.Txn;
import dev.cetera.client.Value;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/// A distributed lock that is granted in request order. It is not tied to a thread: [#lock] returns a handle, and any
/// holder of the handle may release it. Two acquisitions through the same session also exclude each other, so a
/// thread that locks twice waits for itself. A holder of `orders/42` also blocks the lock `orders`, as in Go.
///
/// A process that pauses for longer than its lease's TTL briefly believes that it holds a lock that another process has
/// acquired. Only the protected resource can detect this. Pass it the [Held#fencingToken] and have it reject tokens
/// lower than the highest it has seen, or write with [Held#guardedTxn].
///
/// ```java
/// try (var session = Session.open(client, Duration.ofSeconds(10));
///         var held = new Mutex(session, "locks/report").lock()) {
///     kv.commit(held.guardedTxn().then(Op.put("report", "done")));
/// }
/// ```
public final class Mutex {
    private final Session session;
    private final WaiterQueue queue;

    /// Creates a handle to the lock under the prefix `name/`, without acquiring it.
    public Mutex(Session session, String name) {
        this(session, Key.of(name));
    }

    /// Creates a handle to the lock under the prefix `name/`, without acquiring it.
    public Mutex(Session session, Key name) {
        this.session = session;
        this.queue = WaiterQueue.exclusive(name.plus("/"));
    }

    /// Blocks until the lock is acquired. An interrupt ends the wait and removes the caller from the queue.
    ///
    /// @throws dev.cetera.client.EtcdException if the session is lost while waiting
    public Held lock() {
        return lock(SessionDeadline.of(session));
    }

    /// Waits up to the timeout for the lock, including time spent on unresponsive members. Returns empty on timeout.
    /// A timeout of zero or less makes one attempt, as [#tryLock()].
    public Optional<Held> tryLock(Duration timeout) {
        try {
            return Waits.nanos(timeout) <= 0 ? tryLock() : Optional.of(lock(SessionDeadline.of(session, timeout)));
        } catch (DeadlineException e) {
            return Optional.empty();
        }
    }

    /// Acquires the lock if it is free; otherwise returns empty.
    public Optional<Held> tryLock() {
        var deadline = SessionDeadline.of(session);
        var waiter = WaiterKey.create(deadline, queue, Value.EMPTY);
        return waiter.tryAcquire(deadline) ? Optional.of(new Held(waiter)) : Optional.empty();
    }

    private Held lock(SessionDeadline deadline) {
        var waiter = WaiterKey.create(deadline, queue, Value.EMPTY);
        waiter.acquire(deadline);
        return new Held(waiter);
    }

    /// A handle to a lock that was acquired, and may since have been released or lost.
    public static final class Held implements AutoCloseable {
        private final WaiterKey waiter;
        private final Runnable afterRelease;

        Held(WaiterKey waiter) {
            this(waiter, () -> {});
        }

        /// @param afterRelease runs after each call of [#unlock], also if that fails
        Held(WaiterKey waiter, Runnable afterRelease) {
            this.waiter = waiter;
            this.afterRelease = afterRelease;
            waiter.session().watches().watchSoon(waiter);
        }

        Session.State state() {
            return waiter.state();
        }

        /// Returns a fencing token that is higher than that of every earlier holder.
        public long fencingToken() {
            return waiter.createRevision();
        }

        /// Returns the key that exists while the lock is held.
        public Key key() {
            return waiter.key();
        }

        /// Returns the store's revision at the acquisition. A read at it sees the writes of all earlier
        /// holders.
        public long revision() {
            return waiter.acquiredRevision();
        }

        /// Returns a transaction condition that holds while the lock's key exists, as `IsOwner` of etcd's Go
        /// client.
        public Compare isHeld() {
            return waiter.exists();
        }

        /// Starts a transaction that requires [#isHeld] and, except for a read lock or a permit, that no key is
        /// ahead in the queue. It thus fails if a restore has brought an earlier holder back. Needs etcd 3.3.
        public Txn guardedTxn() {
            return waiter.guardedTxn();
        }

        /// Returns whether the lock is neither released nor lost, according to the local clock.
        public boolean isAlive() {
            return waiter.isAlive();
        }

        /// Returns a future that completes with the cause if the lock is lost before it is released: its
        /// session has ended, or its key was deleted. After a deletion the next holder may act before this
        /// future completes. Call [#unlock] in any case.
        public CompletableFuture<EtcdException> lost() {
            return waiter.lost();
        }

        /// Releases the lock, and blocks until the cluster has acknowledged that or the lock's lease is about
        /// to end. An interrupted thread waits at most one second, and keeps its flag.
        public void unlock() {
            try {
                waiter.leave();
            } finally {
                afterRelease.run();
            }
        }

        @Override
        public void close() {
            unlock();
        }
    }
}
