package dev.cetera.lab.sim.wipe;

import com.google.protobuf.ByteString;
import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.PutResponse;
import dev.cetera.api.mvccpb.KeyValue;
import dev.cetera.lab.sim.host.Host;
import dev.cetera.lab.sim.reference.ReferenceLog;
import dev.cetera.mvcc.Outcome;
import dev.cetera.mvcc.RangeQuery;
import dev.cetera.mvcc.RangeResult;
import dev.cetera.node.Callback;
import java.io.IOException;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;

/// Writes each key once, to a random member, and checks the stores against the acknowledgments. Confined to the
/// simulation thread.
final class WipeClients {
    private static final int MAX_PAUSE_MILLIS = 250;

    private final WipeCluster cluster;

    /// The keys of the acknowledged writes, by revision.
    private final TreeMap<Long, String> acknowledged = new TreeMap<>();

    /// When each host's latest successful write began.
    private final Map<Host, Long> lastWriteNanos = new HashMap<>();

    private int sequence;
    private boolean stopped;

    WipeClients(WipeCluster cluster) {
        this.cluster = cluster;
    }

    void start() {
        cluster.eventQueue.schedule(cluster.within(MAX_PAUSE_MILLIS), () -> {
            if (!stopped) {
                write(cluster.pickRandom(cluster.processes));
                start();
            }
        });
    }

    void stop() {
        stopped = true;
    }

    void write(WipeProcess process) {
        if (!process.isServing()) {
            return;
        }
        var host = process.host;
        var key = "k" + sequence++;
        long startNanos = cluster.now();
        var request =
                PutRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).build();
        host.schedule(
                host.incarnation(),
                0,
                () -> host.node().put(request, new Callback<>() {
                    @Override
                    public void onSuccess(PutResponse response) {
                        lastWriteNanos.merge(host, startNanos, Math::max);
                        // In an event of its own, because the member would take the error for its own failure.
                        cluster.eventQueue.schedule(
                                0, () -> acknowledge(key, response.getHeader().getRevision()));
                    }

                    @Override
                    public void onError(Refusal error) {
                        // The outcome of a refused write is unknown.
                    }
                }));
    }

    private void acknowledge(String key, long revision) {
        cluster.counts.add("wipe", "writes", 1);
        var previous = acknowledged.put(revision, key);
        ReferenceLog.check(
                previous == null,
                () -> "the acknowledged write of " + previous + " is lost: " + key + " has its revision");
    }

    boolean hasWrittenSince(WipeProcess process, long nanos) {
        return lastWriteNanos.getOrDefault(process.host, -1L) >= nanos;
    }

    long highestRevision() {
        return acknowledged.isEmpty() ? 0 : acknowledged.lastKey();
    }

    /// Checks that a store has the acknowledged writes up to its revision, and no write twice.
    void checkStore(Host host) throws IOException {
        checkStore(host, acknowledged.headMap(host.node().revision(), true).values());
    }

    /// Checks that a store has some keys, and no write twice.
    void checkStore(Host host, Collection<String> expectedKeys) throws IOException {
        var query = RangeQuery.between(new byte[] {0}, new byte[] {0});
        if (!(host.engine().machine().store().range(query) instanceof Outcome.Success<RangeResult>(var result))) {
            throw ReferenceLog.violation(host + " cannot read its keys");
        }
        var revisions = new HashMap<String, Long>();
        for (var stored : result.kvs()) {
            var kv = KeyValue.parseFrom(stored.encoded());
            var key = kv.getKey().toStringUtf8();
            ReferenceLog.check(kv.getVersion() == 1, () -> host + " has applied the write of " + key + " twice");
            revisions.put(key, kv.getModRevision());
        }
        ReferenceLog.check(
                revisions.containsKey(OtherPrograms.RESTORED_KEY) == (cluster.origin == WipeCluster.Origin.RESTORE),
                () -> "the restored key is lost at " + host);
        for (var key : expectedKeys) {
            ReferenceLog.check(revisions.containsKey(key), () -> "the write of " + key + " is lost at " + host);
        }
    }
}
