package dev.cetera.mvcc;

import static dev.cetera.mvcc.IndexFixture.ALL;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.scan.ScanAbortedException;
import dev.cetera.scan.ScanMeter;
import dev.cetera.schema.KeyValue;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// A streamed list scans the index once if it has spare memory, and returns that memory however it ends.
class VersionBufferTest {
    private static final int KEYS = 500;

    private final IndexFixture fixture = new IndexFixture().put(0, KEYS);
    private final FixedSpareMemory memory = new FixedSpareMemory(1 << 20);

    VersionBufferTest() throws IOException {}

    private RangeCursor open(boolean keysOnly, SpareMemory spareMemory) throws IOException {
        var spec = new RangeSpec(ALL, RangeSpec.Order.BY_KEY, null, keysOnly);
        var cursor = ((Outcome.Success<RangeCursor>) RangeCursor.open(fixture.store, spec)).value();
        cursor.measure(0, 0, () -> {}, spareMemory);
        return cursor;
    }

    private List<KeyValue> expected(boolean keysOnly) throws IOException {
        return fixture.range(ALL).kvs().stream()
                .map(kv -> keysOnly ? kv.withoutValue() : kv)
                .toList();
    }

    private static List<KeyValue> readInChunks(RangeCursor cursor) throws IOException {
        var kvs = new ArrayList<KeyValue>();
        for (var chunk = cursor.next(100); !chunk.isEmpty(); chunk = cursor.next(100)) {
            kvs.addAll(chunk);
        }
        return kvs;
    }

    /// The fixture has no block cache, and the backend is mapped, so each read of the disk is one block of the index.
    private long blocksReadAfterMeasuring(boolean keysOnly, SpareMemory spareMemory) throws IOException {
        var expected = expected(keysOnly);
        var cursor = open(keysOnly, spareMemory);
        long readsBefore = fixture.disk.reads();
        assertThat(readInChunks(cursor)).isEqualTo(expected);
        return fixture.disk.reads() - readsBefore;
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void listReadsNoIndexBlockTwice(boolean keysOnly) throws IOException {
        assertThat(blocksReadAfterMeasuring(keysOnly, memory)).isZero();
        assertThat(memory.reservedBytes()).isZero();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void listThatOutgrowsTheMemoryScansAgain(boolean keysOnly) throws IOException {
        var smallMemory = new FixedSpareMemory(4_000);
        assertThat(blocksReadAfterMeasuring(keysOnly, smallMemory)).isPositive();
        assertThat(smallMemory.reservedBytes()).isZero();
    }

    @Test
    void memoryReturnsAsTheClientReadsAndWhenItStops() throws IOException {
        var cursor = open(true, memory);
        long reservedAtStart = memory.reservedBytes();
        assertThat(cursor.next(cursor.bytes() / 2)).isNotEmpty();
        assertThat(memory.reservedBytes()).isBetween(1L, reservedAtStart - 1);
        cursor.close();
        assertThat(memory.reservedBytes()).isZero();
    }

    @Test
    void abortedScanReturnsItsMemory() {
        ScanMeter.Listener abortOnceReserved = _ -> {
            if (memory.reservedBytes() > 0) {
                throw new ScanAbortedException("the call has ended");
            }
        };
        assertThatThrownBy(() -> ScanMeter.run(abortOnceReserved, () -> open(false, memory)))
                .isInstanceOf(ScanAbortedException.class);
        assertThat(memory.reservedBytes()).isZero();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void pausedListKeepsItsRevisionAcrossDeletesAndACompaction(boolean keysOnly) throws IOException {
        var expected = expected(keysOnly);
        var cursor = open(keysOnly, memory);
        var kvs = new ArrayList<>(cursor.next(1));
        fixture.delete(0, KEYS).put(0, KEYS / 2).compact();
        kvs.addAll(readInChunks(cursor));
        assertThat(kvs).isEqualTo(expected);
    }
}
