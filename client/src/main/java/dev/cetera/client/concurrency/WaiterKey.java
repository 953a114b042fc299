package dev.cetera.client.concurrency;

import dev.cetera.api.Refusal;
import dev.cetera.client.CanceledException;
import dev.cetera.client.ClientException;
import dev.cetera.client.CompactedException;
import dev.cetera.client.Compare;
import dev.cetera.client.EtcdException;
import dev.cetera.client.GetOption;
import dev.cetera.client.GetOption.SortTarget;
import dev.cetera.client.KV;
import dev.cetera.client.KeepAlive;
import dev.cetera.client.Key;
import dev.cetera.client.KeyRange;
import dev.cetera.client.KeyValue;
import dev.cetera.client.Op;
import dev.cetera.client.PutOption;
import dev.cetera.client.RefusedException;
import dev.cetera.client.Txn;
import dev.cetera.client.Value;
import dev.cetera.client.WatchOption;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;

/// A waiter's place in the queue of a lock, election or barrier: a key of this session, numbered by its create
/// revision. A waiter's turn comes when no key precedes its own. Revisions increase, so the number is a fencing token:
/// every later waiter has a higher one.
///
/// The key is named after a [lease][WaiterLeases] that belongs to this waiter alone, so creating and deleting it are
/// idempotent, and both are retried while the session is alive.
///
/// That the key exists does not prove that it holds the lock, because a restore can bring its predecessors back. A
/// waiter therefore acquires the lock only by a transaction that writes the key and finds no predecessor: the creation,
/// or after a wait the *claim*, which puts the same value again. The [#guard] requires that write, so it fails in every
/// earlier state of the store.
///
/// Confined to one thread until it holds the lock, and thread-safe from then on.
final class WaiterKey {
    /// The longest time until a waiter notices that its session is lost.
    static final long SESSION_CHECK_NANOS = TimeUnit.SECONDS.toNanos(1);
    /// The interval at which the queue is read again, even without a watch event.
    static final long RECHECK_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final Session session;
    private final KeepAlive lease;
    private final Key key;
    private final KeyRange blockingKeys;
    private final Op.Put put;
    private final AtomicBoolean hasLeft = new AtomicBoolean();

    /// The key as of the last [#write].
    private volatile KeyValue state;

    private volatile boolean hasAcquired;

    private WaiterKey(Session session, KeepAlive lease, Key prefix, KeyRange blockingKeys, Value value) {
        this.session = session;
        this.lease = lease;
        this.key = prefix.plus(Long.toHexString(lease.leaseId()));
        this.blockingKeys = blockingKeys;
        this.put = Op.put(key, value, PutOption.DEFAULTS.withLease(lease.leaseId()));
        this.state = new KeyValue(key, value, 0, 0, 0, 0);
    }

    /// Creates a key at the end of a queue.
    ///
    /// @param prefix the prefix of the key
    /// @param blockingKeys the range of its predecessors
    static WaiterKey create(SessionDeadline deadline, Key prefix, KeyRange blockingKeys, Value value) {
        var session = deadline.session();
        var waiter = new WaiterKey(session, deadline.retry(session.waiterLeases()::grant), prefix, blockingKeys, value);
        try {
            waiter.write(deadline);
        } catch (RuntimeException e) {
            waiter.leaveAsync(); // the key may have been created anyway, and would block all later waiters
            throw e;
        }
        return waiter;
    }

    /// Creates a key that has the same prefix as its predecessors.
    static WaiterKey create(SessionDeadline deadline, Key prefix, Value value) {
        return create(deadline, prefix, KeyRange.prefix(prefix), value);
    }

    /// Creates or claims the key, and acquires the lock if the key is first. The comparison keeps an abandoned
    /// attempt from overwriting a later value. If such an attempt was applied first, the key has to be claimed
    /// again.
    ///
    /// @throws ClientException if this key was lost
    private void write(SessionDeadline deadline) {
        var txn = Txn.when(Compare.modRevision(key).equalTo(state.modRevision()))
                .then(put, Op.get(key), Op.get(blockingKeys, GetOption.firstBy(SortTarget.CREATE_REVISION)))
                .otherwise(Op.get(key));
        long resumptions = session.waiterLeases().resumptions();
        var response = deadline.retry(timeout -> kv(timeout).commit(txn));
        state = response.get(response.succeeded() ? 1 : 0)
                .first()
                .filter(kv -> isAlive() && (createRevision() == 0 || createRevision() == kv.createRevision()))
                .orElseThrow(() -> new ClientException(ClientException.Reason.LOCK_LOST));
        if (response.succeeded()
                && response.get(2).kvs().stream().noneMatch(kv -> kv.createRevision() < createRevision())) {
            hasAcquired = true;
            session.waiterLeases().onAcquired(this, resumptions);
        }
    }

    private KV kv(Duration timeout) {
        return session.client().kv().within(timeout);
    }

    Key key() {
        return key;
    }

    long createRevision() {
        return state.createRevision();
    }

    /// Returns the revision of the creation or the claim.
    long modRevision() {
        return state.modRevision();
    }

    long leaseId() {
        return lease.leaseId();
    }

    Session session() {
        return session;
    }

    /// Returns whether the key can be relied on, according to the local clock.
    boolean isAlive() {
        return session.isOwnLeaseAlive() && lease.isAlive();
    }

    /// Returns a condition that holds while the store has the key with the write that acquired the lock. It
    /// compares the version after a claim, because proclamations change the key further.
    Compare guard() {
        return state.version() == 1
                ? Compare.createRevision(key).equalTo(createRevision())
                : Compare.version(key).greaterThan(state.version() - 1);
    }

    /// Returns whether a state of the key includes the write that acquired the lock.
    boolean isHeldIn(KeyValue current) {
        return current.createRevision() == createRevision() && current.version() >= state.version();
    }

    /// Acquires the lock unless the key has a predecessor, and returns whether it did.
    ///
    /// @throws ClientException if this key was lost
    boolean tryAcquire(SessionDeadline deadline) {
        return acquireOrFindPredecessor(deadline).isEmpty();
    }

    private Optional<Predecessor> acquireOrFindPredecessor(SessionDeadline deadline) {
        while (!hasAcquired) {
            var predecessor = findPredecessor(deadline);
            if (predecessor.isPresent()) {
                return predecessor;
            }
            claim(deadline);
        }
        return Optional.empty();
    }

    /// Under a NOSPACE alarm the waiter keeps its place, so that the lock has a holder again once that is cleared.
    private void claim(SessionDeadline deadline) {
        try {
            write(deadline);
        } catch (RefusedException e) {
            if (!e.is(Refusal.NO_SPACE)) {
                throw e;
            }
            LockSupport.parkNanos(deadline.remaining(SESSION_CHECK_NANOS).toNanos());
        }
    }

    private Optional<Predecessor> findPredecessor(SessionDeadline deadline) {
        var option = GetOption.lastBy(SortTarget.CREATE_REVISION).withCreateRevisions(0, createRevision() - 1);
        var response = deadline.retry(timeout -> kv(timeout).get(blockingKeys, option));
        return response.first()
                .map(kv -> new Predecessor(kv.key(), response.header().revision()));
    }

    private record Predecessor(Key key, long readRevision) {}

    /// Blocks until the lock is acquired. Leaves the queue on any failure.
    void acquire(SessionDeadline deadline) {
        try {
            for (var ahead = acquireOrFindPredecessor(deadline);
                    ahead.isPresent();
                    ahead = acquireOrFindPredecessor(deadline)) {
                awaitDeletion(ahead.get(), deadline);
            }
        } catch (RuntimeException e) {
            leaveAsync();
            throw e;
        }
    }

    /// Blocks until the predecessor is deleted, or may have been. It keeps one watch for the whole wait, because
    /// creating a watch is slow when there are thousands of waiters.
    private void awaitDeletion(Predecessor predecessor, SessionDeadline deadline) {
        var option = WatchOption.DEFAULTS
                .withStartRevision(predecessor.readRevision() + 1)
                .withOnly(WatchOption.Events.DELETES)
                .requiringLeader();
        try (var events = session.client().watch().begin(KeyRange.of(predecessor.key()), option)) {
            long lastCheckNanos = System.nanoTime();
            while (events.poll(deadline.remaining(SESSION_CHECK_NANOS)).isEmpty()) {
                if (System.nanoTime() - lastCheckNanos >= RECHECK_NANOS) {
                    var current = findPredecessor(deadline);
                    if (current.isEmpty() || !current.get().key().equals(predecessor.key())) {
                        return;
                    }
                    lastCheckNanos = System.nanoTime();
                }
            }
        } catch (CompactedException e) {
            return; // the deletion may have been in the compacted history
        }
    }

    /// Leaves the queue. Blocks until the key is deleted or the session is lost.
    void leave() {
        if (!hasLeft.compareAndSet(false, true)) {
            return;
        }
        session.waiterLeases().remove(lease);
        try {
            SessionDeadline.of(session)
                    .retry(timeout -> session.client().lease().within(timeout).revoke(leaseId()));
        } catch (RuntimeException e) {
            if (e instanceof RefusedException refusal && refusal.is(Refusal.LEASE_NOT_FOUND)) {
                return;
            }
            var unused = session.waiterLeases().revokeAsync(lease);
            if (e instanceof ClientException error && error.reason() == ClientException.Reason.LOCK_LOST) {
                return;
            }
            throw e;
        }
    }

    /// Leaves the queue in the background, for callers that cannot block, such as an interrupted thread.
    void leaveAsync() {
        if (hasLeft.compareAndSet(false, true)) {
            var unused = session.waiterLeases().revokeAsync(lease);
        }
    }

    /// Waits for background work. An interrupt ends the wait but not the work.
    static void await(CompletableFuture<?> future) {
        try {
            future.get();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw CanceledException.of(EtcdException.Fate.UNKNOWN);
        } catch (ExecutionException e) {
            throw new IllegalStateException(e);
        }
    }
}
