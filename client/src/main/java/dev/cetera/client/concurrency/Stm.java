package dev.cetera.client.concurrency;

import dev.cetera.client.Client;
import dev.cetera.client.Compare;
import dev.cetera.client.GetOption;
import dev.cetera.client.GetResponse;
import dev.cetera.client.Key;
import dev.cetera.client.KeyRange;
import dev.cetera.client.KeyValue;
import dev.cetera.client.Op;
import dev.cetera.client.Txn;
import dev.cetera.client.TxnResponse;
import dev.cetera.client.Value;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/// Software transactional memory. A function reads and writes keys; the writes are buffered and committed atomically if
/// the reads are still valid. On a conflict the function runs again, so it must have no effects other than its reads
/// and writes through this object.
///
/// ```java
/// Stm.run(client, Stm.Isolation.SERIALIZABLE_SNAPSHOT, stm -> {
///     long from = Long.parseLong(stm.get("a"));
///     stm.put("a", Long.toString(from - 1));
///     stm.put("b", Long.toString(Long.parseLong(stm.get("b")) + 1));
/// });
/// ```
///
/// Confined to the thread that runs the function.
public final class Stm {
    private final Client client;
    private final Isolation isolation;
    private final Map<Key, GetResponse> reads = new LinkedHashMap<>();
    private final Map<Key, Optional<Value>> writes = new LinkedHashMap<>();
    private final Map<Key, GetResponse> prefetched;
    /// The revision of the first read. Prefetched keys share one revision and count as read. Later responses cannot
    /// supply it, because their header has the store's current revision even for a read in the past.
    private long firstRevision;

    /// The isolation level: what must remain unchanged until the commit.
    public enum Isolation {
        /// Keys that were read or are written must be unchanged since the first read. All reads see one revision.
        SERIALIZABLE_SNAPSHOT,
        /// Keys that were read must be unchanged. All reads see one revision.
        SERIALIZABLE,
        /// Keys that were read must be unchanged. Reading a key again returns the same value.
        REPEATABLE_READS,
        /// The commit checks for no conflicts.
        READ_COMMITTED
    }

    private Stm(Client client, Isolation isolation, Map<Key, GetResponse> prefetched) {
        this.client = client;
        this.isolation = isolation;
        this.prefetched = prefetched;
        this.firstRevision = prefetched.values().stream()
                .mapToLong(read -> read.header().revision())
                .findAny()
                .orElse(Long.MAX_VALUE - 1);
    }

    /// Runs a function repeatedly until its transaction commits. It backs off after repeated conflicts.
    ///
    /// @throws dev.cetera.client.EtcdException if a request fails; if its fate is unknown, the transaction may have
    ///     committed
    public static TxnResponse run(Client client, Isolation isolation, Consumer<Stm> body) {
        Map<Key, GetResponse> prefetchedKeys = Map.of();
        var backoff = new ConflictBackoff();
        while (true) {
            backoff.onAttempt();
            var stm = new Stm(client, isolation, prefetchedKeys);
            body.accept(stm);
            var response = stm.commit();
            if (response.succeeded()) {
                return response;
            }
            var pause = backoff.onConflict();
            Waits.sleep(pause);
            // What the failed commit has read is outdated after a pause.
            prefetchedKeys = pause.isZero() ? stm.prefetchedReads(response) : Map.of();
        }
    }

    /// Returns the value of `key`, or an empty string if the key does not exist.
    public String get(String key) {
        return read(Key.of(key)).map(Value::string).orElse("");
    }

    /// Returns the value of `key`, reflecting this transaction's buffered writes, or empty if it does not exist.
    public Optional<Value> read(Key key) {
        var bufferedWrite = writes.get(key);
        return bufferedWrite != null ? bufferedWrite : readKeyValue(key).map(KeyValue::value);
    }

    /// Returns the mod revision of `key` as this transaction sees it, or 0 if the key does not exist.
    public long revision(Key key) {
        return readKeyValue(key).map(KeyValue::modRevision).orElse(0L);
    }

    /// Buffers a put until the commit.
    public void put(String key, String value) {
        put(Key.of(key), Value.of(value));
    }

    /// Buffers a put until the commit.
    public void put(Key key, Value value) {
        writes.put(key, Optional.of(value));
    }

    /// Buffers a delete until the commit.
    public void delete(Key key) {
        writes.put(key, Optional.empty());
    }

    private boolean readsAtOneRevision() {
        return isolation == Isolation.SERIALIZABLE || isolation == Isolation.SERIALIZABLE_SNAPSHOT;
    }

    private Optional<KeyValue> readKeyValue(Key key) {
        var response = reads.get(key);
        if (response == null) {
            response = fetch(key);
            reads.put(key, response);
            firstRevision = Math.min(firstRevision, response.header().revision());
        }
        return response.first();
    }

    private GetResponse fetch(Key key) {
        var response = prefetched.get(key);
        if (response != null) {
            return response;
        }
        if (readsAtOneRevision() && (!reads.isEmpty() || !prefetched.isEmpty())) {
            return client.kv().get(KeyRange.of(key), GetOption.DEFAULTS.withRevision(firstRevision));
        }
        return client.kv().get(key);
    }

    private TxnResponse commit() {
        var compares = new ArrayList<Compare>();
        if (isolation != Isolation.READ_COMMITTED) {
            reads.forEach((key, read) -> compares.add(Compare.modRevision(key)
                    .equalTo(read.first().map(KeyValue::modRevision).orElse(0L))));
        }
        if (isolation == Isolation.SERIALIZABLE_SNAPSHOT) {
            writes.keySet().forEach(key -> compares.add(Compare.modRevision(key).lessThan(firstRevision + 1)));
        }
        List<Op> success = new ArrayList<>();
        writes.forEach((key, value) ->
                success.add(value.<Op>map(content -> Op.put(key, content)).orElseGet(() -> Op.delete(key))));
        List<Op> failure = new ArrayList<>();
        if (readsAtOneRevision()) {
            reads.keySet().forEach(key -> failure.add(Op.get(key)));
        }
        return client.kv().commit(new Txn(compares, success, failure));
    }

    /// Returns the reads of a failed commit, all at one revision, to prefetch them for the next run.
    private Map<Key, GetResponse> prefetchedReads(TxnResponse failedCommit) {
        var responses = new HashMap<Key, GetResponse>();
        int index = 0;
        if (!failedCommit.responses().isEmpty()) {
            for (var key : reads.keySet()) {
                var read = failedCommit.get(index++);
                responses.put(key, new GetResponse(failedCommit.header(), read.kvs(), read.more(), read.count()));
            }
        }
        return responses;
    }
}
