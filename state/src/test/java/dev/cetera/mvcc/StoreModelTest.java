package dev.cetera.mvcc;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.disk.FakeDisk;
import dev.cetera.disk.Fault;
import dev.cetera.disk.SimulatedCrash;
import dev.cetera.index.IndexLimits;
import dev.cetera.index.load.IndexSettings;
import dev.cetera.schema.Backend;
import dev.cetera.schema.Bucket;
import dev.cetera.schema.KeyValue;
import dev.cetera.schema.RecordCheck;
import dev.cetera.schema.Revision;
import dev.cetera.testkit.Seeds;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/// Compares the store with [ReferenceStore] over random sequences of commits, compactions, restarts and crashes. Each
/// sequence comes from one seed. The entry log survives every crash, as the WAL would.
class StoreModelTest {
    private static final int SEEDS = Integer.getInteger("cetera.seeds", 1500);
    private static final Path DIRECTORY = Path.of("/data");
    private static final Path DB = DIRECTORY.resolve("db");
    private static final Path INDEX = DIRECTORY.resolve("index");

    private sealed interface Entry {
        record Txn(List<Operation> operations) implements Entry {}

        record Compact(long revision) implements Entry {}
    }

    @Test
    void randomOperationsAgreeWithReferenceStore() throws IOException {
        for (long seed : Seeds.range(0, SEEDS)) {
            try {
                new Scenario(seed).run();
            } catch (AssertionError | RuntimeException | IOException e) {
                throw new AssertionError("seed " + seed, e);
            }
        }
    }

    /// A view that a reader has kept, and the contents that it must return unless it fails as compacted.
    private record RetainedView(View view, Map<byte[], KeyValue> liveKeys, List<ReferenceStore.Change> log) {}

    /// An open range cursor, and the key-values that it has yet to return.
    private record OpenRange(RangeCursor cursor, Deque<KeyValue> expected) {}

    private static final class Scenario {
        private final Random random;
        private final ReferenceStore referenceStore = new ReferenceStore();
        private final List<Entry> entries = new ArrayList<>();
        private final Deque<Compaction> compactions = new ArrayDeque<>();
        private final int keyCount;
        private final List<RetainedView> retainedViews = new ArrayList<>();
        private final List<OpenRange> openRanges = new ArrayList<>();
        private final List<String> log = new ArrayList<>();
        private FakeDisk disk;
        private Backend backend;
        private Store store;

        Scenario(long seed) throws IOException {
            random = new Random(seed);
            keyCount = 1 + random.nextInt(random.nextInt(10) == 0 ? 400 : 12);
            disk = new FakeDisk(seed);
            disk.createDirectories(DIRECTORY);
            disk.syncDirectory(Path.of("/"));
            backend = Backend.open(disk, DB);
            store = restore().store();
        }

        /// Restores the store with random limits, mostly so small that a few keys make several runs of several levels.
        private Store.Restored restore() throws IOException {
            var index = new IndexLimits(
                    3 + random.nextInt(4),
                    1 + random.nextInt(3000),
                    1 << random.nextInt(10),
                    random.nextInt(4000),
                    1 + random.nextInt(30),
                    1 + random.nextInt(3));
            var limits = random.nextInt(8) == 0
                    ? StoreLimits.DEFAULTS
                    : StoreLimits.DEFAULTS.withIndex(index).withCompactionRoundSteps(1 + random.nextInt(4));
            return Store.restore(backend, limits, new IndexSettings(INDEX, log::add));
        }

        void run() throws IOException {
            for (var step = 0; step < 60; step++) {
                switch (random.nextInt(19)) {
                    case 0, 1, 2, 3, 4 -> append(new Entry.Txn(randomOperations()));
                    case 5 -> append(new Entry.Compact(random.nextLong(-1, referenceStore.revision + 2)));
                    case 6 -> driveCompaction();
                    case 7 -> backend.commit();
                    case 8 -> store.releaseObsolete();
                    case 13, 14 -> store.maintain();
                    case 15 -> checkLeases();
                    case 9 -> crash();
                    case 10 -> checkHistory();
                    case 11 -> checkHash();
                    case 12 ->
                        retainedViews.add(new RetainedView(
                                store.view(),
                                referenceStore.liveKeysAt(referenceStore.revision),
                                List.copyOf(referenceStore.log)));
                    default -> checkRange();
                }
                checkRetainedViews();
                advanceOpenRanges();
            }
            checkAll();
            reopen(disk);
            checkAll();
        }

        private List<Operation> randomOperations() {
            var operations = new ArrayList<Operation>();
            for (var i = random.nextInt(5); i >= 0; i--) {
                operations.add(
                        random.nextInt(3) > 0
                                ? new Operation.Put(
                                        randomKey(), randomValue(), random.nextInt(4) == 0 ? 1 + random.nextInt(3) : 0)
                                : new Operation.Delete(randomKey(), randomEnd()));
            }
            return operations;
        }

        private byte[] randomKey() {
            var n = random.nextInt(keyCount);
            return n % 3 == 0 ? new byte[] {(byte) n, (byte) (n >> 8), 0} : new byte[] {(byte) n, (byte) (n >> 8)};
        }

        private byte[] randomEnd() {
            return random.nextBoolean() ? new byte[0] : random.nextInt(4) == 0 ? new byte[1] : randomKey();
        }

        private byte[] randomValue() {
            var value = new byte[random.nextInt(random.nextInt(20) == 0 ? 3000 : 20)];
            random.nextBytes(value);
            return value;
        }

        private void append(Entry entry) throws IOException {
            entries.add(entry);
            switch (entry) {
                case Entry.Txn(var operations) -> referenceStore.txn(operations);
                case Entry.Compact(var revision) -> {
                    var refusal = referenceStore.compact(revision);
                    var expected = refusal == null ? Outcome.Success.class : Outcome.Refused.class;
                    assertThat(apply(entry)).isInstanceOf(expected);
                    return;
                }
            }
            apply(entry);
        }

        private Object apply(Entry entry) throws IOException {
            Object result;
            switch (entry) {
                case Entry.Txn(var operations) -> {
                    var changes = Operation.run(store, operations);
                    var last = referenceStore.history(changes.revision());
                    assertThat(changes.events())
                            .isEqualTo(
                                    changes.events().isEmpty()
                                            ? List.of()
                                            : last.getFirst().events());
                    result = changes;
                }
                case Entry.Compact(var revision) -> {
                    var outcome = store.compact(revision);
                    if (outcome instanceof Outcome.Success(var compaction)) {
                        compactions.add(compaction);
                    }
                    result = outcome;
                }
            }
            // Entries are numbered from 1. A commit may happen at any time, but never includes part of an entry.
            appliedIndex++;
            if (random.nextInt(8) == 0) {
                backend.commit();
            }
            backend.consistentIndex(appliedIndex);
            return result;
        }

        private long appliedIndex;

        private void driveCompaction() throws IOException {
            if (!compactions.isEmpty() && !compactions.getFirst().step(1 + random.nextInt(10))) {
                compactions.removeFirst();
            }
        }

        private void crash() throws IOException {
            try {
                disk.failAt(disk.operations() + 1 + random.nextInt(24), Fault.CRASH);
                if (random.nextBoolean()) {
                    backend.commit();
                }
                if (random.nextInt(3) == 0) {
                    backend.defragment();
                }
                for (var i = random.nextInt(5); i > 0; i--) {
                    driveCompaction();
                    store.maintain();
                }
            } catch (SimulatedCrash _) {
                // The injected fault.
            }
            reopen(disk.crash());
        }

        private void reopen(FakeDisk nextDisk) throws IOException {
            openRanges.forEach(openRange -> openRange.cursor.close());
            openRanges.clear();
            if (nextDisk == disk) {
                backend.close();
            }
            disk = nextDisk;
            backend = Backend.open(disk, DB);
            var deleteIndex = random.nextInt(6) == 0 && disk.exists(INDEX);
            for (var name : deleteIndex ? disk.list(INDEX) : List.<String>of()) {
                disk.delete(INDEX.resolve(name));
            }
            log.clear();
            var restored = restore();
            assertThat(deleteIndex || log.isEmpty())
                    .as("no crash causes a rebuild: %s", log)
                    .isTrue();
            backend.commit();
            store = restored.store();
            compactions.clear();
            retainedViews.clear();
            if (restored.unfinishedCompaction() != null) {
                compactions.add(restored.unfinishedCompaction());
            }
            appliedIndex = backend.consistentIndex();
            while (appliedIndex < entries.size()) {
                apply(entries.get((int) appliedIndex));
            }
            assertThat(store.view().revision()).isEqualTo(referenceStore.revision);
            assertThat(store.view().compactRevision()).isEqualTo(referenceStore.compactRevision);
        }

        private void checkAll() throws IOException {
            checkRange(RangeQuery.between(new byte[1], new byte[1]));
            for (var i = 0; i < 5; i++) {
                checkRange();
            }
            checkHistory();
            checkHash();
            checkPreviousKvs();
            checkLeases();
            checkAfterMaintenance();
        }

        /// Once all background work is done, the index and the checksums match the backend.
        private void checkAfterMaintenance() throws IOException {
            backend.commit();
            while (!compactions.isEmpty()) {
                driveCompaction();
            }
            while (store.maintain()) {
                store.releaseObsolete();
            }
            var scrub = new Scrub(store);
            while (scrub.step(random.nextInt(2000))) {
                store.releaseObsolete();
            }
            try (var snapshot = backend.snapshot()) {
                new RecordCheck(snapshot).finish();
                long records = 0;
                for (var cursor = snapshot.cursor(Bucket.KEY); cursor.next(); ) {
                    records++;
                }
                assertThat(store.countIndexedRevisions()).isEqualTo(records);
            }
        }

        private void checkLeases() throws IOException {
            var attachments = new Attachments(store);
            for (long lease = 1; lease <= 3; lease++) {
                var expected = new ArrayList<byte[]>();
                for (var kv : referenceStore.liveKeysAt(referenceStore.revision).values()) {
                    if (kv.lease() == lease) {
                        expected.add(kv.key());
                    }
                }
                assertThat(attachments.keys(lease, -1, new byte[0], Integer.MAX_VALUE))
                        .containsExactlyElementsOf(expected);
                long keyBytes = expected.stream().mapToLong(key -> key.length).sum();
                assertThat(attachments.size(lease)).isEqualTo(new RangeSize(expected.size(), keyBytes));
            }
        }

        private void checkRange() throws IOException {
            checkRange(new RangeQuery(
                    randomKey(),
                    randomEnd(),
                    random.nextBoolean() ? 0 : random.nextLong(-1, referenceStore.revision + 2),
                    random.nextBoolean() ? 0 : random.nextInt(4),
                    switch (random.nextInt(6)) {
                        case 0 -> RangeQuery.Projection.COUNT;
                        case 1 -> RangeQuery.Projection.NUMBERS;
                        default -> RangeQuery.Projection.KEY_VALUES;
                    }));
        }

        private void checkRange(RangeQuery query) throws IOException {
            assertThat(store.range(query)).as("%s", query).isEqualTo(referenceStore.range(query));
            assertThat(store.begin().range(query))
                    .as("%s in a transaction", query)
                    .isEqualTo(referenceStore.range(query));
            if (query.projection() == RangeQuery.Projection.KEY_VALUES) {
                checkRangeCursor(query);
            }
        }

        private void checkRangeCursor(RangeQuery query) throws IOException {
            var maxInlineBytes = random.nextInt(400) - 1;
            var filterOddVersions = random.nextInt(3) == 0;
            var targets = RangeSpec.Target.values();
            var target = random.nextBoolean() ? RangeSpec.Target.KEY : targets[random.nextInt(targets.length)];
            var order = new RangeSpec.Order(target, random.nextBoolean(), Long.MAX_VALUE);
            var spec = new RangeSpec(
                    query, order, filterOddVersions ? version -> version.version() % 2 == 1 : null, filterOddVersions);
            switch (Cursors.openAndMeasure(store, spec, maxInlineBytes, random.nextInt(2_000))) {
                case Outcome.Refused<RangeCursor>(var refusal) ->
                    assertThat(referenceStore.range(query))
                            .as("%s as a list", query)
                            .isEqualTo(new Outcome.Refused<>(refusal));
                case Outcome.Success<RangeCursor>(var cursor) -> {
                    var all = ((Outcome.Success<RangeResult>) referenceStore.range(query.withLimit(0))).value();
                    var filteredAndSorted = all.kvs().stream()
                            .filter(kv -> !filterOddVersions || kv.version() % 2 == 1)
                            .sorted(Cursors.comparator(order))
                            .map(kv -> filterOddVersions ? kv.withoutValue() : kv)
                            .toList();
                    var limited = query.limit() > 0 && query.limit() < filteredAndSorted.size();
                    var expected = limited ? filteredAndSorted.subList(0, (int) query.limit()) : filteredAndSorted;
                    assertThat(cursor.parts().getFirst().count()).isEqualTo(all.count());
                    assertThat(cursor.revision()).isEqualTo(all.revision());
                    assertThat(cursor.parts().getFirst().more()).isEqualTo(limited);
                    assertThat(cursor.kvCount()).isEqualTo(expected.size());
                    assertThat(cursor.bytes())
                            .isEqualTo(expected.stream()
                                    .mapToLong(KeyValue::repeatedFieldBytes)
                                    .sum());
                    var allKvs = cursor.allKvs();
                    assertThat(allKvs != null).isEqualTo(cursor.bytes() <= maxInlineBytes);
                    if (allKvs != null) {
                        assertThat(allKvs).isEqualTo(expected);
                        return;
                    }
                    openRanges.add(new OpenRange(cursor, new ArrayDeque<>(expected)));
                }
            }
        }

        /// Reads a chunk from each open cursor, which must still return the contents from when it was opened.
        private void advanceOpenRanges() throws IOException {
            for (var openRange : openRanges) {
                for (var kv : openRange.cursor.next(1 + random.nextInt(200))) {
                    assertThat(kv).isEqualTo(openRange.expected.poll());
                }
                if (openRange.expected.isEmpty() || random.nextInt(50) == 0) {
                    openRange.cursor.close();
                    openRange.expected.clear();
                    assertThat(openRange.cursor.next(1)).isEmpty();
                }
            }
            openRanges.removeIf(openRange -> openRange.expected.isEmpty());
        }

        private void checkRetainedViews() throws IOException {
            for (var retained : retainedViews) {
                var revision = retained.view.revision();
                if (retained.view.range(RangeQuery.between(new byte[0], new byte[1]))
                        instanceof Outcome.Success(var range)) {
                    assertThat(range.kvs()).isEqualTo(new ArrayList<>(retained.liveKeys.values()));
                    assertThat(range.revision()).isEqualTo(revision);
                } else {
                    assertThat(retained.view.isStale()).isTrue();
                }
                if (retained.view.index().isReleased()) {
                    continue;
                }
                var from = Math.max(1, retained.view.compactRevision() + 1);
                if (store.history(retained.view, from, new History.Limits(1000, 1 << 20, Long.MAX_VALUE))
                        instanceof Outcome.Success(var history)) {
                    var events = withoutRevision(referenceStore.compactRevision, history.changes()).stream()
                            .mapToInt(changes -> changes.events().size());
                    var expected = retained.log.stream()
                            .filter(change -> change.main() >= from && change.main() != referenceStore.compactRevision)
                            .count();
                    assertThat(events.sum()).isEqualTo((int) expected);
                } else {
                    assertThat(referenceStore.compactRevision).isGreaterThan(from);
                }
            }
        }

        private void checkPreviousKvs() throws IOException {
            for (var change : referenceStore.log) {
                var kv = KeyValue.deleteEvent(change.key(), change.main());
                var expected = change.main() - 1 < referenceStore.compactRevision
                        ? null
                        : referenceStore.liveKeysAt(change.main() - 1).get(change.key());
                assertThat(store.previousKv(kv)).isEqualTo(expected);
            }
        }

        private void checkHistory() throws IOException {
            var from = random.nextLong(-1, referenceStore.revision + 3);
            checkFirstChange(from);
            if (from < referenceStore.compactRevision) {
                assertThat(store.history(from, new History.Limits(5, 100, Long.MAX_VALUE)))
                        .isInstanceOf(Outcome.Refused.class);
                return;
            }
            var collected = new ArrayList<Changes>();
            for (var next = from; next <= referenceStore.revision; ) {
                var outcome = (Outcome.Success<History>) store.history(
                        next, new History.Limits(1 + random.nextInt(5), random.nextInt(100), Long.MAX_VALUE));
                assertThat(outcome.value().nextRevision()).isGreaterThan(next);
                collected.addAll(outcome.value().changes());
                next = outcome.value().nextRevision();
            }
            // Changes superseded within the compact revision may be removed. No client's transaction has such changes.
            assertThat(lastOfEachKeyAt(referenceStore.compactRevision, collected))
                    .isEqualTo(lastOfEachKeyAt(referenceStore.compactRevision, referenceStore.history(from)));
        }

        private void checkFirstChange(long from) throws IOException {
            var key = randomKey();
            var end = randomEnd();
            var expected = from < referenceStore.compactRevision ? from : referenceStore.firstChange(key, end, from);
            assertThat(store.firstChange(key, end, from, Integer.MAX_VALUE)).isEqualTo(expected);
            assertThat(store.firstChange(key, end, from, random.nextInt(4))).isIn(from, expected);
        }

        private static List<Changes> lastOfEachKeyAt(long revision, List<Changes> changes) {
            return changes.stream()
                    .map(revisionChanges ->
                            revisionChanges.revision() == revision ? lastOfEachKey(revisionChanges) : revisionChanges)
                    .toList();
        }

        private static Changes lastOfEachKey(Changes changes) {
            var last = new TreeMap<byte[], Event>(Arrays::compareUnsigned);
            changes.events().forEach(event -> last.put(event.kv().key(), event));
            return new Changes(changes.revision(), List.copyOf(last.values()));
        }

        private static List<Changes> withoutRevision(long revision, List<Changes> changes) {
            return changes.stream()
                    .filter(revisionChanges -> revisionChanges.revision() != revision)
                    .toList();
        }

        private void checkHash() throws IOException {
            var revision = referenceStore.compactRevision
                    + 1
                    + random.nextLong(Math.max(1, referenceStore.revision - referenceStore.compactRevision));
            if (revision > referenceStore.revision) {
                revision = 0;
            }
            var expected = referenceStore.hash(revision <= 0 ? referenceStore.revision : revision);
            var hash = (Outcome.Success<KvHash>) store.hashKv(revision);
            if (expected != null) {
                assertThat(hash.value())
                        .isEqualTo(new KvHash(
                                expected,
                                revision <= 0 ? referenceStore.revision : revision,
                                referenceStore.compactRevision));
            }
        }
    }

    @Test
    void interruptedCompactionDoesNotLowerRevisionAfterRestart() throws IOException {
        var scenario = new Scenario(1);
        scenario.append(new Entry.Txn(List.of(new Operation.Put(new byte[] {1}, new byte[0], 0))));
        scenario.append(new Entry.Txn(List.of(new Operation.Put(new byte[] {1}, new byte[0], 0))));
        scenario.append(new Entry.Txn(List.of(new Operation.Delete(new byte[] {1}, new byte[0]))));
        scenario.append(new Entry.Compact(4));
        var compaction = scenario.compactions.getFirst();
        while (compaction.removedRecords() == 0) {
            assertThat(compaction.step(1)).isTrue();
        }

        var restored = Store.restore(scenario.backend);
        assertThat(restored.store().view().revision()).isEqualTo(4);
        assertThat(restored.store().view().compactRevision()).isEqualTo(4);
        var unfinished = Objects.requireNonNull(restored.unfinishedCompaction());
        assertThat(unfinished.step()).isFalse();
        assertThat(Store.restore(scenario.backend).unfinishedCompaction()).isNull();
    }

    /// The applier would wait for the disk at each key of a large lease.
    @Test
    void writesDoNotReadBackend() throws IOException {
        var scenario = new Scenario(1);
        byte[] first = {1};
        byte[] second = {2};
        Operation.run(
                scenario.store,
                List.of(new Operation.Put(first, new byte[0], 7), new Operation.Put(second, new byte[0], 7)));
        scenario.backend.consistentIndex(1);
        scenario.backend.commit();
        scenario.store.releaseObsolete();
        assertThat(scenario.store.tailSize()).isZero();
        scenario.backend.close();
        var txn = scenario.store.begin();
        txn.put(first, new byte[0], 0);
        assertThat(txn.deleteRange(first, new byte[1])).isEqualTo(2);
    }

    @Test
    void compactionDistinguishesLongKeysWithCommonPrefix() throws IOException {
        var scenario = new Scenario(1);
        for (var length : new int[] {1, 4_000, 5_000}) {
            var put = new Operation.Put(new byte[length], new byte[10_000], 0);
            var other = new byte[length];
            other[length - 1] = 1;
            Operation.run(scenario.store, List.of(put));
            Operation.run(scenario.store, List.of(new Operation.Put(other, new byte[10_000], 0)));
            Operation.run(scenario.store, List.of(put));
        }
        var compaction = (Outcome.Success<Compaction>) scenario.store.compact(10);
        scenario.backend.consistentIndex(1);
        assertThat(compaction.value().step()).isFalse();
        assertThat(compaction.value().removedRecords()).isEqualTo(3);
        try (var snapshot = scenario.backend.snapshot()) {
            for (var main = 2; main <= 10; main++) {
                assertThat(snapshot.get(Bucket.KEY, Revision.putKey(main, 0)) == null)
                        .as("revision %s is removed", main)
                        .isEqualTo(main % 3 == 2);
            }
        }
    }

    @Test
    void compactionKeepsTombstoneAtCompactRevision() throws IOException {
        var scenario = new Scenario(1);
        var put = new Operation.Put(new byte[] {1}, new byte[0], 0);
        var delete = new Operation.Delete(new byte[] {1}, new byte[0]);
        Operation.run(scenario.store, List.of(put, new Operation.Put(new byte[] {2}, new byte[0], 0)));
        Operation.run(scenario.store, List.of(delete));
        Operation.run(scenario.store, List.of(put));
        Operation.run(scenario.store, List.of(delete));
        var compaction = (Outcome.Success<Compaction>) scenario.store.compact(5);
        scenario.backend.consistentIndex(1);
        assertThat(compaction.value().step()).isFalse();
        try (var snapshot = scenario.backend.snapshot()) {
            assertThat(snapshot.get(Bucket.KEY, Revision.putKey(2, 1))).isNotNull();
            assertThat(snapshot.get(Bucket.KEY, Revision.putKey(4, 0))).isNull();
            assertThat(snapshot.get(Bucket.KEY, Revision.tombstoneKey(3, 0))).isNull();
            assertThat(snapshot.get(Bucket.KEY, Revision.tombstoneKey(5, 0))).isNotNull();
        }
        var history = (Outcome.Success<History>)
                Store.restore(scenario.backend).store().history(5, new History.Limits(10, 100, Long.MAX_VALUE));
        assertThat(history.value().changes())
                .containsExactly(new Changes(
                        5, List.of(new Event(Event.Type.DELETE, KeyValue.deleteEvent(new byte[] {1}, 5)))));
    }
}
