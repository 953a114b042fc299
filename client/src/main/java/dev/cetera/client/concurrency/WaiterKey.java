package dev.cetera.client.concurrency;

import dev.cetera.api.Refusal;
import dev.cetera.client.CanceledException;
import dev.cetera.client.ClientException;
import dev.cetera.client.Compare;
import dev.cetera.client.EtcdException;
import dev.cetera.client.GetOption;
import dev.cetera.client.GetOption.SortTarget;
import dev.cetera.client.GetResponse;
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
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;

/// A waiter's place in the queue of a lock, election or barrier: a key of this session, numbered by its create
/// revision. A waiter's turn comes when no key precedes its own. Revisions increase, so the number is a fencing token:
/// every later waiter has a higher one.
///
/// The key is named after a [lease][WaiterLeases] that belongs to this waiter alone, so creating and deleting it are
/// idempotent, and both are retried while the session is alive.
///
/// Acquiring writes nothing but the new key. Go's read-write lock orders keys by mod revision, an election's observers
/// report every put, and a NOSPACE alarm refuses puts.
///
/// Confined to one thread until it holds the lock, and thread-safe from then on.
final class WaiterKey {
    private final Session session;
    private final KeepAlive lease;
    private final Key key;
    private final KeyRange blockingKeys;
    private final AtomicBoolean hasLeft = new AtomicBoolean();

    private volatile long createRevision;

    /// The store's revision when the lock was acquired, and 0 until then.
    private volatile long acquiredRevision;

    private WaiterKey(Session session, KeepAlive lease, Key prefix, KeyRange blockingKeys) {
        this.session = session;
        this.lease = lease;
        this.key = prefix.plus(Long.toHexString(lease.leaseId()));
        this.blockingKeys = blockingKeys;
    }

    /// Creates a key at the end of a queue.
    ///
    /// @param prefix the prefix of the key
    /// @param blockingKeys the range of its predecessors
    static WaiterKey create(SessionDeadline deadline, Key prefix, KeyRange blockingKeys, Value value) {
        var session = deadline.session();
        var waiter = new WaiterKey(session, deadline.retry(session.waiterLeases()::grant), prefix, blockingKeys);
        try {
            waiter.write(deadline, value);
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

    /// Creates a key that waits for no other, because no key is equal to its prefix. It counts as held at once,
    /// so the session ends if a restore removes it.
    static WaiterKey createUnqueued(SessionDeadline deadline, Key prefix) {
        return create(deadline, prefix, KeyRange.of(prefix), Value.EMPTY);
    }

    /// Creates the key unless an earlier attempt did, and acquires the lock if the key is first.
    private void write(SessionDeadline deadline, Value value) {
        var put = Op.put(key, value, PutOption.DEFAULTS.withLease(leaseId()));
        var txn = Txn.when(Compare.missing(key)).then(put, getOldest()).otherwise(Op.get(key), getOldest());
        long resumptions = session.waiterLeases().resumptions();
        var response = deadline.retry(timeout -> kv(timeout).commit(txn));
        long revision = response.header().revision();
        createRevision = response.succeeded()
                ? revision
                : response.get(0).first().orElseThrow().createRevision();
        if (predecessorIn(response.get(1)).isEmpty()) {
            onAcquired(revision, resumptions);
        }
    }

    private void onAcquired(long revision, long resumptionsBefore) {
        if (!isAlive()) {
            throw new ClientException(ClientException.Reason.LOCK_LOST);
        }
        acquiredRevision = revision;
        session.waiterLeases().onAcquired(this, resumptionsBefore);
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
        return session.isOwnLeaseAlive() && lease.isAlive();
    }

    /// Returns a condition that holds while the key exists. After a restore, its predecessors may exist too.
    Compare exists() {
        return Compare.createRevision(key).equalTo(createRevision);
    }

    /// Also requires that the key has no predecessor. A reader cannot, because the comparison fails for an empty
    /// range.
    Txn guardedTxn() {
        var isFirst = Compare.createRevision(blockingKeys).greaterThan(createRevision - 1);
        return blockingKeys.contains(key) ? Txn.when(exists(), isFirst) : Txn.when(exists());
    }

    /// Returns a read that finds a predecessor if there is one.
    Op.Get getOldest() {
        return Op.get(blockingKeys, GetOption.firstBy(SortTarget.CREATE_REVISION));
    }

    Optional<KeyValue> predecessorIn(GetResponse response) {
        return response.kvs().stream()
                .filter(kv -> kv.createRevision() < createRevision)
                .findFirst();
    }

    boolean isSameKey(KeyValue kv) {
        return kv.createRevision() == createRevision && kv.key().equals(key);
    }

    /// Acquires the lock unless the key has a predecessor, and returns whether it did.
    ///
    /// @throws ClientException if this key was lost
    boolean tryAcquire(SessionDeadline deadline) {
        if (acquiredRevision == 0) {
            var unused = checkQueue(deadline);
        }
        return acquiredRevision != 0;
    }

    /// Reads the nearest predecessor, and acquires the lock if there is none. It uses no transaction, because older
    /// releases of etcd refuse even a read-only one beyond their quota.
    private GetResponse checkQueue(SessionDeadline deadline) {
        long resumptions = session.waiterLeases().resumptions();
        var newestTwo = GetOption.lastBy(SortTarget.CREATE_REVISION)
                .withCreateRevisions(0, createRevision)
                .withLimit(2);
        var queue = deadline.retry(timeout -> kv(timeout).get(blockingKeys, newestTwo));
        if (predecessorIn(queue).isEmpty()) {
            var own = blockingKeys.contains(key)
                    ? queue
                    : deadline.retry(timeout -> kv(timeout).get(key));
            if (own.kvs().stream().noneMatch(this::isSameKey)) {
                throw new ClientException(ClientException.Reason.LOCK_LOST);
            }
            onAcquired(own.header().revision(), resumptions);
        }
        return queue;
    }

    /// Blocks until the lock is acquired. Leaves the queue on any failure.
    void acquire(SessionDeadline deadline) {
        try {
            while (acquiredRevision == 0) {
                var queue = checkQueue(deadline);
                predecessorIn(queue).ifPresent(kv -> new KeyWaits(deadline).awaitDeletion(kv, queue.header()));
            }
        } catch (RuntimeException e) {
            leaveAsync();
            throw e;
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
