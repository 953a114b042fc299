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

/// A waiter's place in the queue of a lock, election or barrier: a key of this session, numbered by its create
/// revision. A waiter's turn comes when no key precedes its own. Revisions increase, so the number is a fencing token:
/// every later waiter has a higher one.
///
/// The key belongs to this waiter alone, so creating and deleting it are idempotent, and both are retried while the
/// session is alive. An abandoned request may still be applied at any later time. A late delete finds a different
/// create revision and does nothing. A late put would recreate the key after the waiter has left, and nothing would
/// delete it. The lease is therefore revoked when such a waiter leaves, which makes members reject the put.
final class WaiterKey {
    /// The longest time until a waiter notices that its session is lost.
    static final long SESSION_CHECK_NANOS = TimeUnit.SECONDS.toNanos(1);
    /// The interval at which the queue is read again, even without a watch event.
    private static final long RECHECK_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final Session session;
    private final KeepAlive lease;
    private final Key key;
    private final long createRevision;
    private final boolean putInDoubt;
    private final AtomicBoolean hasLeft = new AtomicBoolean();

    /// Creates a handle to an existing key.
    ///
    /// @param putInDoubt whether an abandoned put of the key may still be applied
    private WaiterKey(Session session, KeepAlive lease, Key key, long createRevision, boolean putInDoubt) {
        this.session = session;
        this.lease = lease;
        this.key = key;
        this.createRevision = createRevision;
        this.putInDoubt = putInDoubt;
    }

    /// Creates a key at the end of a queue.
    ///
    /// @param prefix the prefix of the queue's keys
    static WaiterKey create(SessionDeadline deadline, Key prefix, Value value) {
        var leases = deadline.session().waiterLeases();
        try {
            return create(deadline, deadline.retry(leases::acquire), prefix, value);
        } catch (RefusedException e) {
            if (!e.is(Refusal.LEASE_NOT_FOUND)) {
                throw e;
            }
            // Another client has revoked a pooled lease.
            return create(deadline, deadline.retry(leases::grant), prefix, value);
        }
    }

    private static WaiterKey create(SessionDeadline deadline, KeepAlive lease, Key prefix, Value value) {
        var session = deadline.session();
        var key = prefix.plus(Long.toHexString(lease.leaseId()));
        var put = Op.put(key, value, PutOption.DEFAULTS.withLease(lease.leaseId()));
        var txn = Txn.when(Compare.missing(key)).then(put).otherwise(Op.get(key));
        var inDoubt = new AtomicBoolean();
        try {
            var response = deadline.retry(timeout -> {
                try {
                    return session.client().kv().within(timeout).commit(txn);
                } catch (EtcdException e) {
                    inDoubt.compareAndSet(false, e.fate() == EtcdException.Fate.UNKNOWN);
                    throw e;
                }
            });
            long createRevision = response.succeeded()
                    ? response.header().revision()
                    : response.get(0).first().orElseThrow().createRevision();
            return new WaiterKey(session, lease, key, createRevision, inDoubt.get());
        } catch (RuntimeException e) {
            // The key may have been created anyway, and would block all later waiters.
            var unused = session.waiterLeases().revokeAsync(lease);
            throw e;
        }
    }

    private KV kv(Duration timeout) {
        return session.client().kv().within(timeout);
    }

    Key key() {
        return key;
    }

    long createRevision() {
        return createRevision;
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

    /// Returns a condition that holds while this key exists with its original create revision.
    Compare existsCondition() {
        return Compare.createRevision(key).equalTo(createRevision);
    }

    /// Returns whether no key in the given range has a lower create revision.
    ///
    /// @throws ClientException if this key was lost
    boolean isFirstInQueue(KeyRange blockingKeys, SessionDeadline deadline) {
        if (findPredecessor(blockingKeys, deadline).isPresent()) {
            return false;
        }
        requireOwnKey(deadline);
        return true;
    }

    /// Verifies that this key still exists after the check for predecessors. If it was deleted, other waiters may
    /// have had their turn since.
    private void requireOwnKey(SessionDeadline deadline) {
        var response = deadline.retry(timeout -> kv(timeout).get(key));
        if (response.first().filter(kv -> kv.createRevision() == createRevision).isEmpty() || !isAlive()) {
            throw new ClientException(ClientException.Reason.LOCK_LOST);
        }
        session.waiterLeases().heldKeys.put(leaseId(), this);
    }

    private Optional<Predecessor> findPredecessor(KeyRange blockingKeys, SessionDeadline deadline) {
        var option = GetOption.lastBy(SortTarget.CREATE_REVISION).withCreateRevisions(0, createRevision - 1);
        var response = deadline.retry(timeout -> kv(timeout).get(blockingKeys, option));
        return response.first()
                .map(kv -> new Predecessor(kv.key(), response.header().revision()));
    }

    private record Predecessor(Key key, long readRevision) {}

    /// Blocks until no key in the given range has a lower create revision. Leaves the queue on any failure.
    void awaitFirstInQueue(KeyRange blockingKeys, SessionDeadline deadline) {
        try {
            for (var ahead = findPredecessor(blockingKeys, deadline);
                    ahead.isPresent();
                    ahead = findPredecessor(blockingKeys, deadline)) {
                awaitDeletion(ahead.get(), blockingKeys, deadline);
            }
            requireOwnKey(deadline);
        } catch (RuntimeException e) {
            leaveAsync();
            throw e;
        }
    }

    /// Blocks until the predecessor is deleted, or may have been. It keeps one watch for the whole wait, because
    /// creating a watch is slow when there are thousands of waiters.
    private void awaitDeletion(Predecessor predecessor, KeyRange blockingKeys, SessionDeadline deadline) {
        var option = WatchOption.DEFAULTS
                .withStartRevision(predecessor.readRevision() + 1)
                .withOnly(WatchOption.Events.DELETES)
                .requiringLeader();
        try (var events = session.client().watch().begin(KeyRange.of(predecessor.key()), option)) {
            long lastCheckNanos = System.nanoTime();
            while (events.poll(deadline.remaining(SESSION_CHECK_NANOS)).isEmpty()) {
                if (System.nanoTime() - lastCheckNanos >= RECHECK_NANOS) {
                    var current = findPredecessor(blockingKeys, deadline);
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
        session.waiterLeases().heldKeys.remove(leaseId());
        if (putInDoubt) {
            await(session.waiterLeases().revokeAsync(lease));
            return;
        }
        var txn = Txn.when(existsCondition()).then(Op.delete(key));
        try {
            SessionDeadline.of(session).retry(timeout -> kv(timeout).commit(txn));
        } catch (RuntimeException e) {
            var unused = session.waiterLeases().revokeAsync(lease);
            if (e instanceof ClientException error && error.reason() == ClientException.Reason.LOCK_LOST) {
                return;
            }
            throw e;
        }
        session.waiterLeases().returnToPool(lease);
    }

    /// Leaves the queue in the background, for callers that cannot block, such as an interrupted thread.
    void leaveAsync() {
        if (hasLeft.compareAndSet(false, true)) {
            session.waiterLeases().heldKeys.remove(leaseId());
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
