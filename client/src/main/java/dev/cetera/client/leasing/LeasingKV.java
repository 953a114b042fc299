package dev.cetera.client.leasing;

import dev.cetera.client.AsyncKV;
import dev.cetera.client.CanceledException;
import dev.cetera.client.ClosedException;
import dev.cetera.client.CompactOption;
import dev.cetera.client.CompactResponse;
import dev.cetera.client.Compare;
import dev.cetera.client.DeadlineException;
import dev.cetera.client.DeleteResponse;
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
/// @param delegate the uncached KV, whose calls have the same timeout as this one's
/// @param timeoutNanos the timeout of an operation, including all its requests and waits; [OperationDeadline#NONE] for
///     none
record LeasingKV(Leasing leasing, AsyncKV delegate, long timeoutNanos) implements AsyncKV {
    @Override
    public CompletableFuture<GetResponse> get(Op.Get get) {
        var session = leasing.session();
        var cached = session.cache().get(get);
        if (cached != null) {
            return CompletableFuture.completedFuture(cached);
        }
        boolean isCacheable = CacheEvaluator.isSingleKeyRead(get)
                && get.option().consistency() == Consistency.LINEARIZABLE
                && isCacheableKey(get.keys().key());
        return isCacheable && session.cache().tryBeginAcquire(get.keys().key())
                ? acquire(session, get)
                : readUncached(delegate, session, get);
    }

    private static CompletableFuture<GetResponse> readUncached(AsyncKV kv, LeasingSession session, Op.Get get) {
        return ChainedFuture.of(kv.get(get), response -> {
            session.cache().recordHeader(response.header());
            return response;
        });
    }

    /// Returns whether the key can be cached. Leasing keys cannot, because they are written without revocation.
    private boolean isCacheableKey(Key key) {
        return !key.isEmpty() && !leasingKeys().contains(key);
    }

    private KeyRange leasingKeys() {
        return leasing.namespace().outer(KeyRange.all());
    }

    /// Reads the key and atomically acquires it, unless it has an owner or is attached to a lease.
    private CompletableFuture<GetResponse> acquire(LeasingSession session, Op.Get get) {
        var key = get.keys().key();
        var leasingKey = leasing.namespace().outer(key);
        var txn = Txn.when(Compare.missing(leasingKey), Compare.lease(key).equalTo(0))
                .then(Op.get(key), session.acquireOp(key))
                .otherwise(get, Op.get(leasingKey));
        var deadline = OperationDeadline.of(timeoutNanos);
        var result = new ChainedFuture<GetResponse>();
        result.then(
                delegate.commit(txn),
                response -> result.succeed(handleAcquireResponse(session, get, response)),
                failure -> {
                    session.cache().abortAcquire(key);
                    if (isPermanent(failure)) {
                        result.fail(failure);
                    } else {
                        // A plain read may still succeed, after a connection loss or without permission to write
                        // leasing keys.
                        result.then(readUncached(deadline.applyTo(delegate), session, get), result::succeed);
                    }
                });
        return result;
    }

    private static boolean isPermanent(Throwable failure) {
        return failure instanceof DeadlineException
                || failure instanceof CanceledException
                || failure instanceof ClosedException
                || failure instanceof CancellationException;
    }

    private GetResponse handleAcquireResponse(LeasingSession session, Op.Get get, TxnResponse response) {
        var cache = session.cache();
        var key = get.keys().key();
        cache.recordHeader(response.header());
        if (response.succeeded()) {
            var kv = response.get(0).first();
            var state = kv.map(CacheEvaluator.State::new).orElse(CacheEvaluator.State.ABSENT);
            cache.completeAcquire(key, kv.orElse(null), response.header()).forEach(session::release);
            return CacheEvaluator.toResponse(state, get.option(), response.header());
        }
        cache.abortAcquire(key);
        response.get(1)
                .first()
                .filter(leasingKey -> isOrphaned(session, key, leasingKey))
                .ifPresent(leasingKey -> session.release(new LeaseCache.Release(key, leasingKey.createRevision())));
        return withHeader(response.get(0), response);
    }

    /// Returns whether a leasing key belongs to this session but not to a cached key. A lost response or a write
    /// with an unknown outcome leaves such a key.
    private static boolean isOrphaned(LeasingSession session, Key key, KeyValue leasingKey) {
        return leasingKey.lease() == session.leaseId() && !session.cache().owns(key, leasingKey.createRevision());
    }

    private static GetResponse withHeader(GetResponse getResponse, TxnResponse response) {
        return new GetResponse(response.header(), getResponse.kvs(), getResponse.more(), getResponse.count());
    }

    @Override
    public CompletableFuture<PutResponse> put(Op.Put put) {
        return write(put, response -> {
            Optional<KeyValue> previous = ((PutResponse) response.responses().get(0)).previous();
            return new PutResponse(response.header(), previous);
        });
    }

    @Override
    public CompletableFuture<DeleteResponse> delete(Op.Delete delete) {
        return write(delete, response -> {
            var opResponse = (DeleteResponse) response.responses().get(0);
            return new DeleteResponse(response.header(), opResponse.deleted(), opResponse.previous());
        });
    }

    @Override
    public CompletableFuture<TxnResponse> commit(Txn txn) {
        var session = leasing.session();
        var cached = session.cache().get(txn);
        if (cached != null) {
            return CompletableFuture.completedFuture(cached);
        }
        if (WriteSet.of(txn).isEmpty()) {
            return ChainedFuture.of(delegate.commit(txn), response -> {
                session.cache().recordHeader(response.header());
                return response;
            });
        }
        return write(txn, response -> {
            var opResponse = (TxnResponse) response.responses().get(0);
            return new TxnResponse(response.header(), opResponse.succeeded(), opResponse.responses());
        });
    }

    private <T extends OpResponse> CompletableFuture<T> write(Op op, Function<TxnResponse, T> mapper) {
        var writeSet = WriteSet.of(op);
        if (writeSet.overlaps(leasingKeys())) {
            return CompletableFuture.failedFuture(
                    new IllegalArgumentException("cannot write to keys under the leasing prefix: " + op));
        }
        return new GuardedWrite<>(leasing, delegate, timeoutNanos, op, writeSet, mapper).start();
    }

    @Override
    public CompletableFuture<CompactResponse> compact(long revision, CompactOption option) {
        return delegate.compact(revision, option);
    }

    @Override
    public AsyncKV within(Duration timeout) {
        return new LeasingKV(leasing, delegate.within(timeout), timeout.toNanos());
    }
}
