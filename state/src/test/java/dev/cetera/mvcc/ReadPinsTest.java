package dev.cetera.mvcc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.heap.HeapPool;
import dev.cetera.heap.HeapShare;
import dev.cetera.scan.ScanAbortedException;
import dev.cetera.scan.ScanMeter;
import dev.cetera.schema.KeyValue;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Tests what slow readers hold, and when they are evicted.
class ReadPinsTest {
    private static final int KEYS = 40;
    private static final int VALUE_BYTES = 50_000;
    private static final ReaderLimits UNLIMITED = new ReaderLimits(Long.MAX_VALUE, Long.MAX_VALUE, Integer.MAX_VALUE);

    private final IndexFixture fixture;
    private final Store store;

    ReadPinsTest() throws IOException {
        fixture = new IndexFixture();
        store = fixture.store;
    }

    private RangeCursor openList() throws IOException {
        return ((Outcome.Success<RangeCursor>) Cursors.openAndMeasure(store, RangeSpec.of(IndexFixture.ALL), 0, 0))
                .value();
    }

    private void put(int key, int fill) throws IOException {
        var value = new byte[VALUE_BYTES];
        Arrays.fill(value, (byte) fill);
        Operation.run(store, List.of(new Operation.Put(IndexFixture.key(key), value, 0)));
    }

    /// Overwrites every key, with a compaction and a check after each. Returns the errors of the evicted readers.
    private List<String> overwriteAll(int fill, ReaderLimits limits) throws IOException {
        var errors = new ArrayList<String>();
        for (int key = 0; key < KEYS; key++) {
            put(key, fill);
            fixture.compact();
            errors.addAll(store.pins().enforce(limits));
            assertThat(fixture.backend.size()).isLessThan(limits.quotaBytes());
        }
        return errors;
    }

    private static void assertLists(RangeCursor list, int fill) throws IOException {
        assertThat(list.next(Long.MAX_VALUE))
                .hasSize(KEYS)
                .extracting(kv -> (int) kv.value()[0])
                .containsOnly(fill);
    }

    @Test
    void readerOfAReplacedBackendIsReportedUntilItEnds() throws IOException {
        overwriteAll(0, UNLIMITED);
        var list = openList();
        overwriteAll(1, UNLIMITED);
        assertThat(store.pins().holdMuchDiskSpace()).isFalse();
        fixture.backend.defragment();
        assertThat(store.pins().enforce(UNLIMITED)).isEmpty();
        assertThat(store.pins().holdMuchDiskSpace()).isTrue();
        assertLists(list, 0);
        assertThat(store.pins().enforce(UNLIMITED)).isEmpty();
        assertThat(store.pins().holdMuchDiskSpace()).isFalse();
    }

    @Test
    void readersOfSeveralOldCopiesAreReported() throws IOException {
        for (int round = 0; round < 4; round++) {
            overwriteAll(round, UNLIMITED);
            var _ = openList();
        }
        overwriteAll(4, UNLIMITED);
        assertThat(store.pins().holdMuchDiskSpace()).isTrue();
    }

    @Test
    void stalledListHoldsOnlyThePagesThatItSees() throws IOException {
        var limits = new ReaderLimits(3L * KEYS * VALUE_BYTES, Long.MAX_VALUE, Integer.MAX_VALUE);
        overwriteAll(0, limits);
        var list = openList();
        for (int round = 1; round < 5; round++) {
            assertThat(overwriteAll(round, limits)).isEmpty();
        }
        assertLists(list, 0);
        assertThat(fixture.backend.openTransactions()).isZero();
    }

    @Test
    void oldestListEndsBeforeTheQuotaIsReachedAndBeforeASnapshotTransfer() throws IOException {
        var limits = new ReaderLimits(4L * KEYS * VALUE_BYTES, Long.MAX_VALUE, Integer.MAX_VALUE);
        overwriteAll(0, limits);
        var image = fixture.backend.snapshot();
        try (var transfer = store.pins().pin(ReadPin.Kind.TRANSFER, image)) {
            assertThat(overwriteAll(1, limits)).isEmpty();
            var older = openList();
            assertThat(overwriteAll(2, limits)).isEmpty();
            var newer = openList();
            assertThat(overwriteAll(3, limits)).hasSize(1);

            assertThatThrownBy(() -> older.next(1)).hasMessageContaining("--quota-backend-bytes");
            assertLists(newer, 2);
            assertThat(transfer.read(image::check)).isEmpty();
        }
    }

    @Test
    void hashIsEvictedWhileItRuns() throws IOException {
        overwriteAll(0, UNLIMITED);
        ScanMeter.Listener overwriteMeanwhile = _ -> CompletableFuture.runAsync(() -> {
                    try {
                        overwriteAll(1, UNLIMITED);
                        fixture.put(KEYS, 2 * KEYS);
                    } catch (IOException e) {
                        throw new UncheckedIOException(e);
                    }
                    assertThat(store.pins().enforce(ReaderLimits.forQuota(fixture.backend.sizeInUse() - 1)))
                            .hasSize(1);
                })
                .join();
        assertThatThrownBy(() -> ScanMeter.run(overwriteMeanwhile, () -> store.hashKv(0)))
                .hasMessageStartingWith("ended a hash");
        assertThat(fixture.backend.openTransactions()).isZero();
    }

    @Test
    void replacedIndexFilesAreBounded() throws IOException {
        assertOldListsEnd(new ReaderLimits(Long.MAX_VALUE, Long.MAX_VALUE, 4), "index files");
    }

    @Test
    void flushedMemtablesAreBounded() throws IOException {
        assertOldListsEnd(new ReaderLimits(Long.MAX_VALUE, 20_000, Integer.MAX_VALUE), "-Xmx");
    }

    @Test
    void heldMemtablesReduceTheHeapPool() throws IOException {
        var pool = new HeapPool(1 << 20);
        var other = new HeapShare(0, 1 << 20);
        pool.add(other, () -> 0);
        store.pins().attach(pool);
        fixture.put(0, 70);
        var list = openList();
        fixture.put(0, 70).compact();
        store.pins().enforce(UNLIMITED);
        assertThat(other.limitBytes()).isLessThan(other.maxBytes());

        list.close();
        store.pins().enforce(UNLIMITED);
        assertThat(other.limitBytes()).isEqualTo(other.maxBytes());
    }

    private void assertOldListsEnd(ReaderLimits limits, String reason) throws IOException {
        var lists = new ArrayList<RangeCursor>();
        for (int i = 0; i < 20; i++) {
            fixture.put(0, 70);
            lists.add(openList());
            fixture.put(0, 1).compact(); // so it cannot move to a newer index
            store.pins().enforce(limits);
        }
        assertThatThrownBy(() -> lists.getFirst().next(1)).hasMessageContaining(reason);
        assertThat(lists.getLast().next(Long.MAX_VALUE)).hasSize(70);
    }

    @Test
    void listDropsItsTailOnceThatIsCommitted() throws IOException {
        for (int key = 0; key < KEYS; key++) {
            put(key, 0);
        }
        var list = openList();
        assertThat(overwriteAll(1, UNLIMITED)).isEmpty();
        var limits = new ReaderLimits(Long.MAX_VALUE, VALUE_BYTES, Integer.MAX_VALUE);
        assertThat(store.pins().enforce(limits))
                .as("compacted, so it needs its tail")
                .hasSize(1);
        assertThatThrownBy(() -> list.next(1)).isInstanceOf(ScanAbortedException.class);

        for (int key = 0; key < KEYS; key++) {
            put(key, 2);
        }
        var uncompacted = openList();
        fixture.commitAndMaintain();
        assertThat(store.pins().enforce(limits)).isEmpty();
        assertThat(overwriteAll(3, limits)).isEmpty();
        assertLists(uncompacted, 2);
    }

    @ParameterizedTest
    @CsvSource({"KEY, false", "KEY, true", "MOD_REVISION, true"})
    void listContinuesOnTheLatestIndex(RangeSpec.Target target, boolean descending) throws IOException {
        var order = new RangeSpec.Order(target, descending, Long.MAX_VALUE);
        var expected = fixture.put(0, 70).range(IndexFixture.ALL).kvs().stream()
                .sorted(Cursors.comparator(order))
                .toList();
        var list = ((Outcome.Success<RangeCursor>)
                        Cursors.openAndMeasure(store, new RangeSpec(IndexFixture.ALL, order, null, false), 0, 600))
                .value();
        for (var kv : expected) {
            for (int round = 0; round < 2; round++) {
                fixture.put(20, 90).delete(10, 40);
                assertThat(store.pins().enforce(new ReaderLimits(Long.MAX_VALUE, 0, 0)))
                        .isEmpty();
            }
            assertThat(list.next(1)).extracting(KeyValue::encoded).containsExactly(kv.encoded());
        }
        assertThat(fixture.backend.openTransactions()).isZero();
    }

    @Test
    void compactionNearTheQuotaEndsNoReaderUntilWritesNeedItsPages() throws IOException {
        for (int i = 0; i < 10 * KEYS; i++) {
            put(i % KEYS, 0);
        }
        fixture.commitAndMaintain();
        var limits = ReaderLimits.forQuota(fixture.backend.size() / 89 * 100);
        store.pins().enforce(limits);
        try (var _ = store.pins().pin(ReadPin.Kind.DOWNLOAD, fixture.backend.snapshot())) {
            fixture.compact();
            fixture.put(0, 1);
            assertThat(store.pins().enforce(limits)).isEmpty();

            for (int i = 0; i < 3 * KEYS; i++) {
                put(i, 1);
            }
            fixture.backend.consistentIndex(fixture.backend.consistentIndex() + 1);
            assertThat(store.pins().enforce(limits)).hasSize(1);
            assertThat(fixture.commitAndMaintain().backend.size()).isLessThan(limits.quotaBytes());
        }
    }

    @Test
    void readWithinATransactionSurvivesACompactionAtItsRevision() throws IOException {
        overwriteAll(0, UNLIMITED);
        Operation.run(
                store,
                List.of(
                        new Operation.Put(IndexFixture.key(0), new byte[1], 0),
                        new Operation.Delete(IndexFixture.key(1), IndexFixture.key(KEYS))));
        var afterThePut =
                new RangePosition(RangeSpec.of(IndexFixture.ALL), store.view().revision(), 0, KEYS);
        var list = ((Outcome.Success<RangeCursor>) RangeCursor.open(store, store.view(), List.of(afterThePut))).value();
        list.measure(0, 0, () -> {}, SpareMemory.NONE);
        fixture.compact();
        assertThat(store.pins().enforce(UNLIMITED)).isEmpty();
        assertLists(list, 0);
    }
}
