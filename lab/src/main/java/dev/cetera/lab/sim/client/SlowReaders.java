package dev.cetera.lab.sim.client;

import com.google.protobuf.ByteString;
import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.lab.sim.event.EventQueue;
import dev.cetera.lab.sim.host.Host;
import dev.cetera.lab.sim.host.StateChecks;
import dev.cetera.lab.sim.reference.ReferenceLog;
import dev.cetera.mvcc.RangeResult;
import dev.cetera.node.Callback;
import dev.cetera.node.StreamedRange;
import dev.cetera.schema.KeyValue;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/// Lists all keys of random members, and pauses between the key-values for many commits, compactions and merges. Each
/// list must still be that of its revision, although the backend reuses pages meanwhile. Confined to the simulation
/// thread.
public final class SlowReaders {
    private static final int MAX_START_MILLIS = 3_000;
    private static final int MAX_PAUSE_MILLIS = 1_000;
    private static final ByteString ZERO = ByteString.copyFrom(new byte[1]);
    private static final RangeRequest ALL_KEYS = RangeRequest.newBuilder()
            .setKey(ZERO)
            .setRangeEnd(ZERO)
            .setSerializable(true)
            .build();

    private final EventQueue eventQueue;
    private final Random random;
    private final List<Host> hosts;
    private final ReferenceLog referenceLog;
    private int completedCount;
    private boolean stopped;

    /// @param hosts a live view of all hosts
    public SlowReaders(EventQueue eventQueue, Random random, List<Host> hosts, ReferenceLog referenceLog) {
        this.eventQueue = eventQueue;
        this.random = random;
        this.hosts = hosts;
        this.referenceLog = referenceLog;
    }

    public void start() {
        eventQueue.schedule(random.nextInt(MAX_START_MILLIS) * EventQueue.MILLISECOND, () -> {
            if (!stopped) {
                var host = hosts.get(random.nextInt(hosts.size()));
                if (host.isUp() && host.services() != null) {
                    host.schedule(host.incarnation(), 0, () -> list(host));
                }
                start();
            }
        });
    }

    /// Starts no more lists, and lets the open ones finish without further pauses.
    public void stop() {
        stopped = true;
    }

    public int completedCount() {
        return completedCount;
    }

    private void list(Host host) {
        int incarnation = host.incarnation();
        var request = ALL_KEYS.toBuilder()
                .setSortOrder(completedCount % 2 == 1 ? RangeRequest.SortOrder.DESCEND : RangeRequest.SortOrder.NONE)
                .setKeysOnly(completedCount % 3 == 2)
                .build();
        host.node().range(request, Callback.andThen(Callback.noop(), response -> {
            var stream = response.stream();
            if (stream != null) {
                new Reader(host, incarnation, response.revision(), request, stream).pause();
            }
        }));
    }

    private final class Reader implements Callback<List<KeyValue>> {
        private final Host host;
        private final int incarnation;
        private final long revision;
        private final RangeRequest request;
        private final StreamedRange stream;
        private final List<KeyValue> kvs = new ArrayList<>();

        Reader(Host host, int incarnation, long revision, RangeRequest request, StreamedRange stream) {
            this.request = request;
            this.host = host;
            this.incarnation = incarnation;
            this.revision = revision;
            this.stream = stream;
        }

        void pause() {
            long delay = stopped ? 0 : random.nextInt(MAX_PAUSE_MILLIS) * EventQueue.MILLISECOND;
            host.schedule(incarnation, delay, () -> stream.readNext(1, this));
        }

        @Override
        public void onSuccess(List<KeyValue> chunk) {
            if (kvs.addAll(chunk)) {
                pause();
                return;
            }
            var expected = referenceLog.model().keysAt(revision).values().stream()
                    .map(kv ->
                            request.getKeysOnly() ? kv.toBuilder().clearValue().build() : kv)
                    .toList();
            StateChecks.checkKeys(
                    "a slow reader of " + host + " at revision " + revision,
                    request.getSortOrder() == RangeRequest.SortOrder.DESCEND ? expected.reversed() : expected,
                    new RangeResult(kvs, kvs.size(), revision));
            completedCount++;
        }

        @Override
        public void onError(Refusal error) {
            stream.close();
        }
    }
}
