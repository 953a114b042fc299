package dev.cetera.client;

import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;

/// The KV service. Every method blocks until the response arrives and throws an [EtcdException] on failure; an
/// interrupt cancels the call. Immutable, and safe for use by any thread, including virtual threads.
///
/// ```java
/// try (var client = Client.connect("http://localhost:2379")) {
///     client.kv().put("greeting", "hello");
///     var greeting = client.kv().get("greeting").first().orElseThrow().value().string();
/// }
/// ```
public final class KV {
    private final AsyncKV async;

    private KV(AsyncKV async) {
        this.async = async;
    }

    /// Returns a blocking view of `async`.
    public static KV over(AsyncKV async) {
        return new KV(async);
    }

    /// Returns the asynchronous form of this service.
    public AsyncKV async() {
        return async;
    }

    /// Returns a view that applies `timeout` to each call, including all its retries.
    public KV within(Duration timeout) {
        return new KV(async.within(timeout));
    }

    /// Returns a view that is confined to the keys below a prefix; see [Client#namespaced(Key)].
    public KV namespaced(Key prefix) {
        return KeyPrefix.NONE.plus(prefix).apply(this);
    }

    /// Reads one key.
    public GetResponse get(String key) {
        return get(Op.get(key));
    }

    /// Reads one key.
    public GetResponse get(Key key) {
        return get(Op.get(key));
    }

    /// Reads a range with the default options.
    public GetResponse get(KeyRange keys) {
        return get(Op.get(keys));
    }

    /// Reads a key or a range with the given options.
    public GetResponse get(KeyRange keys, GetOption option) {
        return get(Op.get(keys, option));
    }

    /// Reads a key or a range with the given options.
    public GetResponse get(Op.Get get) {
        return CallInvoker.awaitRead(async.get(get));
    }

    /// Reads a range at one revision and passes it to a consumer piece by piece, so that it need not fit in memory.
    /// The result has the header, `more` and `count`, and no key-value pairs.
    ///
    /// The consumer is called on a client thread, one call at a time, and may block; the member waits meanwhile. If
    /// it throws, the call fails with that exception. The request is retried only until the first chunk arrives.
    /// The whole range arrives as one chunk if the member has no `RangeStream` (etcd before 3.7) or cannot stream
    /// the request (custom sort orders, revision filters), and through the ordering and leasing wrappers.
    public GetResponse stream(KeyRange keys, GetOption option, Consumer<List<KeyValue>> chunkConsumer) {
        return CallInvoker.awaitRead(async.stream(Op.get(keys, option), chunkConsumer));
    }

    /// Writes a key.
    public PutResponse put(String key, String value) {
        return put(Op.put(key, value));
    }

    /// Writes a key.
    public PutResponse put(Key key, Value value) {
        return put(Op.put(key, value));
    }

    /// Writes a key.
    public PutResponse put(Key key, Value value, PutOption option) {
        return put(Op.put(key, value, option));
    }

    /// Writes a key.
    public PutResponse put(Op.Put put) {
        return CallInvoker.await(async.put(put));
    }

    /// Deletes one key.
    public DeleteResponse delete(String key) {
        return delete(Op.delete(key));
    }

    /// Deletes one key.
    public DeleteResponse delete(Key key) {
        return delete(Op.delete(key));
    }

    /// Deletes a key or a range.
    public DeleteResponse delete(KeyRange keys) {
        return delete(Op.delete(keys));
    }

    /// Deletes a key or a range.
    public DeleteResponse delete(KeyRange keys, DeleteOption option) {
        return delete(Op.delete(keys, option));
    }

    /// Deletes a key or a range.
    public DeleteResponse delete(Op.Delete delete) {
        return CallInvoker.await(async.delete(delete));
    }

    /// Executes a transaction atomically.
    public TxnResponse commit(Txn txn) {
        return CallInvoker.await(async.commit(txn));
    }

    /// Discards all history before `revision`.
    public CompactResponse compact(long revision) {
        return compact(revision, CompactOption.DEFAULTS);
    }

    /// Discards all history before `revision`, with the given options.
    public CompactResponse compact(long revision, CompactOption option) {
        return CallInvoker.await(async.compact(revision, option));
    }

    /// Executes an operation of any type.
    public OpResponse run(Op op) {
        return CallInvoker.await(async.run(op));
    }
}
