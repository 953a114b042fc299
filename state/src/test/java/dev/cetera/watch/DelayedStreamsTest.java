package dev.cetera.watch;

import static dev.cetera.watch.MemoryStore.bytes;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.disk.FakeDisk;
import dev.cetera.mvcc.Compaction;
import dev.cetera.mvcc.Outcome;
import dev.cetera.mvcc.ReaderLimits;
import dev.cetera.mvcc.Store;
import dev.cetera.schema.Backend;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests watchers over the real store when compactions follow a large revision.
class DelayedStreamsTest {
    private static final int KEYS = 500;

    private record Watch(TestClient client, WatchStream stream) {
        List<DecodedEvent> events() {
            return client.received.stream()
                    .flatMap(response -> DecodedEvent.decodeAll(response.events()).stream())
                    .toList();
        }
    }

    private final Backend backend;
    private final Store store;
    private final EventRing ring;
    private final WatchHub hub;
    private long nowNanos;

    DelayedStreamsTest() throws IOException {
        backend = Backend.open(new FakeDisk(1), Path.of("/db"));
        store = Store.restore(backend).store();
        var txn = store.begin();
        for (int i = 0; i < KEYS; i++) {
            txn.put(bytes("k/" + i), bytes("v"), 0);
        }
        txn.put(bytes("other/k"), bytes("v"), 0);
        txn.end();
        ring = new EventRing(1, 1, store.view().revision());
        hub = new WatchHub(
                ring,
                HistorySource.of(store),
                WatchLimits.DEFAULTS.withPageBytes(1000).withMaxBufferedBytes(1000),
                new WatchCounters());
    }

    private Watch watch(String prefix, long startRevision) throws IOException {
        var client = new TestClient();
        var stream = hub.open(client, 0);
        return create(new Watch(client, stream), prefix, startRevision);
    }

    private Watch create(Watch watch, String prefix, long startRevision) throws IOException {
        watch.client.consumeRequestPermit();
        var range = KeyRange.of(bytes(prefix + "/"), bytes(prefix + "0"));
        hub.create(
                watch.stream,
                WatchSpec.of(range).startingAt(startRevision).withFilter(new EventFilter(true, true, true)));
        return watch;
    }

    private void deleteAll(boolean spills) throws IOException {
        var txn = store.begin();
        txn.deleteRange(bytes("k/"), bytes("k0"));
        var changes = txn.end();
        if (spills) {
            ring.reset(changes.revision());
        } else {
            ring.append(changes);
        }
    }

    private void putAndCompact() throws IOException {
        for (int i = 0; i < 2; i++) {
            var txn = store.begin();
            txn.put(bytes("other/k"), bytes("v"), 0);
            ring.append(txn.end());
        }
        commit();
        var compaction =
                ((Outcome.Success<Compaction>) store.compact(store.view().revision())).value();
        commit();
        while (compaction.step()) {}
        store.releaseObsolete();
    }

    private void commit() throws IOException {
        backend.consistentIndex(backend.consistentIndex() + 1);
        backend.commit();
        store.releaseObsolete();
    }

    private void runOneSecond() throws IOException {
        while (hub.dispatch(hub.newestRevision(), Long.MAX_VALUE)) {}
        for (var read = hub.nextCatchUp(Long.MAX_VALUE, Long.MAX_VALUE);
                read != null;
                read = hub.nextCatchUp(Long.MAX_VALUE, Long.MAX_VALUE)) {
            read.read();
            hub.onCatchUpRead(read);
        }
        nowNanos += TimeUnit.SECONDS.toNanos(1);
        hub.tick(nowNanos);
    }

    private void read(Watch watch, int responses) throws IOException {
        watch.client.capacity = responses;
        hub.onWritable(watch.stream);
        runOneSecond();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void compactionBeforeTheDispatchCancelsNoWatcher(boolean spills) throws IOException {
        var deleted = watch("k", 0);
        var other = watch("other", 0);
        var idle = watch("idle", 0);
        deleteAll(spills);
        putAndCompact();
        var late = watch("k", 3);
        runOneSecond();

        assertThat(deleted.events()).hasSize(KEYS).allMatch(event -> event.previous() != null);
        assertThat(other.events()).hasSize(2).allMatch(event -> event.previous() != null);
        assertThat(List.of(deleted, other, idle)).allMatch(watch -> watch.stream.watchers.size() == 1);
        assertThat(late.client.lastResponse()).isEqualTo(Response.compacted(0, 5));
        assertThat(backend.openTransactions()).isZero();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void streamSurvivesCompactionsThroughoutALongTransfer(boolean spills) throws IOException {
        var watch = create(watch("k", 0), "other", 0);
        deleteAll(spills);
        for (int second = 0; second < 14; second++) {
            read(watch, 1);
            putAndCompact();
        }
        assertThat(watch.stream.transfer).isNotNull();
        read(watch, Integer.MAX_VALUE);

        assertThat(watch.events()).hasSize(KEYS + 28).allMatch(event -> event.previous() != null);
        assertThat(watch.stream.watchers).hasSize(2);
        assertThat(backend.openTransactions()).isZero();
    }

    @Test
    void stalledClientStopsRetainingHistory() throws IOException {
        var watch = watch("k", 0);
        watch.client.capacity = 0;
        deleteAll(true);
        putAndCompact();
        while (nowNanos <= DelayedStreams.MAX_STALL_NANOS) {
            assertThat(backend.openTransactions()).isOne();
            runOneSecond();
        }
        assertThat(backend.openTransactions()).isZero();
        read(watch, 1);
        assertThat(watch.client.lastResponse()).isEqualTo(Response.compacted(0, 5));
    }

    @Test
    void evictionWithinAResponseAbortsTheStream() throws IOException {
        var watch = watch("k", 0);
        watch.client.onAbort = () -> hub.close(watch.stream);
        deleteAll(true);
        read(watch, 1);
        putAndCompact();
        assertThat(store.pins().enforce(new ReaderLimits(Long.MAX_VALUE, 0, 0))).hasSize(2);
        assertThat(backend.openTransactions()).isZero();
        read(watch, Integer.MAX_VALUE);

        assertThat(watch.stream.closed).isTrue();
        assertThat(watch.events()).isEmpty();
    }
}
