package dev.cetera.client.concurrency;

import dev.cetera.api.Refusal;
import dev.cetera.client.Client;
import dev.cetera.client.ClientException;
import dev.cetera.client.DeadlineException;
import dev.cetera.client.EtcdException;
import dev.cetera.client.RefusedException;
import dev.cetera.client.Value;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/// Acquires the locks and permits of one [Coordinator].
///
/// Each attempt has a private [Session], whose only lease is that of its key. So no session needs replacing, one loss
/// affects one holder, and a waiter that loses its key simply queues again. Thread-safe.
final class Acquisitions {
    private final LeasePool pool;
    private final HeldKeyWatches watches;
    private final LocalQueues localQueues = new LocalQueues();
    private final Set<Session> waiting = ConcurrentHashMap.newKeySet();
    private final Set<Session> holding = ConcurrentHashMap.newKeySet();
    private volatile boolean closed;

    Acquisitions(Client client, Duration ttl) {
        pool = new LeasePool(client, ttl);
        watches = new HeldKeyWatches(client);
    }

    LeasePool pool() {
        return pool;
    }

    Session newSession() {
        return new Session(pool, watches, null);
    }

    /// Waits for a turn, among this process's threads and then in the store.
    ///
    /// @param timeout zero or less makes one attempt, which takes at most one TTL
    /// @return empty if the time has passed
    /// @throws dev.cetera.client.CanceledException after an interrupt
    Optional<Mutex.Held> acquire(WaiterQueue queue, Value value, Duration timeout) {
        long startNanos = System.nanoTime();
        boolean isOneAttempt = Waits.nanos(timeout) <= 0;
        long timeoutNanos = Waits.nanos(isOneAttempt ? pool.ttl() : timeout);
        var ticket = localQueues.enter(queue);
        Mutex.Held held = null;
        try {
            boolean isAdmitted = isOneAttempt ? ticket.admission.isDone() : Waits.await(ticket.admission, timeout);
            while (isAdmitted && held == null) {
                var deadline = new SessionDeadline(newSession(), startNanos, timeoutNanos);
                try {
                    var waiter = attempt(deadline, queue, value, isOneAttempt);
                    if (waiter == null) {
                        break;
                    }
                    held = new Mutex.Held(waiter, () -> {
                        holding.remove(deadline.session());
                        ticket.leave();
                    });
                } catch (DeadlineException e) {
                    break;
                } catch (EtcdException e) {
                    if (!isLoss(e)) {
                        throw e;
                    }
                }
            }
            return Optional.ofNullable(held);
        } finally {
            if (held == null) {
                ticket.leave();
            }
        }
    }

    private @Nullable WaiterKey attempt(
            SessionDeadline deadline, WaiterQueue queue, Value value, boolean isOneAttempt) {
        var session = deadline.session();
        waiting.add(session);
        try {
            if (closed) { // read after the session is registered, so that closing does not miss it
                throw LocalQueues.closedException();
            }
            var waiter = WaiterKey.create(deadline, queue, value);
            if (!isOneAttempt) {
                waiter.acquire(deadline);
            } else if (!waiter.tryAcquire(deadline)) {
                return null;
            }
            holding.add(session);
            return waiter;
        } finally {
            waiting.remove(session);
        }
    }

    /// Returns whether an attempt has failed only because its key or lease is gone.
    static boolean isLoss(Throwable failure) {
        return (failure instanceof ClientException error && error.reason() == ClientException.Reason.LOCK_LOST)
                || (failure instanceof RefusedException refusal && refusal.is(Refusal.LEASE_NOT_FOUND));
    }

    /// Ends the waits, and returns a future that completes when nothing is held or awaited any more.
    CompletableFuture<?> endWaits() {
        closed = true;
        pool.close();
        var drained = localQueues.close();
        waiting.forEach(Acquisitions::lose);
        return drained;
    }

    /// Reports what is still held as lost. The keys are left to expire, because their threads may still be working.
    void abandonHolders() {
        holding.forEach(Acquisitions::lose);
    }

    private static void lose(Session session) {
        session.markLost(new ClientException(ClientException.Reason.LOCK_LOST));
    }
}
