package dev.cetera.client.ordering;

import dev.cetera.client.AsyncKV;
import dev.cetera.client.ClientException;
import dev.cetera.client.CompactOption;
import dev.cetera.client.CompactResponse;
import dev.cetera.client.DeleteResponse;
import dev.cetera.client.GetResponse;
import dev.cetera.client.KV;
import dev.cetera.client.Op;
import dev.cetera.client.OpResponse;
import dev.cetera.client.PutResponse;
import dev.cetera.client.Txn;
import dev.cetera.client.TxnResponse;
import dev.cetera.client.transport.ChainedFuture;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/// A wrapper that never returns a response older than one it has already returned. If a serializable read reaches a
/// lagging member, the wrapper retries on the next member, and fails after trying all of them several times.
public final class OrderedKV implements AsyncKV {
    private static final int MAX_ATTEMPTS = 25;
    private static final long BACKOFF_MILLIS = 20;

    private final AsyncKV delegate;
    private final AtomicLong maxRevision;

    private OrderedKV(AsyncKV delegate, AtomicLong maxRevision) {
        this.delegate = delegate;
        this.maxRevision = maxRevision;
    }

    /// Returns a view of a KV with monotonic reads.
    public static KV over(KV delegate) {
        return KV.over(new OrderedKV(delegate.async(), new AtomicLong()));
    }

    @Override
    public CompletableFuture<GetResponse> get(Op.Get get) {
        return callOrdered(() -> delegate.get(get), maxRevision.get());
    }

    @Override
    public CompletableFuture<PutResponse> put(Op.Put put) {
        return callOrdered(() -> delegate.put(put), 0);
    }

    @Override
    public CompletableFuture<DeleteResponse> delete(Op.Delete delete) {
        return callOrdered(() -> delegate.delete(delete), 0);
    }

    /// Commits a transaction. One that writes goes through consensus, so it is never stale and is not retried.
    @Override
    public CompletableFuture<TxnResponse> commit(Txn txn) {
        return callOrdered(() -> delegate.commit(txn), isReadOnly(txn) ? maxRevision.get() : 0);
    }

    private static boolean isReadOnly(Op op) {
        return op instanceof Op.Get
                || (op instanceof Txn txn
                        && txn.success().stream().allMatch(OrderedKV::isReadOnly)
                        && txn.failure().stream().allMatch(OrderedKV::isReadOnly));
    }

    /// Runs a request until its response is recent enough.
    ///
    /// @param minRevision the highest revision seen before the request began; the response must not be older
    private <T extends OpResponse> CompletableFuture<T> callOrdered(
            Supplier<CompletableFuture<T>> request, long minRevision) {
        var result = new ChainedFuture<T>();
        attempt(1, request, minRevision, result);
        return result;
    }

    private <T extends OpResponse> void attempt(
            int attemptNumber, Supplier<CompletableFuture<T>> request, long minRevision, ChainedFuture<T> result) {
        result.then(request.get(), response -> {
            long revision = response.header().revision();
            if (revision >= minRevision) {
                maxRevision.accumulateAndGet(revision, Math::max);
                result.succeed(response);
            } else if (attemptNumber >= MAX_ATTEMPTS) {
                result.fail(new ClientException(ClientException.Reason.NO_GREATER_REVISION));
            } else {
                // The retry runs in the common pool, so that it cannot block the JVM's shared timer thread.
                var delayedExecutor = CompletableFuture.delayedExecutor(BACKOFF_MILLIS, TimeUnit.MILLISECONDS);
                result.then(
                        CompletableFuture.runAsync(() -> {}, delayedExecutor),
                        ignored -> attempt(attemptNumber + 1, request, minRevision, result));
            }
        });
    }

    @Override
    public CompletableFuture<CompactResponse> compact(long revision, CompactOption option) {
        return delegate.compact(revision, option);
    }

    @Override
    public AsyncKV within(Duration timeout) {
        return new OrderedKV(delegate.within(timeout), maxRevision);
    }
}
