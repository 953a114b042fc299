package dev.cetera.client;

import dev.cetera.client.transport.ChainedFuture;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/// The asynchronous form of [KV], and the interface that key-value wrappers (namespace, ordering, leasing) implement.
///
/// A future fails with an [EtcdException]. Completing it early, with `cancel` or `orTimeout`, cancels the call.
/// Completing a future derived from it, with `thenApply` or a similar method, does not.
public interface AsyncKV {
    /// Reads a key or a range.
    CompletableFuture<GetResponse> get(Op.Get get);

    /// Writes a key.
    CompletableFuture<PutResponse> put(Op.Put put);

    /// Deletes a key or a range.
    CompletableFuture<DeleteResponse> delete(Op.Delete delete);

    /// Executes a transaction atomically.
    CompletableFuture<TxnResponse> commit(Txn txn);

    /// Discards all history before `revision`.
    CompletableFuture<CompactResponse> compact(long revision, CompactOption option);

    /// Returns a view that applies `timeout` to each call.
    AsyncKV within(Duration timeout);

    /// Reads a key or a range.
    default CompletableFuture<GetResponse> get(String key) {
        return get(Op.get(key));
    }

    /// Reads a key or a range.
    default CompletableFuture<GetResponse> get(Key key) {
        return get(Op.get(key));
    }

    /// Reads a key or a range.
    default CompletableFuture<GetResponse> get(KeyRange keys) {
        return get(Op.get(keys));
    }

    /// Writes a key.
    default CompletableFuture<PutResponse> put(String key, String value) {
        return put(Op.put(key, value));
    }

    /// Writes a key.
    default CompletableFuture<PutResponse> put(Key key, Value value) {
        return put(Op.put(key, value));
    }

    /// Writes a key.
    default CompletableFuture<PutResponse> put(Key key, Value value, PutOption option) {
        return put(Op.put(key, value, option));
    }

    /// Deletes a key or a range.
    default CompletableFuture<DeleteResponse> delete(String key) {
        return delete(Op.delete(key));
    }

    /// Deletes a key or a range.
    default CompletableFuture<DeleteResponse> delete(KeyRange keys) {
        return delete(Op.delete(keys));
    }

    /// The asynchronous form of [KV#stream]. The default implementation reads the range with one [#get(Op.Get)].
    default CompletableFuture<GetResponse> stream(Op.Get get, Consumer<List<KeyValue>> chunks) {
        return ChainedFuture.of(get(get), response -> RangeStreamCall.deliver(response, chunks));
    }

    /// Executes an operation of any type.
    default CompletableFuture<? extends OpResponse> run(Op op) {
        if (op instanceof Op.Get get) {
            return get(get);
        } else if (op instanceof Op.Put put) {
            return put(put);
        } else if (op instanceof Op.Delete delete) {
            return delete(delete);
        } else {
            return commit((Txn) op);
        }
    }
}
