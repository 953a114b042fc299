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
    private static final int REVISIONS = 3000;

    static long[] seeds() {
        return Seeds.of(1);
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void theStoresHistoryReachesLateWatchersWholeAndInOrder(long seed) throws IOException {
        var disk = new FakeDisk(1);
        disk.createDirectories(DIRECTORY);
        try (var backend = Backend.open(disk, DIRECTORY.resolve("db"))) {
            var store = Store.restore(backend).store();
            var random = new Random(seed);
            var all = new ArrayList<Changes>();
            var ring = new EventRing(64, 1 << 20, store.view().revision());
            var hub = new WatchHub(ring, HistorySource.of(store), WatchLimits.DEFAULTS, new WatchCounters());
            for (int i = 0; i < REVISIONS; i++) {
                var changes = write(store, random);
                if (!changes.events().isEmpty()) {
                    all.add(changes);
                    ring.append(changes);
                }
                if (i % 700 == 0) {
                    backend.consistentIndex(i);
                    backend.commit();
                }
            }
            var previous = previousOf(all);
            long newest = store.view().revision();
            watchFrom(hub, 1, all, previous);
            watchFrom(hub, newest - 20, all, previous);
            var tiny = WatchLimits.DEFAULTS.withPageBytes(50).withMostBytes(400);
            watchFrom(new WatchHub(ring, HistorySource.of(store), tiny, new WatchCounters()), 1, all, previous);

            long compacted = newest / 2;
            assertThat(store.compact(compacted)).isInstanceOf(Outcome.Done.class);
            watchFrom(hub, compacted + 1, all, previous);
            var client = new TestClient();
            var stream = hub.open(client, 0);
            client.useRequest();
            hub.create(stream, WatchSpec.of(everything()).startingAt(compacted - 1));
            assertThat(client.last()).isEqualTo(Response.compacted(0, compacted));
        }
    }

    @Test
    void aKeyThatIsDeletedAndCreatedInOneRevisionHasNoPreviousValue() throws IOException {
        try (var backend = Backend.open(new FakeDisk(1), Path.of("/db"))) {
            var store = Store.restore(backend).store();
            var key = MemoryStore.bytes("k");
            var all = new ArrayList<Changes>();
            for (int i = 0; i < 2; i++) {
                var txn = store.begin();
                txn.deleteRange(key, new byte[1]);
                txn.put(key, key, 0);
                all.add(txn.end());
            }
            var ring = new EventRing(64, 1 << 20, store.view().revision());
            var hub = new WatchHub(ring, HistorySource.of(store), WatchLimits.DEFAULTS, new WatchCounters());

            watchFrom(hub, 1, all, previousOf(all));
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
            var limits = WatchLimits.DEFAULTS.withPageBytes(1000).withMostBytes(1000);
            var hub = new WatchHub(ring, HistorySource.of(store), limits, new WatchCounters());
            var client = new TestClient();
            var stream = hub.open(client, 0);
            client.useRequest();
            hub.create(stream, new WatchSpec(everything(), new EventFilter(true, true, true), 0, 0, false, fragment));
            ring.restart(deleteAll(store));
            backend.consistentIndex(1);
            backend.commit();
            store.tidy();
            client.room = 2;
            run(hub);
            assertThat(client.largestPiece).isPositive();

            fill(store, 1);
            var compaction =
                    ((Outcome.Done<Compaction>) store.compact(store.view().revision())).value();
            backend.consistentIndex(2);
            while (compaction.step()) {}
            assertThat(compaction.removed()).isEqualTo(2L * keys);
            client.room = Integer.MAX_VALUE;
            hub.ready(stream);
            run(hub);

            assertThat(client.received.stream()
                            .flatMap(response -> DecodedEvent.in(response.events()).stream())
                            .map(event -> MemoryStore.text(
                                    Objects.requireNonNull(event.previous()).value())))
                    .isEqualTo(IntStream.range(0, keys).mapToObj(i -> "v" + i).toList());
            assertThat(client.largestPiece).isLessThan(1000);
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
                    var opened = store.changes(revision, MemoryStore.bytes(range.getKey()), end);
                    try (var changes = ((Outcome.Done<RevisionChanges>) opened).value()) {
                        var seen = new ArrayList<Event>();
                        assertThat(changes.scan(0, 30, (_, event) -> seen.add(event)))
                                .isEqualTo(RevisionChanges.END);
                        assertThat(seen).hasSize(range.getValue());
                    }
                }
                // The second pass reads from the backend.
                backend.consistentIndex(pass + 1);
                backend.commit();
                store.tidy();
            }
            var history = store.history(revision - 1, new History.Limits(10, 1 << 20, 10_000));
            assertThat(((Outcome.Done<History>) history).value().next()).isEqualTo(revision);

            var scrub = new Scrub(store);
            int steps = 1;
            while (scrub.step(100 * 256)) {
                steps++;
            }
            assertThat(steps).as("a scrub stops inside the revision").isGreaterThan(60);
        }
    }

    private static void run(WatchHub hub) throws IOException {
        for (boolean moved = true; moved; ) {
            moved = hub.dispatch(hub.newest(), Long.MAX_VALUE);
            var page = hub.nextCatchUp(Long.MAX_VALUE, Long.MAX_VALUE);
            if (page != null) {
                page.read();
                hub.caughtUp(page);
                moved = true;
            }
        }
    }

    @Test
    void aStartBelowMinusOneIsCompactedEvenWithoutACompaction() throws IOException {
        try (var backend = Backend.open(new FakeDisk(1), Path.of("/db"))) {
            var store = Store.restore(backend).store();
            var ring = new EventRing(64, 1 << 20, store.view().revision());
            var hub = new WatchHub(ring, HistorySource.of(store), WatchLimits.DEFAULTS, new WatchCounters());
            var client = new TestClient();
            var stream = hub.open(client, 0);
            client.useRequest();

            hub.create(stream, WatchSpec.of(everything()).startingAt(-2));

            assertThat(client.last()).isEqualTo(Response.compacted(0, -1));
        }
    }

    @Test
    void whatHasChangedElsewhereIsNotReadForALateWatcher() throws IOException {
        var disk = new FakeDisk(1);
        disk.createDirectories(DIRECTORY);
        try (var backend = Backend.open(disk, DIRECTORY.resolve("db"))) {
            var store = Store.restore(backend).store();
            for (int i = 0; i < REVISIONS; i++) {
                var txn = store.begin();
                txn.put(MemoryStore.bytes(i == REVISIONS / 2 ? "rare/k" : "busy/" + i % 10), new byte[0], 0);
                txn.end();
            }
            var ring = new EventRing(64, 1 << 20, store.view().revision());
            var limits = WatchLimits.DEFAULTS.withPageBytes(1000);
            var hub = new WatchHub(ring, HistorySource.of(store), limits, new WatchCounters());

            var idle = new TestClient();
            assertThat(pages(hub, idle, "idle")).isEqualTo(1);
            assertThat(idle.last().created()).isTrue();

            var rare = new TestClient();
            assertThat(pages(hub, rare, "rare"))
                    .as("before, with and after the change")
                    .isEqualTo(3);
            assertThat(rare.received).hasSize(2);
            assertThat(DecodedEvent.in(rare.last().events()))
                    .singleElement()
                    .satisfies(decodedEvent ->
                            assertThat(decodedEvent.event().kv().modRevision()).isEqualTo(2 + REVISIONS / 2));

            assertThat(pages(hub, new TestClient(), "busy")).isGreaterThan(REVISIONS / 100);
        }
    }

    /// Returns the number of pages that a new watch of a prefix needs to catch up from the first revision.
    private static int pages(WatchHub hub, TestClient client, String directory) throws IOException {
        var stream = hub.open(client, 0);
        client.useRequest();
        var range = KeyRange.of(MemoryStore.bytes(directory + "/"), MemoryStore.bytes(directory + "0"));
        hub.create(stream, WatchSpec.of(range).startingAt(2));
        int pages = 0;
        for (var page = hub.nextCatchUp(Long.MAX_VALUE, Long.MAX_VALUE);
                page != null;
                page = hub.nextCatchUp(Long.MAX_VALUE, Long.MAX_VALUE)) {
            page.read();
            hub.caughtUp(page);
            pages++;
        }
        return pages;
    }

    private static KeyRange everything() {
        return KeyRange.of(new byte[1], new byte[1]);
    }

    private static Changes write(Store store, Random random) throws IOException {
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

    private static Map<Event, @Nullable KeyValue> previousOf(List<Changes> all) {
        var previous = new HashMap<Event, @Nullable KeyValue>();
        var current = new HashMap<String, @Nullable KeyValue>();
        for (var changes : all) {
            for (var event : changes.events()) {
                var key = MemoryStore.text(event.kv().key());
                previous.put(event, current.get(key));
                current.put(key, event.type() == Event.Type.PUT ? event.kv() : null);
            }
        }
        return previous;
    }

    private static void watchFrom(WatchHub hub, long start, List<Changes> all, Map<Event, @Nullable KeyValue> previous)
            throws IOException {
        var client = new TestClient();
        var stream = hub.open(client, 0);
        client.useRequest();
        hub.create(stream, WatchSpec.of(everything()).startingAt(start).withView(new EventFilter(true, true, true)));
        run(hub);
        var expected = new ArrayList<DecodedEvent>();
        for (var changes : all) {
            if (changes.revision() >= start) {
                changes.events().forEach(event -> expected.add(new DecodedEvent(event, previous.get(event))));
            }
        }
        var seen = client.received.stream()
                .flatMap(response -> DecodedEvent.in(response.events()).stream())
                .toList();
        assertThat(seen).isEqualTo(expected);
        hub.close(stream);
    }
}
