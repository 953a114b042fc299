package dev.cetera.client.leasing;

import dev.cetera.client.AsyncKV;
import dev.cetera.client.CanceledException;
import dev.cetera.client.ClosedException;
import dev.cetera.client.CompactOption;
import dev.cetera.client.CompactResponse;
import dev.cetera.client.Compare;
import dev.cetera.client.DeadlineException;
import dev.cetera.client.DeleteResponse;
import dev.cetera.client.GetOption;
import dev.cetera.client.GetOption.Consistency;
import dev.cetera.client.GetResponse;
import dev.cetera.client.Key;
import dev.cetera.client.KeyRange;
import dev.cetera.client.KeyValue;
import dev.cetera.client.Op;
import dev.cetera.client.OpResponse;
import dev.cetera.client.PutResponse;
import dev.cetera.client.Txn;
import dev.cetera.client.TxnResponse;
import dev.cetera.client.transport.ChainedFuture;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/// Serves reads from the cache where possible, and acquires the keys that it reads. Writes go through [GuardedWrite].
///
/// @param all the uncached KV, whose calls have the same timeout as this one's
/// @param limitNanos the timeout of an operation, including all its requests and waits; [OperationDeadline#NONE] for
///     none
record LeasingKV(Leasing leasing, AsyncKV all, long limitNanos) implements AsyncKV {
    @Override
    public CompletableFuture<GetResponse> get(Op.Get get) {
        var session = leasing.session();
        var known = session.cache().get(get);
        if (known != null) {
            return CompletableFuture.completedFuture(known);
        }
        boolean wanted = CacheEvaluator.isSingleKeyRead(get)
                && get.option().consistency() == Consistency.LINEARIZABLE
                && mayBeOwned(get.keys().key());
        return wanted && session.cache().mayAcquire(get.keys().key())
                ? acquire(session, get)
                : readUncached(all, session, get);
    }

    private static CompletableFuture<GetResponse> readUncached(AsyncKV members, LeasingSession session, Op.Get get) {
        return ChainedFuture.of(members.get(get), answer -> {
            session.cache().saw(answer.header());
            return answer;
        });
    }

    /// Returns whether the key can be cached. Leasing keys cannot, because they are written without revocation.
    private boolean mayBeOwned(Key key) {
        return !key.isEmpty() && !leasingKeys().contains(key);
    }

    private KeyRange leasingKeys() {
        return leasing.names().outer(KeyRange.all());
    }

    /// Reads the key and atomically acquires it, unless it has an owner or is attached to a lease.
    private CompletableFuture<GetResponse> acquire(LeasingSession session, Op.Get get) {
        var key = get.keys().key();
        var leasingKey = leasing.names().outer(key);
        var txn = Txn.when(Compare.missing(leasingKey), Compare.lease(key).equalTo(0))
                .then(Op.get(key), session.claim(key))
                .otherwise(get, Op.get(KeyRange.of(leasingKey), GetOption.DEFAULTS.withKeysOnly()));
        var limit = OperationDeadline.of(limitNanos);
        var reading = new ChainedFuture<GetResponse>();
        reading.then(all.commit(txn), answer -> reading.succeed(acquired(session, get, answer)), failure -> {
            session.cache().notAcquired(key);
            if (isFinal(failure)) {
                reading.fail(failure);
            } else {
                // A plain read may still succeed, after a connection loss or without permission to write leasing keys.
                reading.then(readUncached(limit.in(all), session, get), reading::succeed);
            }
        });
        return reading;
    }

    private static boolean isFinal(Throwable failure) {
        return failure instanceof DeadlineException
                || failure instanceof CanceledException
                || failure instanceof ClosedException
                || failure instanceof CancellationException;
    }

    private GetResponse acquired(LeasingSession session, Op.Get get, TxnResponse answer) {
        var cache = session.cache();
        var key = get.keys().key();
        cache.saw(answer.header());
        if (answer.succeeded()) {
            var found = answer.get(0).first();
            var state = found.map(CacheEvaluator.State::new).orElse(CacheEvaluator.State.ABSENT);
            cache.acquired(key, found.orElse(null), answer.header()).forEach(session::release);
            return CacheEvaluator.answer(state, get.option(), answer.header());
        }
        cache.notAcquired(key);
        answer.get(1)
                .first()
                .filter(leasingKey -> isOrphaned(session, key, leasingKey))
                .ifPresent(leasingKey -> session.release(new LeaseCache.Release(key, leasingKey.createRevision())));
        return withHeader(answer.get(0), answer);
    }

    /// Returns whether a leasing key belongs to this session but not to a cached key. A lost response or a write
    /// with an unknown outcome leaves such a key.
    private static boolean isOrphaned(LeasingSession session, Key key, KeyValue leasingKey) {
        return leasingKey.lease() == session.leaseId() && !session.cache().has(key, leasingKey.createRevision());
    }

    private static GetResponse withHeader(GetResponse found, TxnResponse answer) {
        return new GetResponse(answer.header(), found.kvs(), found.more(), found.count());
    }

    @Override
    public CompletableFuture<PutResponse> put(Op.Put put) {
        return write(put, answer -> {
            Optional<KeyValue> previous = ((PutResponse) answer.responses().get(0)).previous();
            return new PutResponse(answer.header(), previous);
        });
    }

    @Override
    public CompletableFuture<DeleteResponse> delete(Op.Delete delete) {
        return write(delete, answer -> {
            var done = (DeleteResponse) answer.responses().get(0);
            return new DeleteResponse(answer.header(), done.deleted(), done.previous());
        });
    }

    @Override
    public CompletableFuture<TxnResponse> commit(Txn txn) {
        var session = leasing.session();
        var known = session.cache().get(txn);
        if (known != null) {
            return CompletableFuture.completedFuture(known);
        }
        if (WriteSet.of(txn).isEmpty()) {
            return ChainedFuture.of(all.commit(txn), answer -> {
                session.cache().saw(answer.header());
                return answer;
            });
        }
        return write(txn, answer -> {
            var done = (TxnResponse) answer.responses().get(0);
            return new TxnResponse(answer.header(), done.succeeded(), done.responses());
        });
    }

    private <T extends OpResponse> CompletableFuture<T> write(Op op, Function<TxnResponse, T> answer) {
        var scope = WriteSet.of(op);
        if (scope.overlaps(leasingKeys())) {
            return CompletableFuture.failedFuture(
                    new IllegalArgumentException("cannot write to keys under the leasing prefix: " + op));
        }
        return new GuardedWrite<>(leasing, all, limitNanos, op, scope, answer).begin();
    }

    @Override
    public CompletableFuture<CompactResponse> compact(long revision, CompactOption option) {
        return all.compact(revision, option);
    }

    @Override
    public AsyncKV within(Duration timeout) {
        return new LeasingKV(leasing, all.within(timeout), timeout.toNanos());
    }
}
