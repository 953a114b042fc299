package dev.cetera.client.concurrency;

import dev.cetera.api.Refusal;
import dev.cetera.client.CanceledException;
import dev.cetera.client.ClientException;
import dev.cetera.client.Compare;
import dev.cetera.client.DeadlineException;
import dev.cetera.client.EtcdException;
import dev.cetera.client.GetResponse;
import dev.cetera.client.KV;
import dev.cetera.client.KeepAlive;
import dev.cetera.client.Key;
import dev.cetera.client.KeyRange;
import dev.cetera.client.KeyValue;
import dev.cetera.client.Lease;
import dev.cetera.client.Op;
import dev.cetera.client.PutOption;
import dev.cetera.client.RefusedException;
import dev.cetera.client.Txn;
import dev.cetera.client.TxnResponse;
import dev.cetera.client.Value;
import dev.cetera.client.transport.ChainedFuture;
import dev.cetera.client.transport.ReadOnlyFuture;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/// A waiter's place in a [WaiterQueue]: a key of this session, numbered by its create revision. Revisions increase, so
/// the number is a fencing token: every later waiter has a higher one.
///
/// The key is named after a [lease][WaiterLeases] that belongs to this waiter alone, so creating and deleting it are
/// idempotent, and both are retried while the session is alive.
///
/// Acquiring writes nothing but the new key. Go's read-write lock orders keys by mod revision, an election's observers
/// report every put, and a NOSPACE alarm refuses puts.
///
/// The requests and the meaning of their responses are separate from the blocking methods, because a [Candidate] sends
/// them without a thread. One thread at a time acquires; all else is thread-safe.
final class WaiterKey {
    private final Session session;
    private final KeepAlive lease;
    private final WaiterQueue queue;
    private final Key key;
    private final AtomicBoolean hasLeft = new AtomicBoolean();
    private final ReadOnlyFuture<EtcdException> lost = new ReadOnlyFuture<>();
    private final CompletableFuture<@Nullable Void> ended = new CompletableFuture<>();
    private volatile boolean isLost;

    private volatile long createRevision;

    /// The store's revision when the lock was acquired, and 0 until then.
    private volatile long acquiredRevision;

    /// What the last response has shown that the key must wait for; null if the queue is unknown or the lock
    /// acquired.
    private volatile @Nullable KeyChange turn;

    /// Keeps the lease alive, without creating the key.
    WaiterKey(Session session, Lease.GrantResponse grant, WaiterQueue queue) {
        this.session = session;
        this.lease = session.waiterLeases().add(grant);
        this.queue = queue;
        this.key = queue.prefix().plus(Long.toHexString(grant.id()));
    }

    /// Creates a key at the end of a queue.
    static WaiterKey create(SessionDeadline deadline, WaiterQueue queue, Value value) {
        var pool = deadline.session().pool();
        var spare = pool.takeSpare();
        if (spare.isPresent()) {
            try {
                return create(deadline, spare.get(), queue, value);
            } catch (RefusedException e) {
                if (!e.is(Refusal.LEASE_NOT_FOUND)) {
                    throw e;
                }
                pool.discardSpares();
            }
        }
        var grant =
                deadline.retry(timeout -> pool.client().lease().within(timeout).grant(pool.ttl()));
        return create(deadline, grant, queue, value);
    }

    private static WaiterKey create(
            SessionDeadline deadline, Lease.GrantResponse grant, WaiterQueue queue, Value value) {
        var waiter = new WaiterKey(deadline.session(), grant, queue);
        try {
            var txn = waiter.creation(value);
            long resumptions = waiter.resumptions();
            waiter.onCreated(deadline.retry(timeout -> waiter.kv(timeout).commit(txn)), resumptions);
        } catch (RuntimeException e) {
            var unused = waiter.leaveAsync(); // the key may have been created anyway, and would block later waiters
            throw e;
        }
        return waiter;
    }

    /// Creates a key that waits for no other, because no key is equal to its prefix. It counts as held at once,
    /// so the session ends if a restore removes it.
    static WaiterKey createUnqueued(SessionDeadline deadline, Key prefix) {
        var waiter = create(deadline, new WaiterQueue(prefix, KeyRange.of(prefix), 1), Value.EMPTY);
        waiter.acquire(deadline);
        return waiter;
    }

    // Requests and responses

    /// Returns the transaction that creates the key, unless an earlier attempt has.
    Txn creation(Value value) {
        var put = Op.put(key, value, PutOption.DEFAULTS.withLease(leaseId()));
        return Txn.when(Compare.missing(key)).then(put, queue.readUpTo(0)).otherwise(Op.get(key));
    }

    /// Returns the value to pass on with the response to a request that is sent next.
    long resumptions() {
        return session.waiterLeases().resumptions();
    }

    void onCreated(TxnResponse response, long resumptionsBefore) {
        if (!response.succeeded()) {
            createRevision = response.get(0).first().orElseThrow().createRevision();
            return;
        }
        createRevision = response.header().revision();
        if (isTurn(response.get(1), createRevision)) {
            onAcquired(createRevision, resumptionsBefore);
        }
    }

    /// Returns the read of the queue. It is no transaction, because older releases of etcd refuse even a read-only
    /// one beyond their quota.
    Op.Get queueRead() {
        return queue.readUpTo(createRevision);
    }

    /// Returns whether the predecessors in a read leave room for this key, and otherwise records what to wait for.
    boolean isTurn(GetResponse read, long readRevision) {
        var predecessors = WaiterQueue.predecessors(read.kvs(), createRevision);
        boolean isTurn = queue.isTurnAfter(predecessors);
        turn = isTurn ? null : queue.turnAfter(predecessors, createRevision, readRevision);
        return isTurn;
    }

    /// Acquires the lock after a read has shown that it is this key's turn.
    ///
    /// @param own a read, not older than that one, whose range has this key
    /// @throws ClientException if this key was lost
    void onTurn(GetResponse own, long resumptionsBefore) {
        if (own.kvs().stream().noneMatch(this::isSameKey)) {
            throw new ClientException(ClientException.Reason.LOCK_LOST);
        }
        onAcquired(own.header().revision(), resumptionsBefore);
    }

    private void onAcquired(long revision, long resumptionsBefore) {
        session.waiterLeases().onAcquired(this, resumptionsBefore); // first, so that a loss from now on is reported
        if (!isAlive()) {
            throw new ClientException(ClientException.Reason.LOCK_LOST);
        }
        acquiredRevision = revision;
    }

    @Nullable
    KeyChange turn() {
        return turn;
    }

    /// Asks the store whether the key exists and has its turn. A restore can undo either.
    CompletableFuture<Boolean> stillHolds() {
        return ChainedFuture.of(
                kv(LeasePool.REQUEST_TIMEOUT).async().commit(Txn.when(exists()).then(queueRead())),
                response -> response.succeeded()
                        && queue.isTurnAfter(
                                WaiterQueue.predecessors(response.get(0).kvs(), createRevision)));
    }

    private KV kv(Duration timeout) {
        return session.client().kv().within(timeout);
    }

    // State

    Key key() {
        return key;
    }

    long createRevision() {
        return createRevision;
    }

    boolean isAcquired() {
        return acquiredRevision != 0;
    }

    long acquiredRevision() {
        return acquiredRevision;
    }

    long leaseId() {
        return lease.leaseId();
    }

    Session session() {
        return session;
    }

    /// Returns whether the key can be relied on, according to the local clock.
    boolean isAlive() {
        return !isLost && isLeaseAlive();
    }

    /// Like [#isAlive], but ignores a deletion of the key.
    boolean isLeaseAlive() {
        return session.isOwnLeaseAlive() && lease.isAlive();
    }

    /// Returns the state of this key's lease, or `LOST` once the key cannot be relied on.
    Session.State state() {
        return !isAlive() ? Session.State.LOST : lease.isAtRisk() ? Session.State.AT_RISK : Session.State.RENEWING;
    }

    /// Returns a future that completes with the cause if the lock is lost before it is released.
    CompletableFuture<EtcdException> lost() {
        return lost;
    }

    /// Returns a future that completes when the lock is lost, or its release begins. Its dependents must not block.
    CompletableFuture<?> ended() {
        return ended;
    }

    /// Ends this acquisition alone. Its lease is still renewed, so that a revoked one ends the session.
    void onDeleted() {
        var cause = new ClientException(ClientException.Reason.LOCK_LOST);
        cause.initCause(new IllegalStateException("the key " + key + " was deleted"));
        markLost(cause);
    }

    void markLost(EtcdException cause) {
        if (!hasLeft.get()) {
            isLost = true;
            ended.complete(null);
            // A dependent may block, and must not delay the other holders of the session.
            session.client().later(() -> lost.completeInternal(cause), Duration.ZERO);
        }
    }

    /// Returns a condition that holds while the key exists. After a restore, its predecessors may exist too.
    Compare exists() {
        return Compare.createRevision(key).equalTo(createRevision);
    }

    /// Also requires that an exclusive key has no predecessor. A reader cannot, because the comparison fails for an
    /// empty range.
    Txn guardedTxn() {
        var isFirst = Compare.createRevision(queue.blockingKeys()).greaterThan(createRevision - 1);
        return isInOwnRange() && queue.limit() == 1 ? Txn.when(exists(), isFirst) : Txn.when(exists());
    }

    private boolean isInOwnRange() {
        return queue.blockingKeys().contains(key);
    }

    boolean isSameKey(KeyValue kv) {
        return kv.createRevision() == createRevision && kv.key().equals(key);
    }

    // Blocking methods

    /// Acquires the lock if it is this key's turn, and otherwise leaves the queue. Returns whether it has acquired
    /// it.
    ///
    /// @throws ClientException if this key was lost
    boolean tryAcquire(SessionDeadline deadline) {
        try {
            if (!isAcquired() && turn == null) {
                checkQueue(deadline);
            }
        } catch (RuntimeException e) {
            var unused = leaveAsync();
            throw e;
        }
        if (!isAcquired()) {
            leave();
        }
        return isAcquired();
    }

    /// Blocks until the lock is acquired. Leaves the queue on any failure.
    void acquire(SessionDeadline deadline) {
        try {
            while (!isAcquired()) {
                var change = turn;
                if (change != null) {
                    var unused = new KeyWaits(deadline).await(change);
                }
                checkQueue(deadline);
            }
        } catch (RuntimeException e) {
            var unused = leaveAsync();
            throw e;
        }
    }

    private void checkQueue(SessionDeadline deadline) {
        long resumptions = resumptions();
        var read = deadline.retry(timeout -> kv(timeout).get(queueRead()));
        if (isTurn(read, read.header().revision())) {
            onTurn(isInOwnRange() ? read : deadline.retry(timeout -> kv(timeout).get(key)), resumptions);
        }
    }

    /// Leaves the queue. Blocks until the key is deleted, but no longer than its lease or session would have
    /// lasted.
    void leave() {
        var remaining = lease.remaining();
        if (!beginLeaving()) {
            return;
        }
        try {
            SessionDeadline.of(session, remaining)
                    .retry(timeout -> session.client().lease().within(timeout).revoke(leaseId()));
        } catch (RuntimeException e) {
            if (e instanceof RefusedException refusal && refusal.is(Refusal.LEASE_NOT_FOUND)) {
                return;
            }
            var revocation = session.pool().revoke(leaseId());
            if (e instanceof CanceledException) {
                var unused = Waits.awaitRelease(revocation, remaining);
            } else if (!(e instanceof ClientException) && !(e instanceof DeadlineException)) {
                throw e;
            }
        }
    }

    /// Leaves the queue [in the background][LeasePool#revoke].
    CompletableFuture<?> leaveAsync() {
        return beginLeaving() ? session.pool().revoke(leaseId()) : CompletableFuture.allOf();
    }

    private boolean beginLeaving() {
        if (!hasLeft.compareAndSet(false, true)) {
            return false;
        }
        session.waiterLeases().remove(lease);
        ended.complete(null);
        return true;
    }
}
