package dev.cetera.client.leasing;

import dev.cetera.api.Refusal;
import dev.cetera.client.AsyncKV;
import dev.cetera.client.Compare;
import dev.cetera.client.EtcdException;
import dev.cetera.client.EtcdException.Fate;
import dev.cetera.client.GetOption;
import dev.cetera.client.GetResponse;
import dev.cetera.client.Key;
import dev.cetera.client.KeyRange;
import dev.cetera.client.KeyValue;
import dev.cetera.client.Op;
import dev.cetera.client.OpResponse;
import dev.cetera.client.PutOption;
import dev.cetera.client.RefusedException;
import dev.cetera.client.Txn;
import dev.cetera.client.TxnResponse;
import dev.cetera.client.WatchBatch;
import dev.cetera.client.WatchListener;
import dev.cetera.client.WatchOption;
import dev.cetera.client.transport.ChainedFuture;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// One write through the leasing cache, with its retries. It runs in a transaction that requires every key it may
/// change to be either unowned or owned by this client through exactly the known leasing key. If that guard fails, the
/// response lists the existing leasing keys; their owners are asked to release them, and the write is retried.
///
/// For a range, the guard is that no leasing key was created after the last listing: the revision at which every
/// leasing key either belonged to this client or has since been deleted.
///
/// Confined to the current attempt; attempts are sequential.
final class GuardedWrite<T extends OpResponse> {
    /// The interval at which the leasing keys are read again, even without a watch event.
    private static final long RECHECK_NANOS = TimeUnit.SECONDS.toNanos(2);

    private final Leasing leasing;
    private final AsyncKV delegate;
    private final OperationDeadline deadline;
    private final Op op;
    private final WriteSet writeSet;
    private final Function<TxnResponse, T> mapper;
    private final ChainedFuture<T> result = new ChainedFuture<>();
    private long listedRevision;

    /// Creates a write that has not started.
    ///
    /// @param mapper maps the transaction's response, whose first element belongs to `op`, to the caller's result
    GuardedWrite(
            Leasing leasing,
            AsyncKV delegate,
            long timeoutNanos,
            Op op,
            WriteSet writeSet,
            Function<TxnResponse, T> mapper) {
        this.leasing = leasing;
        this.delegate = delegate;
        this.deadline = OperationDeadline.of(timeoutNanos);
        this.op = op;
        this.writeSet = writeSet;
        this.mapper = mapper;
    }

    CompletableFuture<T> start() {
        attempt();
        return result;
    }

    private void attempt() {
        if (result.isDoneOrAbandoned()) {
            return;
        }
        AsyncKV timedKv;
        try {
            timedKv = deadline.applyTo(delegate);
        } catch (EtcdException e) {
            result.fail(e);
            return;
        }
        var session = leasing.session();
        var ownedEntries = session.cache().beginWrite(writeSet);
        var readBackKeys = keysToReadBack(ownedEntries);
        result.then(
                timedKv.commit(guardedTxn(session, ownedEntries, readBackKeys)),
                response -> handleResponse(session, ownedEntries, readBackKeys, response),
                failure -> handleFailure(session, ownedEntries, failure));
    }

    private void handleResponse(
            LeasingSession session,
            Map<Key, LeaseCache.Entry> ownedEntries,
            List<Key> readBackKeys,
            TxnResponse response) {
        if (!response.succeeded()) {
            resolveConflicts(session, ownedEntries, response);
            return;
        }
        session.cache().recordHeader(response.header());
        session.cache()
                .completeWrite(
                        ownedEntries,
                        statesAfterWrite(ownedEntries, readBackKeys, response),
                        response.header().revision())
                .forEach(session::release);
        result.succeed(mapper.apply(response));
    }

    // The transaction

    private Txn guardedTxn(LeasingSession session, Map<Key, LeaseCache.Entry> ownedEntries, List<Key> readBackKeys) {
        var compares = new ArrayList<Compare>();
        var conflictReads = new ArrayList<Op>();
        for (var key : writeSet.keys()) {
            var leasingKey = leasing.namespace().outer(key);
            var entry = ownedEntries.get(key);
            compares.add(Compare.createRevision(leasingKey).equalTo(entry == null ? 0 : entry.acquiredRevision()));
            conflictReads.add(Op.get(leasingKey));
        }
        // A backup with the newest leasing key has the older ones too. One comparison for each would lower the number
        // of keys that fit into a transaction.
        writeSet.keys().stream()
                .flatMap(key -> Stream.ofNullable(ownedEntries.get(key)))
                .max(Comparator.comparingLong(LeaseCache.Entry::acquiredRevision))
                .ifPresent(newest -> compares.add(session.ownsCondition(newest.key())));
        for (var range : writeSet.ranges()) {
            var leasingKeys = leasing.namespace().outer(range);
            compares.add(Compare.createRevision(leasingKeys).lessThan(listedRevision + 1));
            conflictReads.add(Op.get(leasingKeys, GetOption.DEFAULTS));
        }
        var ops = new ArrayList<Op>();
        ops.add(op);
        readBackKeys.forEach(key -> ops.add(Op.get(
                KeyRange.of(key), readsBackKeysOnly() ? GetOption.DEFAULTS.withKeysOnly() : GetOption.DEFAULTS)));
        return new Txn(compares, ops, conflictReads);
    }

    /// Returns the owned keys that the transaction reads back after the write, because no other response has their
    /// new state.
    private List<Key> keysToReadBack(Map<Key, LeaseCache.Entry> ownedEntries) {
        return op instanceof Op.Delete
                ? List.of()
                : writeSet.keys().stream().filter(ownedEntries::containsKey).toList();
    }

    /// A read without values needs a known value and no lease, because etcd 3.7 omits the lease too.
    private boolean readsBackKeysOnly() {
        return op instanceof Op.Put put
                && put.option().keeps() != PutOption.Keeps.VALUE
                && put.option().lease() == 0;
    }

    private Map<Key, CacheEvaluator.State> statesAfterWrite(
            Map<Key, LeaseCache.Entry> ownedEntries, List<Key> readBackKeys, TxnResponse response) {
        var states = new HashMap<Key, CacheEvaluator.State>();
        if (op instanceof Op.Delete) {
            ownedEntries.keySet().forEach(key -> states.put(key, CacheEvaluator.State.ABSENT));
        }
        for (int i = 0; i < readBackKeys.size(); i++) {
            states.put(readBackKeys.get(i), toState(response.get(1 + i)));
        }
        return states;
    }

    private CacheEvaluator.State toState(GetResponse response) {
        @Nullable KeyValue kv = response.first().orElse(null);
        if (kv == null) {
            return CacheEvaluator.State.ABSENT;
        }
        return new CacheEvaluator.State(
                readsBackKeysOnly() && op instanceof Op.Put put ? CacheEvaluator.withValue(kv, put.value()) : kv);
    }

    // Failures and conflicts

    private void handleFailure(LeasingSession session, Map<Key, LeaseCache.Entry> ownedEntries, Throwable failure) {
        if (failure instanceof RefusedException refusal
                && refusal.is(Refusal.TOO_MANY_OPS)
                && writeSet.keys().stream().anyMatch(ownedEntries::containsKey)) {
            // Without owned keys, the guard has one comparison less.
            session.cache().completeWrite(ownedEntries, Map.of(), 0).forEach(session::release);
            attempt();
            return;
        }
        if (failure instanceof EtcdException cause && cause.fate() == Fate.NOT_APPLIED) {
            session.cache().abortWrite(ownedEntries);
        } else {
            session.cache().completeWrite(ownedEntries, Map.of(), 0).forEach(session::release);
        }
        result.fail(failure);
    }

    /// Has the conflicting leasing keys deleted, then retries the write.
    private void resolveConflicts(
            LeasingSession session, Map<Key, LeaseCache.Entry> ownedEntries, TxnResponse txnResponse) {
        var existingLeasingKeys = new HashMap<Key, KeyValue>();
        for (var response : txnResponse.responses()) {
            ((GetResponse) response)
                    .kvs()
                    .forEach(leasingKey ->
                            existingLeasingKeys.put(leasing.namespace().inner(leasingKey.key()), leasingKey));
        }
        ownedEntries.forEach((key, entry) -> {
            var leasingKey = existingLeasingKeys.get(key);
            if (leasingKey == null
                    || leasingKey.createRevision() != entry.acquiredRevision()
                    || leasingKey.lease() != session.leaseId()) {
                session.cache().evict(key, entry.acquiredRevision()); // another client deleted our leasing key
            }
        });
        session.cache().abortWrite(ownedEntries);
        var deletions = new ArrayList<CompletableFuture<Boolean>>();
        existingLeasingKeys.forEach((key, leasingKey) -> {
            long createRevision = leasingKey.createRevision();
            if (leasingKey.lease() != session.leaseId()) {
                deletions.add(requestRevocation(leasingKey));
            } else if (!session.cache().owns(key, createRevision)) {
                // The leasing key is orphaned, or its acquisition is still in flight and must not cache the key.
                session.cache().evict(key, Long.MAX_VALUE);
                deletions.add(session.releaseAsync(key, createRevision).thenApply(ignored -> true));
            }
        });
        result.then(CompletableFuture.allOf(deletions.toArray(CompletableFuture<?>[]::new)), ignored -> {
            if (deletions.stream().allMatch(CompletableFuture::join)) {
                listedRevision = txnResponse.header().revision();
            }
            attempt();
        });
    }

    /// Asks the owner to release a key. Completes with true when the leasing key is gone, and with false when it is
    /// time to check again.
    private CompletableFuture<Boolean> requestRevocation(KeyValue leasingKey) {
        var key = leasingKey.key();
        var revocation = Txn.when(Compare.createRevision(key).equalTo(leasingKey.createRevision()))
                .then(Op.put(key, LeasingSession.REVOKE, PutOption.DEFAULTS.keepingLease()));
        return deadline.applyTo(delegate)
                .commit(revocation)
                .thenCompose(response -> response.succeeded()
                        ? awaitDeletion(key, response.header().revision() + 1)
                        : CompletableFuture.completedFuture(true));
    }

    private CompletableFuture<Boolean> awaitDeletion(Key key, long startRevision) {
        var deleted = new CompletableFuture<Boolean>();
        var option = WatchOption.DEFAULTS
                .withStartRevision(startRevision)
                .withOnly(WatchOption.Events.DELETES)
                .requiringLeader();
        var listener = new WatchListener() {
            @Override
            public void onBatch(WatchBatch batch) {
                deleted.complete(true);
            }

            @Override
            public void onEnd(EtcdException cause) {
                deleted.complete(false);
            }
        };
        // The application's executor may be blocked waiting for this write.
        var watcher = leasing.client().watch().listen(KeyRange.of(key), option, listener, Runnable::run);
        var unused = result.whenComplete((ignored, failure) -> deleted.complete(false));
        var unusedCloser = deleted.whenComplete((ignored, failure) -> watcher.close());
        long delayNanos = Math.max(0, Math.min(RECHECK_NANOS, deadline.remainingNanos()));
        leasing.client().later(() -> deleted.complete(false), Duration.ofNanos(delayNanos));
        return deleted;
    }
}
