package dev.cetera.mvcc;

import static dev.cetera.mvcc.IndexFixture.ALL;
import static dev.cetera.mvcc.IndexFixture.key;
import static dev.cetera.mvcc.IndexFixture.value;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.scan.ScanMeter;
import dev.cetera.schema.KeyValue;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/// The work of a list, in the units of [ScanMeter], does not grow with the versions that it does not return.
class ScanWorkTest {
    private static final int HOT_KEYS = 20;

    private final IndexFixture fixture = new IndexFixture();

    ScanWorkTest() throws IOException {}

    private long work(RangeQuery query, int expectedKeys) throws IOException {
        var units = new AtomicLong();
        var result = ScanMeter.run(units::addAndGet, () -> fixture.range(query.numbersOnly()));
        assertThat(result.kvs()).hasSize(expectedKeys);
        return units.get();
    }

    /// Writes the even keys until their newest versions are all in the memtable.
    private void overwriteHotKeys() throws IOException {
        var puts = IntStream.range(0, HOT_KEYS)
                .<Operation>mapToObj(i -> new Operation.Put(key(2 * i), value(i), 0))
                .toList();
        for (int round = 0; round < 200; round++) {
            Operation.run(fixture.store, puts);
        }
        fixture.commitAndMaintain();
        Operation.run(fixture.store, puts);
    }

    @Test
    void hotKeysAreNotSearchedInTheRunOneByOne() throws IOException {
        overwriteHotKeys();
        assertThat(fixture.indexFiles()).hasSize(1);
        var searches = new AtomicLong();
        var result = ScanMeter.run(
                units -> searches.addAndGet(units == ScanMeter.LOOKUP ? 1 : 0), () -> fixture.range(ALL.numbersOnly()));
        assertThat(result.kvs()).hasSize(HOT_KEYS);
        assertThat(searches.get()).isLessThanOrEqualTo(HOT_KEYS / 2);
    }

    @Test
    void coldKeysAmongHotOnesAreListedAndDeletedOnesAreNot() throws IOException {
        fixture.put(5, 6).put(7, 8).put(39, 40);
        overwriteHotKeys();
        Operation.run(
                fixture.store, List.of(new Operation.Delete(key(4), key(5)), new Operation.Delete(key(7), key(8))));
        assertThat(fixture.range(ALL).kvs())
                .extracting(KeyValue::key)
                .hasSize(HOT_KEYS + 1)
                .contains(key(5), key(39))
                .doesNotContain(key(4), key(7));
    }

    @Test
    void pastRevisionSkipsBlocksOfNewerKeys() throws IOException {
        fixture.put(0, 2000);
        assertThat(work(ALL.atRevision(11), 10)).isLessThan(100);
    }
}
