package dev.cetera.mvcc;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.disk.FakeDisk;
import dev.cetera.disk.Fault;
import dev.cetera.disk.SimulatedCrash;
import dev.cetera.index.IndexLimits;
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
    void everyLifeAgreesWithTheTwin() throws IOException {
        for (long seed : Seeds.range(0, SEEDS)) {
            try {
                new Life(seed).live();
            } catch (AssertionError | RuntimeException | IOException e) {
                throw new AssertionError("seed " + seed, e);
            }
        }
    }

    /// A view that a reader has kept, and the contents that it must return unless it fails as compacted.
    private record Past(View view, Map<byte[], KeyValue> living, List<ReferenceStore.Change> log) {}

    /// An open range cursor, and the key-values that it has yet to return.
    private record Reading(RangeCursor listing, Deque<KeyValue> expected) {}

    private static final class Life {
        private final Random random;
        private final ReferenceStore referenceStore = new ReferenceStore();
        private final List<Entry> entries = new ArrayList<>();
        private final Deque<Compaction> compactions = new ArrayDeque<>();
        private final int keys;
        private final List<Past> past = new ArrayList<>();
        private final List<Reading> readings = new ArrayList<>();
        private final List<String> log = new ArrayList<>();
        private FakeDisk disk;
        private Backend backend;
        private Store store;

        Life(long seed) throws IOException {
            random = new Random(seed);
            keys = 1 + random.nextInt(random.nextInt(10) == 0 ? 400 : 12);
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
            var limits = random.nextInt(8) == 0 ? StoreLimits.DEFAULTS : StoreLimits.DEFAULTS.withIndex(index);
            return Store.restore(backend, limits, new IndexSettings(INDEX, log::add));
        }

        void live() throws IOException {
            for (var step = 0; step < 60; step++) {
                switch (random.nextInt(19)) {
                    case 0, 1, 2, 3, 4 -> append(new Entry.Txn(operations()));
                    case 5 -> append(new Entry.Compact(random.nextLong(-1, referenceStore.revision + 2)));
                    case 6 -> driveCompaction();
                    case 7 -> backend.commit();
                    case 8 -> store.tidy();
                    case 13, 14 -> store.maintain();
                    case 15 -> checkLeases();
                    case 9 -> crash();
                    case 10 -> checkHistory();
                    case 11 -> checkHash();
                    case 12 ->
                        past.add(new Past(
                                store.view(),
                                referenceStore.at(referenceStore.revision),
                                List.copyOf(referenceStore.log)));
                    default -> checkRange();
                }
                checkPast();
                readOn();
            }
            checkAll();
            reopen(disk);
            checkAll();
        }

        private List<Operation> operations() {
            var operations = new ArrayList<Operation>();
            for (var i = random.nextInt(5); i >= 0; i--) {
                operations.add(
                        random.nextInt(3) > 0
                                ? new Operation.Put(key(), value(), random.nextInt(4) == 0 ? 1 + random.nextInt(3) : 0)
                                : new Operation.Delete(key(), end()));
            }
            return operations;
        }

        private byte[] key() {
            var n = random.nextInt(keys);
            return n % 3 == 0 ? new byte[] {(byte) n, (byte) (n >> 8), 0} : new byte[] {(byte) n, (byte) (n >> 8)};
        }

        private byte[] end() {
            return random.nextBoolean() ? new byte[0] : random.nextInt(4) == 0 ? new byte[1] : key();
        }

        private byte[] value() {
            var value = new byte[random.nextInt(random.nextInt(20) == 0 ? 3000 : 20)];
            random.nextBytes(value);
            return value;
        }

        private void append(Entry entry) throws IOException {
            entries.add(entry);
            switch (entry) {
                case Entry.Txn(var operations) -> referenceStore.txn(operations);
                case Entry.Compact(var revision) -> {
                    var why = referenceStore.compact(revision);
                    var expected = why == null ? Outcome.Done.class : Outcome.Refused.class;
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
                    var answer = store.compact(revision);
                    if (answer instanceof Outcome.Done(var compaction)) {
                        compactions.add(compaction);
                    }
                    result = answer;
                }
            }
            // Entries are numbered from 1. A commit may happen at any time, but never includes part of an entry.
            applied++;
            if (random.nextInt(8) == 0) {
                backend.commit();
            }
            backend.consistentIndex(applied);
            return result;
        }

        private long applied;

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

        private void reopen(FakeDisk next) throws IOException {
            readings.forEach(each -> each.listing.close());
            readings.clear();
            if (next == disk) {
                backend.close();
            }
            disk = next;
            backend = Backend.open(disk, DB);
            var deleted = random.nextInt(6) == 0 && disk.exists(INDEX);
            for (var name : deleted ? disk.list(INDEX) : List.<String>of()) {
                disk.delete(INDEX.resolve(name));
            }
            log.clear();
            var restored = restore();
            assertThat(deleted || log.isEmpty())
                    .as("no crash causes a rebuild: %s", log)
                    .isTrue();
            backend.commit();
            store = restored.store();
            compactions.clear();
            past.clear();
            if (restored.unfinished() != null) {
                compactions.add(restored.unfinished());
            }
            applied = backend.consistentIndex();
            while (applied < entries.size()) {
                apply(entries.get((int) applied));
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
            checkBefore();
            checkLeases();
            checkSettled();
        }

        /// Once all background work is done, the index and the checksums match the backend.
        private void checkSettled() throws IOException {
            backend.commit();
            while (!compactions.isEmpty()) {
                driveCompaction();
            }
            while (store.maintain()) {
                store.tidy();
            }
            var scrub = new Scrub(store);
            while (scrub.step(random.nextInt(2000))) {
                store.tidy();
            }
            try (var file = backend.snapshot()) {
                new RecordCheck(file).finish();
                long records = 0;
                for (var cursor = file.cursor(Bucket.KEY); cursor.next(); ) {
                    records++;
                }
                assertThat(store.indexed()).isEqualTo(records);
            }
        }

        private void checkLeases() throws IOException {
            var attachments = new Attachments(store);
            for (long lease = 1; lease <= 3; lease++) {
                var expected = new ArrayList<byte[]>();
                for (var kv : referenceStore.at(referenceStore.revision).values()) {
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
                    key(),
                    end(),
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
            if (query.want() == RangeQuery.Projection.KEY_VALUES) {
                checkListing(query);
            }
        }

        private void checkListing(RangeQuery query) throws IOException {
            var keep = random.nextInt(400) - 1;
            var odd = random.nextInt(3) == 0;
            var targets = RangeSpec.Target.values();
            var target = random.nextBoolean() ? RangeSpec.Target.KEY : targets[random.nextInt(targets.length)];
            var order = new RangeSpec.Order(target, random.nextBoolean(), Long.MAX_VALUE);
            var spec = new RangeSpec(query, order, odd ? version -> version.version() % 2 == 1 : null, odd);
            switch (Cursors.measured(store, spec, keep, random.nextInt(2_000))) {
                case Outcome.Refused<RangeCursor>(var why) ->
                    assertThat(referenceStore.range(query))
                            .as("%s as a list", query)
                            .isEqualTo(new Outcome.Refused<>(why));
                case Outcome.Done<RangeCursor>(var cursor) -> {
                    var all = ((Outcome.Done<RangeResult>) referenceStore.range(query.withLimit(0))).value();
                    var shaped = all.kvs().stream()
                            .filter(kv -> !odd || kv.version() % 2 == 1)
                            .sorted(Cursors.comparator(order))
                            .map(kv -> odd ? kv.withoutValue() : kv)
                            .toList();
                    var limited = query.limit() > 0 && query.limit() < shaped.size();
                    var expected = limited ? shaped.subList(0, (int) query.limit()) : shaped;
                    assertThat(cursor.parts().getFirst().count()).isEqualTo(all.count());
                    assertThat(cursor.revision()).isEqualTo(all.revision());
                    assertThat(cursor.parts().getFirst().more()).isEqualTo(limited);
                    assertThat(cursor.number()).isEqualTo(expected.size());
                    assertThat(cursor.bytes())
                            .isEqualTo(expected.stream()
                                    .mapToLong(KeyValue::listedBytes)
                                    .sum());
                    var whole = cursor.whole();
                    assertThat(whole != null).isEqualTo(cursor.bytes() <= keep);
                    if (whole != null) {
                        assertThat(whole).isEqualTo(expected);
                        return;
                    }
                    readings.add(new Reading(cursor, new ArrayDeque<>(expected)));
                }
            }
        }

        /// Reads a chunk from each open cursor, which must still return the contents from when it was opened.
        private void readOn() throws IOException {
            for (var each : readings) {
                for (var kv : each.listing.next(1 + random.nextInt(200))) {
                    assertThat(kv).isEqualTo(each.expected.poll());
                }
                if (each.expected.isEmpty() || random.nextInt(50) == 0) {
                    each.listing.close();
                    each.expected.clear();
                    assertThat(each.listing.next(1)).isEmpty();
                }
            }
            readings.removeIf(each -> each.expected.isEmpty());
        }

        private void checkPast() throws IOException {
            for (var each : past) {
                var revision = each.view.revision();
                if (each.view.range(RangeQuery.between(new byte[0], new byte[1])) instanceof Outcome.Done(var range)) {
                    assertThat(range.kvs()).isEqualTo(new ArrayList<>(each.living.values()));
                    assertThat(range.revision()).isEqualTo(revision);
                } else {
                    assertThat(each.view.isOvertaken()).isTrue();
                }
                if (each.view.index().isReleased()) {
                    continue;
                }
                var from = Math.max(1, each.view.compactRevision() + 1);
                if (store.history(each.view, from, new History.Limits(1000, 1 << 20, Long.MAX_VALUE))
                        instanceof Outcome.Done(var history)) {
                    var events = withoutThe(referenceStore.compactRevision, history.changes()).stream()
                            .mapToInt(changes -> changes.events().size());
                    var expected = each.log.stream()
                            .filter(change -> change.main() >= from && change.main() != referenceStore.compactRevision)
                            .count();
                    assertThat(events.sum()).isEqualTo((int) expected);
                } else {
                    assertThat(referenceStore.compactRevision).isGreaterThan(from);
                }
            }
        }

        private void checkBefore() throws IOException {
            for (var change : referenceStore.log) {
                var kv = KeyValue.deleted(change.key(), change.main());
                var expected = change.main() - 1 < referenceStore.compactRevision
                        ? null
                        : referenceStore.at(change.main() - 1).get(change.key());
                assertThat(store.before(kv)).isEqualTo(expected);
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
            var seen = new ArrayList<Changes>();
            for (var next = from; next <= referenceStore.revision; ) {
                var found = (Outcome.Done<History>) store.history(
                        next, new History.Limits(1 + random.nextInt(5), random.nextInt(100), Long.MAX_VALUE));
                assertThat(found.value().next()).isGreaterThan(next);
                seen.addAll(found.value().changes());
                next = found.value().next();
            }
            // Changes superseded within the compact revision may be removed. No client's transaction has such changes.
            assertThat(lastOfEachKeyAt(referenceStore.compactRevision, seen))
                    .isEqualTo(lastOfEachKeyAt(referenceStore.compactRevision, referenceStore.history(from)));
        }

        private void checkFirstChange(long from) throws IOException {
            var key = key();
            var end = end();
            var expected = from < referenceStore.compactRevision ? from : referenceStore.firstChange(key, end, from);
            assertThat(store.firstChange(key, end, from, Integer.MAX_VALUE)).isEqualTo(expected);
            assertThat(store.firstChange(key, end, from, random.nextInt(4))).isIn(from, expected);
        }

        private static List<Changes> lastOfEachKeyAt(long revision, List<Changes> changes) {
            return changes.stream()
                    .map(each -> each.revision() == revision ? lastOfEachKey(each) : each)
                    .toList();
        }

        private static Changes lastOfEachKey(Changes changes) {
            var last = new TreeMap<byte[], Event>(Arrays::compareUnsigned);
            changes.events().forEach(event -> last.put(event.kv().key(), event));
            return new Changes(changes.revision(), List.copyOf(last.values()));
        }

        private static List<Changes> withoutThe(long revision, List<Changes> changes) {
            return changes.stream().filter(each -> each.revision() != revision).toList();
        }

        private void checkHash() throws IOException {
            var at = referenceStore.compactRevision
                    + 1
                    + random.nextLong(Math.max(1, referenceStore.revision - referenceStore.compactRevision));
            if (at > referenceStore.revision) {
                at = 0;
            }
            var expected = referenceStore.hash(at <= 0 ? referenceStore.revision : at);
            var hash = (Outcome.Done<KvHash>) store.hashKv(at);
            if (expected != null) {
                assertThat(hash.value())
                        .isEqualTo(new KvHash(
                                expected, at <= 0 ? referenceStore.revision : at, referenceStore.compactRevision));
            }
        }
    }

    @Test
    void aHalfDoneCompactionDoesNotTurnTheRevisionBack() throws IOException {
        var life = new Life(1);
        life.append(new Entry.Txn(List.of(new Operation.Put(new byte[] {1}, new byte[0], 0))));
        life.append(new Entry.Txn(List.of(new Operation.Delete(new byte[] {1}, new byte[0]))));
        life.append(new Entry.Compact(3));
        var compaction = life.compactions.getFirst();
        assertThat(compaction.step(1)).isTrue();
        assertThat(compaction.step(1)).isTrue();

        var restored = Store.restore(life.backend);
        assertThat(restored.store().view().revision()).isEqualTo(3);
        assertThat(restored.store().view().compactRevision()).isEqualTo(3);
        var unfinished = Objects.requireNonNull(restored.unfinished());
        assertThat(unfinished.step()).isFalse();
        assertThat(Store.restore(life.backend).unfinished()).isNull();
    }

    @Test
    void aStepOfACompactionIsBoundedInBytesToo() throws IOException {
        var life = new Life(1);
        for (var i = 0; i < 20; i++) {
            Operation.run(life.store, List.of(new Operation.Put(new byte[] {1}, new byte[1 << 20], 0)));
        }
        var compaction = (Outcome.Done<Compaction>) life.store.compact(21);
        life.backend.consistentIndex(1);
        assertThat(compaction.value().step()).isTrue();
        assertThat(compaction.value().removed()).isBetween(1L, 18L);
        assertThat(compaction.value().step()).isTrue();
        assertThat(compaction.value().step()).isFalse();
        assertThat(compaction.value().removed()).isEqualTo(19);
    }

    /// The applier would wait for the disk at each key of a large lease.
    @Test
    void changesReadNothingFromTheFile() throws IOException {
        var life = new Life(1);
        byte[] first = {1};
        byte[] second = {2};
        Operation.run(
                life.store,
                List.of(new Operation.Put(first, new byte[0], 7), new Operation.Put(second, new byte[0], 7)));
        life.backend.consistentIndex(1);
        life.backend.commit();
        life.store.tidy();
        assertThat(life.store.remembered()).isZero();
        life.backend.close();
        var txn = life.store.begin();
        txn.put(first, new byte[0], 0);
        assertThat(txn.deleteRange(first, new byte[1])).isEqualTo(2);
    }

    @Test
    void aCompactionTellsLongKeysApart() throws IOException {
        var life = new Life(1);
        for (var length : new int[] {1, 4_000, 5_000}) {
            var put = new Operation.Put(new byte[length], new byte[10_000], 0);
            var other = new byte[length];
            other[length - 1] = 1;
            Operation.run(life.store, List.of(put));
            Operation.run(life.store, List.of(new Operation.Put(other, new byte[10_000], 0)));
            Operation.run(life.store, List.of(put));
        }
        var compaction = (Outcome.Done<Compaction>) life.store.compact(10);
        life.backend.consistentIndex(1);
        assertThat(compaction.value().step()).isFalse();
        assertThat(compaction.value().removed()).isEqualTo(3);
        try (var file = life.backend.snapshot()) {
            for (var main = 2; main <= 10; main++) {
                assertThat(file.get(Bucket.KEY, Revision.putKey(main, 0)) == null)
                        .as("revision %s is removed", main)
                        .isEqualTo(main % 3 == 2);
            }
        }
    }

    @Test
    void aTombstoneAtTheCompactedRevisionStays() throws IOException {
        var life = new Life(1);
        var put = new Operation.Put(new byte[] {1}, new byte[0], 0);
        var delete = new Operation.Delete(new byte[] {1}, new byte[0]);
        Operation.run(life.store, List.of(put, new Operation.Put(new byte[] {2}, new byte[0], 0)));
        Operation.run(life.store, List.of(delete));
        Operation.run(life.store, List.of(put));
        Operation.run(life.store, List.of(delete));
        var compaction = (Outcome.Done<Compaction>) life.store.compact(5);
        life.backend.consistentIndex(1);
        assertThat(compaction.value().step()).isFalse();
        try (var file = life.backend.snapshot()) {
            assertThat(file.get(Bucket.KEY, Revision.putKey(2, 1))).isNotNull();
            assertThat(file.get(Bucket.KEY, Revision.putKey(4, 0))).isNull();
            assertThat(file.get(Bucket.KEY, Revision.tombstoneKey(3, 0))).isNull();
            assertThat(file.get(Bucket.KEY, Revision.tombstoneKey(5, 0))).isNotNull();
        }
        var history = (Outcome.Done<History>)
                Store.restore(life.backend).store().history(5, new History.Limits(10, 100, Long.MAX_VALUE));
        assertThat(history.value().changes())
                .containsExactly(new Changes(
                        5, List.of(new Event(Event.Type.DELETE, KeyValue.deleted(new byte[] {1}, 5)))));
    }
}
