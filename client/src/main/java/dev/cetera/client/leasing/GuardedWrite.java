package dev.cetera.client.leasing;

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
import dev.cetera.client.Txn;
import dev.cetera.client.TxnResponse;
import dev.cetera.client.WatchBatch;
import dev.cetera.client.WatchListener;
import dev.cetera.client.WatchOption;
import dev.cetera.client.transport.ChainedFuture;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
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
    private final AsyncKV all;
    private final OperationDeadline limit;
    private final Op op;
    private final WriteSet scope;
    private final Function<TxnResponse, T> mapper;
    private final ChainedFuture<T> result = new ChainedFuture<>();
    private long listed;

    /// Creates a write that has not started.
    ///
    /// @param mapper maps the transaction's response, whose first element belongs to `op`, to the caller's result
    GuardedWrite(
            Leasing leasing, AsyncKV all, long limitNanos, Op op, WriteSet scope, Function<TxnResponse, T> mapper) {
        this.leasing = leasing;
        this.all = all;
        this.limit = OperationDeadline.of(limitNanos);
        this.op = op;
        this.scope = scope;
        this.mapper = mapper;
    }

    CompletableFuture<T> begin() {
        attempt();
        return result;
    }

    private void attempt() {
        if (result.isOver()) {
            return;
        }
        AsyncKV members;
        try {
            members = limit.in(all);
        } catch (EtcdException e) {
            result.fail(e);
            return;
        }
        var session = leasing.session();
        var own = session.cache().beginWrite(scope);
        var readBack = readBack(own);
        result.then(
                members.commit(conditional(own, readBack)),
                done -> handleResponse(session, own, readBack, done),
                failure -> failed(session, own, failure));
    }

    private void handleResponse(
            LeasingSession session, Map<Key, LeaseCache.Entry> own, List<Key> readBack, TxnResponse done) {
        if (!done.succeeded()) {
            resolveConflicts(session, own, done);
            return;
        }
        session.cache().saw(done.header());
        session.cache()
                .written(own, states(own, readBack, done), done.header().revision())
                .forEach(session::release);
        result.succeed(mapper.apply(done));
    }

    // The transaction

    private Txn conditional(Map<Key, LeaseCache.Entry> own, List<Key> readBack) {
        var compares = new ArrayList<Compare>();
        var seen = new ArrayList<Op>();
        for (var key : scope.keys()) {
            var leasingKey = leasing.names().outer(key);
            var entry = own.get(key);
            compares.add(Compare.createRevision(leasingKey).equalTo(entry == null ? 0 : entry.since()));
            seen.add(Op.get(KeyRange.of(leasingKey), GetOption.DEFAULTS.withKeysOnly()));
        }
        for (var range : scope.ranges()) {
            var leasingKeys = leasing.names().outer(range);
            compares.add(Compare.createRevision(leasingKeys).lessThan(listed + 1));
            seen.add(Op.get(leasingKeys, GetOption.DEFAULTS.withKeysOnly()));
        }
        var ops = new ArrayList<Op>();
        ops.add(op);
        readBack.forEach(key -> ops.add(
                Op.get(KeyRange.of(key), valueIsKnown() ? GetOption.DEFAULTS.withKeysOnly() : GetOption.DEFAULTS)));
        return new Txn(compares, ops, seen);
    }

    /// Returns the owned keys that the transaction reads back after the write, because no other response has their
    /// new state.
    private List<Key> readBack(Map<Key, LeaseCache.Entry> own) {
        return op instanceof Op.Delete
                ? List.of()
                : scope.keys().stream().filter(own::containsKey).toList();
    }

    private boolean valueIsKnown() {
        return op instanceof Op.Put put && put.option().keeps() != PutOption.Keeps.VALUE;
    }

    private Map<Key, CacheEvaluator.State> states(
            Map<Key, LeaseCache.Entry> own, List<Key> readBack, TxnResponse done) {
        var states = new HashMap<Key, CacheEvaluator.State>();
        if (op instanceof Op.Delete) {
            own.keySet().forEach(key -> states.put(key, CacheEvaluator.State.ABSENT));
        }
        for (int i = 0; i < readBack.size(); i++) {
            states.put(readBack.get(i), state(done.get(1 + i)));
        }
        return states;
    }

    private CacheEvaluator.State state(GetResponse seen) {
        @Nullable KeyValue kv = seen.first().orElse(null);
        if (kv == null) {
            return CacheEvaluator.State.ABSENT;
        }
        return new CacheEvaluator.State(
                valueIsKnown() && op instanceof Op.Put put ? CacheEvaluator.with(kv, put.value()) : kv);
    }

    // Failures and conflicts

    private void failed(LeasingSession session, Map<Key, LeaseCache.Entry> own, Throwable failure) {
        if (failure instanceof EtcdException why && why.fate() == Fate.NOT_APPLIED) {
            session.cache().notWritten(own);
        } else {
            session.cache().written(own, Map.of(), 0).forEach(session::release);
        }
        result.fail(failure);
    }

    /// Has the conflicting leasing keys deleted, then retries the write.
    private void resolveConflicts(LeasingSession session, Map<Key, LeaseCache.Entry> own, TxnResponse seen) {
        var existing = new HashMap<Key, KeyValue>();
        for (var response : seen.responses()) {
            ((GetResponse) response)
                    .kvs()
                    .forEach(leasingKey -> existing.put(leasing.names().inner(leasingKey.key()), leasingKey));
        }
        own.forEach((key, entry) -> {
            var leasingKey = existing.get(key);
            if (leasingKey == null || leasingKey.createRevision() != entry.since()) {
                session.cache().forget(key, entry.since()); // another client deleted our leasing key
            }
        });
        session.cache().notWritten(own);
        var deletions = new ArrayList<CompletableFuture<Boolean>>();
        existing.forEach((key, leasingKey) -> {
            long since = leasingKey.createRevision();
            if (leasingKey.lease() != session.leaseId()) {
                deletions.add(requestRevocation(leasingKey));
            } else if (!session.cache().has(key, since)) {
                // The leasing key is orphaned, or its acquisition is still in flight and must not cache the key.
                session.cache().forget(key, Long.MAX_VALUE);
                deletions.add(session.released(key, since).thenApply(nothing -> true));
            }
        });
        result.then(CompletableFuture.allOf(deletions.toArray(CompletableFuture<?>[]::new)), nothing -> {
            if (deletions.stream().allMatch(CompletableFuture::join)) {
                listed = seen.header().revision();
            }
            attempt();
        });
    }

    /// Asks the owner to release a key. Completes with true when the leasing key is gone, and with false when it is
    /// time to check again.
    private CompletableFuture<Boolean> requestRevocation(KeyValue leasingKey) {
        var name = leasingKey.key();
        var revocation = Txn.when(Compare.createRevision(name).equalTo(leasingKey.createRevision()))
                .then(Op.put(name, LeasingSession.REVOKE, PutOption.DEFAULTS.keepingLease()));
        return limit.in(all)
                .commit(revocation)
                .thenCompose(reply -> reply.succeeded()
                        ? awaitDeletion(name, reply.header().revision() + 1)
                        : CompletableFuture.completedFuture(true));
    }

    private CompletableFuture<Boolean> awaitDeletion(Key name, long from) {
        var done = new CompletableFuture<Boolean>();
        var option = WatchOption.DEFAULTS
                .withStartRevision(from)
                .withOnly(WatchOption.Events.DELETES)
                .requiringLeader();
        var listener = new WatchListener() {
            @Override
            public void onBatch(WatchBatch batch) {
                done.complete(true);
            }

            @Override
            public void onEnd(EtcdException why) {
                done.complete(false);
            }
        };
        // The application's executor may be blocked waiting for this write.
        var watching = leasing.client().watch().listen(KeyRange.of(name), option, listener, Runnable::run);
        var unused = result.whenComplete((nothing, failure) -> done.complete(false));
        var unusedToo = done.whenComplete((nothing, failure) -> watching.close());
        long wait = Math.max(0, Math.min(RECHECK_NANOS, limit.leftNanos()));
        leasing.client().later(() -> done.complete(false), Duration.ofNanos(wait));
        return done;
    }
}
