package dev.cetera.lab.failover;

import dev.cetera.client.Client;
import dev.cetera.client.KV;
import dev.cetera.client.KeyRange;
import dev.cetera.client.Op;
import dev.cetera.client.Txn;
import dev.cetera.lab.cluster.Cluster;
import dev.cetera.testkit.Await;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Writes the keys that applications watch, and holds the locks for which they wait. Thread-safe.
final class SharedKeys implements AutoCloseable {
    static final String BUSY = "busy";
    static final String QUIET = "quiet";

    /// Prefixes of lock names, which end with an application's name.
    static final String HELD = "held/";

    static final String AWAITED = "awaited/";

    static final String LATE_LOCK = "late-lock/";
    static final String LATE_ELECTION = "late-election/";

    private static final String BLOCKER = "/blocker";

    record Versions(long busy, long quiet) {}

    private final Client client;
    private final KV kv;
    private volatile long busyVersion;

    SharedKeys(Driver.Settings settings) {
        client = CeteraDriver.connect(settings);
        kv = client.kv().within(Duration.ofSeconds(15));
    }

    /// Writes both watched keys in one revision. A watch that is created next, and resumed at the revision of its
    /// creation, replays that write.
    void create(List<String> applications) {
        var keys = Stream.concat(Stream.of(BUSY, QUIET), applications.stream().map(name -> AWAITED + name + BLOCKER));
        kv.commit(Txn.when().then(keys.map(key -> Op.put(key, "")).toArray(Op[]::new)));
    }

    /// Prevents that replay, which would otherwise depend on whether a watch precedes the first lock.
    void advanceRevision() {
        kv.put("unwatched", "");
    }

    void block(String lock) {
        commitEventually(Op.put(lock + BLOCKER, ""));
    }

    void unblock(String lock) {
        commitEventually(Op.delete(lock + BLOCKER));
    }

    private void commitEventually(Op operation) {
        Await.await(
                "the quorum commits",
                Cluster.WAIT_TIMEOUT,
                () -> kv.commit(Txn.when().then(operation)).succeeded());
    }

    void writeBusyKey() {
        kv.put(BUSY, "");
        busyVersion = version(BUSY);
    }

    /// Returns the last version that [#writeBusyKey] has seen.
    long busyVersion() {
        return busyVersion;
    }

    /// Releases the awaited locks, and writes both watched keys.
    Versions release(List<String> applications) {
        var deletions = applications.stream()
                .map(name -> Op.delete(AWAITED + name + BLOCKER))
                .toArray(Op[]::new);
        Await.await("the locks are released", Cluster.WAIT_TIMEOUT, () -> {
            kv.commit(Txn.when().then(deletions));
            kv.commit(Txn.when().then(Op.put(BUSY, ""), Op.put(QUIET, "")));
            return true;
        });
        return new Versions(version(BUSY), version(QUIET));
    }

    private long version(String key) {
        return kv.get(key).first().orElseThrow().version();
    }

    /// Returns the names of the applications that have a lock key below `prefix`.
    Set<String> owners(String prefix) {
        return kv.get(KeyRange.prefix(prefix)).kvs().stream()
                .map(found -> found.key().string())
                .filter(key -> !key.endsWith(BLOCKER))
                .map(key -> key.substring(prefix.length(), key.lastIndexOf('/')))
                .collect(Collectors.toSet());
    }

    @Override
    public void close() {
        client.close();
    }
}
