package dev.cetera.watch;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.disk.FakeDisk;
import dev.cetera.mvcc.Changes;
import dev.cetera.mvcc.Compaction;
import dev.cetera.mvcc.Event;
import dev.cetera.mvcc.History;
import dev.cetera.mvcc.Outcome;
import dev.cetera.mvcc.RevisionChanges;
import dev.cetera.mvcc.Scrub;
import dev.cetera.mvcc.Store;
import dev.cetera.schema.Backend;
import dev.cetera.schema.KeyValue;
import dev.cetera.testkit.Seeds;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests the hub over the real store, with data both in the backend and in the uncommitted tail.
class WatchHubStoreTest {
    private static final Path DIRECTORY = Path.of("/data");
    private static final int REVISION_COUNT = 3000;

    static long[] seeds() {
        return Seeds.of(1);
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void unsyncedWatchersReceiveCompleteHistoryInOrder(long seed) throws IOException {
        var disk = new FakeDisk(1);
        disk.createDirectories(DIRECTORY);
        try (var backend = Backend.open(disk, DIRECTORY.resolve("db"))) {
            var store = Store.restore(backend).store();
            var random = new Random(seed);
            var allChanges = new ArrayList<Changes>();
            var ring = new EventRing(64, 1 << 20, store.view().revision());
            var hub = new WatchHub(ring, HistorySource.of(store), WatchLimits.DEFAULTS, new WatchCounters());
            for (int i = 0; i < REVISION_COUNT; i++) {
                var changes = writeRandomTxn(store, random);
                if (!changes.events().isEmpty()) {
                    allChanges.add(changes);
                    ring.append(changes);
                }
                if (i % 700 == 0) {
                    backend.consistentIndex(i);
                    backend.commit();
                }
            }
            var prevKvs = prevKvsOf(allChanges);
            long newestRevision = store.view().revision();
            assertWatchFrom(hub, 1, allChanges, prevKvs);
            assertWatchFrom(hub, newestRevision - 20, allChanges, prevKvs);
            var tinyLimits = WatchLimits.DEFAULTS.withPageBytes(50).withMaxBufferedBytes(400);
            assertWatchFrom(
                    new WatchHub(ring, HistorySource.of(store), tinyLimits, new WatchCounters()),
                    1,
                    allChanges,
                    prevKvs);

            long compactRevision = newestRevision / 2;
            assertThat(store.compact(compactRevision)).isInstanceOf(Outcome.Success.class);
            assertWatchFrom(hub, compactRevision + 1, allChanges, prevKvs);
            var client = new TestClient();
            var stream = hub.open(client, 0);
            client.consumeRequestPermit();
            hub.create(stream, WatchSpec.of(allKeys()).startingAt(compactRevision - 1));
            assertThat(client.lastResponse()).isEqualTo(Response.compacted(0, compactRevision));
        }
    }

    @Test
    void keyRecreatedInOneRevisionHasNoPrevKv() throws IOException {
        try (var backend = Backend.open(new FakeDisk(1), Path.of("/db"))) {
            var store = Store.restore(backend).store();
            var key = MemoryStore.bytes("k");
            var allChanges = new ArrayList<Changes>();
            for (int i = 0; i < 2; i++) {
                var txn = store.begin();
                txn.deleteRange(key, new byte[1]);
                txn.put(key, key, 0);
                allChanges.add(txn.end());
            }
            var ring = new EventRing(64, 1 << 20, store.view().revision());
            var hub = new WatchHub(ring, HistorySource.of(store), WatchLimits.DEFAULTS, new WatchCounters());

            assertWatchFrom(hub, 1, allChanges, prevKvsOf(allChanges));
        }
    }

    /// Puts `count` keys in revisions of one key each.
    private static void fill(Store store, int count) throws IOException {
        for (int i = 0; i < count; i++) {
            var txn = store.begin();
            txn.put(MemoryStore.bytes("k/%05d".formatted(i)), MemoryStore.bytes("v" + i), 0);
            txn.end();
        }
    }

    private static long deleteAll(Store store) throws IOException {
        var txn = store.begin();
        txn.deleteRange(MemoryStore.bytes("k/"), MemoryStore.bytes("k0"));
        txn.end();
        return store.view().revision();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aCompactionDoesNotTruncateTheRevisionThatIsBeingSent(boolean fragment) throws IOException {
        int keys = 500;
        try (var backend = Backend.open(new FakeDisk(1), Path.of("/db"))) {
            var store = Store.restore(backend).store();
            fill(store, keys);
            var ring = new EventRing(64, 1 << 20, store.view().revision());
            var limits = WatchLimits.DEFAULTS.withPageBytes(1000).withMaxBufferedBytes(1000);
            var hub = new WatchHub(ring, HistorySource.of(store), limits, new WatchCounters());
            var client = new TestClient();
            var stream = hub.open(client, 0);
            client.consumeRequestPermit();
            hub.create(stream, new WatchSpec(allKeys(), new EventFilter(true, true, true), 0, 0, false, fragment));
            ring.reset(deleteAll(store));
            backend.consistentIndex(1);
            backend.commit();
            store.releaseObsolete();
            client.capacity = 2;
            runUntilIdle(hub);
            assertThat(client.maxPartBytes).isPositive();

            fill(store, 1);
            var compaction =
                    ((Outcome.Success<Compaction>) store.compact(store.view().revision())).value();
            backend.consistentIndex(2);
            while (compaction.step()) {}
            assertThat(compaction.removedRecords()).isEqualTo(2L * keys);
            client.capacity = Integer.MAX_VALUE;
            hub.onWritable(stream);
            runUntilIdle(hub);

            assertThat(client.received.stream()
                            .flatMap(response -> DecodedEvent.decodeAll(response.events()).stream())
                            .map(event -> MemoryStore.text(
                                    Objects.requireNonNull(event.previous()).value())))
                    .isEqualTo(IntStream.range(0, keys).mapToObj(i -> "v" + i).toList());
            assertThat(client.maxPartBytes).isLessThan(1000);
        }
    }

    @Test
    void aNarrowRangeExaminesOnlyItsOwnPartOfALargeRevision() throws IOException {
        try (var backend = Backend.open(new FakeDisk(1), Path.of("/db"))) {
            var store = Store.restore(backend).store();
            fill(store, 3000);
            long revision = deleteAll(store);
            for (int pass = 0; pass < 2; pass++) {
                for (var range : Map.of("k/0170", 10, "k/02999", 1, "other", 0).entrySet()) {
                    var end = MemoryStore.bytes(range.getKey() + "~");
                    var outcome = store.changes(revision, MemoryStore.bytes(range.getKey()), end);
                    try (var changes = ((Outcome.Success<RevisionChanges>) outcome).value()) {
                        var events = new ArrayList<Event>();
                        assertThat(changes.scan(0, 30, (_, event) -> events.add(event)))
                                .isEqualTo(RevisionChanges.END);
                        assertThat(events).hasSize(range.getValue());
                    }
                }
                // The second pass reads from the backend.
                backend.consistentIndex(pass + 1);
                backend.commit();
                store.releaseObsolete();
            }
            var history = store.history(revision - 1, new History.Limits(10, 1 << 20, 10_000));
            assertThat(((Outcome.Success<History>) history).value().nextRevision())
                    .isEqualTo(revision);

            var scrub = new Scrub(store);
            int steps = 1;
            while (scrub.step(100 * 256)) {
                steps++;
            }
            assertThat(steps).as("a scrub stops inside the revision").isGreaterThan(60);
        }
    }

    private static void runUntilIdle(WatchHub hub) throws IOException {
        for (boolean progressed = true; progressed; ) {
            progressed = hub.dispatch(hub.newestRevision(), Long.MAX_VALUE);
            var page = hub.nextCatchUp(Long.MAX_VALUE, Long.MAX_VALUE);
            if (page != null) {
                page.read();
                hub.onCatchUpRead(page);
                progressed = true;
            }
        }
    }

    @Test
    void startRevisionBelowMinusOneIsReportedAsCompacted() throws IOException {
        try (var backend = Backend.open(new FakeDisk(1), Path.of("/db"))) {
            var store = Store.restore(backend).store();
            var ring = new EventRing(64, 1 << 20, store.view().revision());
            var hub = new WatchHub(ring, HistorySource.of(store), WatchLimits.DEFAULTS, new WatchCounters());
            var client = new TestClient();
            var stream = hub.open(client, 0);
            client.consumeRequestPermit();

            hub.create(stream, WatchSpec.of(allKeys()).startingAt(-2));

            assertThat(client.lastResponse()).isEqualTo(Response.compacted(0, -1));
        }
    }

    @Test
    void catchUpSkipsRevisionsOutsideWatchedRange() throws IOException {
        var disk = new FakeDisk(1);
        disk.createDirectories(DIRECTORY);
        try (var backend = Backend.open(disk, DIRECTORY.resolve("db"))) {
            var store = Store.restore(backend).store();
            for (int i = 0; i < REVISION_COUNT; i++) {
                var txn = store.begin();
                txn.put(MemoryStore.bytes(i == REVISION_COUNT / 2 ? "rare/k" : "busy/" + i % 10), new byte[0], 0);
                txn.end();
            }
            var ring = new EventRing(64, 1 << 20, store.view().revision());
            var limits = WatchLimits.DEFAULTS.withPageBytes(1000);
            var hub = new WatchHub(ring, HistorySource.of(store), limits, new WatchCounters());

            var idle = new TestClient();
            assertThat(countCatchUpPages(hub, idle, "idle")).isEqualTo(1);
            assertThat(idle.lastResponse().created()).isTrue();

            var rare = new TestClient();
            assertThat(countCatchUpPages(hub, rare, "rare"))
                    .as("before, with and after the change")
                    .isEqualTo(3);
            assertThat(rare.received).hasSize(2);
            assertThat(DecodedEvent.decodeAll(rare.lastResponse().events()))
                    .singleElement()
                    .satisfies(decodedEvent ->
                            assertThat(decodedEvent.event().kv().modRevision()).isEqualTo(2 + REVISION_COUNT / 2));

            assertThat(countCatchUpPages(hub, new TestClient(), "busy")).isGreaterThan(REVISION_COUNT / 100);
        }
    }

    /// Returns the number of pages that a new watch of a prefix needs to catch up from the first revision.
    private static int countCatchUpPages(WatchHub hub, TestClient client, String prefix) throws IOException {
        var stream = hub.open(client, 0);
        client.consumeRequestPermit();
        var range = KeyRange.of(MemoryStore.bytes(prefix + "/"), MemoryStore.bytes(prefix + "0"));
        hub.create(stream, WatchSpec.of(range).startingAt(2));
        int pages = 0;
        for (var page = hub.nextCatchUp(Long.MAX_VALUE, Long.MAX_VALUE);
                page != null;
                page = hub.nextCatchUp(Long.MAX_VALUE, Long.MAX_VALUE)) {
            page.read();
            hub.onCatchUpRead(page);
            pages++;
        }
        return pages;
    }

    private static KeyRange allKeys() {
        return KeyRange.of(new byte[1], new byte[1]);
    }

    private static Changes writeRandomTxn(Store store, Random random) throws IOException {
        var txn = store.begin();
        for (int i = random.nextInt(3); i >= 0; i--) {
            var key = MemoryStore.bytes("k" + (random.nextInt(20) * 3 + i));
            if (random.nextInt(4) == 0) {
                txn.deleteRange(key, new byte[0]);
            } else {
                txn.put(key, MemoryStore.bytes("v" + random.nextInt()), 0);
            }
        }
        return txn.end();
    }

    private static Map<Event, @Nullable KeyValue> prevKvsOf(List<Changes> allChanges) {
        var prevKvs = new HashMap<Event, @Nullable KeyValue>();
        var current = new HashMap<String, @Nullable KeyValue>();
        for (var changes : allChanges) {
            for (var event : changes.events()) {
                var key = MemoryStore.text(event.kv().key());
                prevKvs.put(event, current.get(key));
                current.put(key, event.type() == Event.Type.PUT ? event.kv() : null);
            }
        }
        return prevKvs;
    }

    private static void assertWatchFrom(
            WatchHub hub, long startRevision, List<Changes> allChanges, Map<Event, @Nullable KeyValue> prevKvs)
            throws IOException {
        var client = new TestClient();
        var stream = hub.open(client, 0);
        client.consumeRequestPermit();
        hub.create(
                stream,
                WatchSpec.of(allKeys()).startingAt(startRevision).withFilter(new EventFilter(true, true, true)));
        runUntilIdle(hub);
        var expected = new ArrayList<DecodedEvent>();
        for (var changes : allChanges) {
            if (changes.revision() >= startRevision) {
                changes.events().forEach(event -> expected.add(new DecodedEvent(event, prevKvs.get(event))));
            }
        }
        var events = client.received.stream()
                .flatMap(response -> DecodedEvent.decodeAll(response.events()).stream())
                .toList();
        assertThat(events).isEqualTo(expected);
        hub.close(stream);
    }
}
