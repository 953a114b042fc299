package dev.cetera.client.concurrency;

import dev.cetera.client.CanceledException;
import dev.cetera.client.ClientException;
import dev.cetera.client.EtcdException;
import dev.cetera.client.Key;
import dev.cetera.client.Txn;
import dev.cetera.client.Value;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.Lock;
import org.jspecify.annotations.Nullable;

/// A reentrant lock across processes, with a fencing token. Coordinators take turns, and each serves its threads in
/// order. It excludes the mutexes of this client and of etcd's Go client that have the same name.
/// A holder of `orders/42` also blocks the lock `orders`.
///
/// ```java
/// var lock = coordinator.lock("locks/report");
/// lock.lock();
/// try {
///     kv.commit(lock.guardedTxn().then(Op.put("report", "done")));
/// } finally {
///     lock.unlock();
/// }
/// ```
///
/// A waiter outlasts elections and outages. A holder can lose the lock: its process pauses or is cut off for the TTL,
/// or its key is deleted. Only the protected resource can rule out a write after that, through [#guardedTxn] or the
/// [#fencingToken].
///
/// The methods that acquire throw an [EtcdException] if the cluster refuses them for good, and an
/// [IllegalStateException] once the coordinator is closed. All handles of one name and one [Coordinator] are the same
/// lock. Thread-safe.
public final class FencedLock implements Lock {
    private final Acquisitions acquisitions;
    private final Map<Key, Hold> holds;
    private final Key name;
    private final WaiterQueue queue;

    /// One thread's hold. Only that thread uses the count.
    static final class Hold {
        private final Thread owner = Thread.currentThread();
        private final Mutex.Held held;
        private long count = 1;

        private Hold(Mutex.Held held) {
            this.held = held;
        }
    }

    /// The value of a key, `PID@HOST`. The class is initialized at the first use, because the lookup can be slow.
    private static final class Holder {
        static final Value NAME = Value.of(ProcessHandle.current().pid() + "@" + host());

        private Holder() {}

        private static String host() {
            try {
                return InetAddress.getLocalHost().getHostName();
            } catch (UnknownHostException e) {
                return Objects.requireNonNullElse(System.getenv("HOSTNAME"), "localhost");
            }
        }
    }

    /// @param holds the coordinator's held locks by name
    FencedLock(Acquisitions acquisitions, Map<Key, Hold> holds, Key name) {
        this.acquisitions = acquisitions;
        this.holds = holds;
        this.name = name;
        this.queue = WaiterQueue.exclusive(name.plus("/"));
    }

    /// Blocks until the lock is acquired. An interrupted thread queues again, and returns with its flag set.
    ///
    /// @throws ClientException with `LOCK_LOST` if this thread holds the lock already and has lost it
    @Override
    public void lock() {
        var unused = acquireUninterruptibly(Waits.FOREVER);
    }

    /// Like [#lock], but an interrupt ends the wait and removes the caller from the queue.
    @Override
    public void lockInterruptibly() throws InterruptedException {
        var unused = acquire(Waits.FOREVER);
    }

    /// Acquires the lock if it is free. It returns false after one TTL if no member responds.
    @Override
    public boolean tryLock() {
        return acquireUninterruptibly(Duration.ZERO);
    }

    /// Waits up to the timeout, including time spent on unresponsive members. A timeout of zero or less makes one
    /// attempt, as [#tryLock()].
    @Override
    public boolean tryLock(long time, TimeUnit unit) throws InterruptedException {
        return acquire(Duration.ofNanos(unit.toNanos(time)));
    }

    /// The same as [#tryLock(long, TimeUnit)].
    public boolean tryLock(Duration timeout) throws InterruptedException {
        return acquire(timeout);
    }

    private boolean acquireUninterruptibly(Duration timeout) {
        boolean wasInterrupted = false;
        try {
            while (true) {
                try {
                    return acquire(timeout);
                } catch (InterruptedException e) {
                    wasInterrupted = true;
                    // The abandoned key would make a free lock look taken.
                    var pool = acquisitions.pool();
                    var unused = Waits.awaitRelease(pool.pendingRevocations(), Duration.ofSeconds(1));
                }
            }
        } finally {
            if (wasInterrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    private boolean acquire(Duration timeout) throws InterruptedException {
        if (Thread.interrupted()) {
            throw new InterruptedException();
        }
        var hold = ownHold();
        if (hold != null) {
            // A result of false would let the caller believe that it has nothing to unlock.
            requireAlive(hold.held.isAlive());
            hold.count++;
            return true;
        }
        try {
            var held = acquisitions.acquire(queue, Holder.NAME, timeout);
            held.ifPresent(acquired -> holds.put(name, new Hold(acquired)));
            return held.isPresent();
        } catch (CanceledException e) {
            if (Thread.interrupted()) {
                throw new InterruptedException();
            }
            throw e;
        }
    }

    /// Ends one hold. The last one releases the lock, and waits for that as [Mutex.Held#unlock] does.
    ///
    /// @throws ClientException with `LOCK_LOST`, from the last hold, if the lock was lost. It is released all the
    ///     same.
    /// @throws IllegalMonitorStateException if this thread does not hold the lock
    @Override
    public void unlock() {
        var hold = requireOwnHold();
        if (--hold.count == 0) {
            boolean wasAlive = hold.held.isAlive();
            holds.remove(name);
            hold.held.unlock();
            requireAlive(wasAlive);
        }
    }

    private static void requireAlive(boolean isAlive) {
        if (!isAlive) {
            throw new ClientException(ClientException.Reason.LOCK_LOST);
        }
    }

    /// Returns whether this thread has locked and not yet unlocked, even if the lock has been [lost][#state] since.
    public boolean isHeldByCurrentThread() {
        return ownHold() != null;
    }

    /// Returns a number that is higher than that of every earlier holder. Re-entry keeps it.
    ///
    /// @throws IllegalMonitorStateException if this thread does not hold the lock
    public long fencingToken() {
        return requireOwnHold().held.fencingToken();
    }

    /// Starts a transaction that succeeds only while this hold lasts in the store. Any thread may commit it.
    ///
    /// @throws IllegalMonitorStateException if this thread does not hold the lock
    public Txn guardedTxn() {
        return requireOwnHold().held.guardedTxn();
    }

    /// Returns whether this thread can rely on the lock, according to the local clock.
    ///
    /// @throws IllegalMonitorStateException if this thread does not hold the lock
    public Session.State state() {
        return requireOwnHold().held.state();
    }

    /// Returns a future that completes with the cause if this thread's hold is lost, as [Mutex.Held#lost].
    ///
    /// @throws IllegalMonitorStateException if this thread does not hold the lock
    public CompletableFuture<EtcdException> lost() {
        return requireOwnHold().held.lost();
    }

    /// Not supported.
    @Override
    public Condition newCondition() {
        throw new UnsupportedOperationException("a FencedLock has no conditions");
    }

    private @Nullable Hold ownHold() {
        var hold = holds.get(name);
        return hold != null && hold.owner.equals(Thread.currentThread()) ? hold : null;
    }

    private Hold requireOwnHold() {
        var hold = ownHold();
        if (hold == null) {
            throw new IllegalMonitorStateException("this thread does not hold the lock " + name);
        }
        return hold;
    }
}
