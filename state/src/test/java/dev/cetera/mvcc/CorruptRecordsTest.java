package dev.cetera.mvcc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.bolt.Bolt;
import dev.cetera.bolt.BoltOptions;
import dev.cetera.disk.CorruptionException;
import dev.cetera.disk.FakeDisk;
import dev.cetera.schema.Backend;
import dev.cetera.schema.Bucket;
import dev.cetera.schema.KeyValue;
import dev.cetera.schema.MetaKey;
import dev.cetera.schema.Revision;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.HexFormat;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests malformed records in a backend file whose pages are valid.
class CorruptRecordsTest {
    private static final Path DB = Path.of("/data/db");

    private static FakeDisk diskWithRow(Bucket bucket, byte[] key, byte[] value) throws IOException {
        var disk = new FakeDisk(1);
        disk.createDirectories(Path.of("/data"));
        try (var bolt = Bolt.open(disk, DB, BoltOptions.DEFAULTS);
                var tx = bolt.write()) {
            tx.createBucket(bucket.bytes()).put(key, value);
            tx.commit();
        }
        return disk;
    }

    private static void assertRestoreFails(FakeDisk disk) {
        assertThatThrownBy(() -> {
                    try (var backend = Backend.open(disk, DB)) {
                        Store.restore(backend);
                    }
                })
                .isInstanceOf(CorruptionException.class);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "00",
                "00000000000000025f",
                "80000000000000025f0000000000000000",
                "7fffffffffffffff5f0000000000000000",
                "00000000000000025f8000000000000000",
                "00000000000000025f0000000020000000",
                "00000000000000025f000000000000000075"
            })
    void malformedRevisionKeyFailsRestore(String key) throws IOException {
        byte[] kv = KeyValue.put(new byte[] {'k'}, 2, 2, 1, new byte[0], 0).encoded();
        assertRestoreFails(diskWithRow(Bucket.KEY, HexFormat.of().parseHex(key), kv));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"1001", "0a026b", "0a016b0000", "0a016b10ffffffffffffffffffff7f", "0a016b8080808080808080808001"
            })
    void malformedKeyValueRecordFailsRestore(String record) throws IOException {
        assertRestoreFails(
                diskWithRow(Bucket.KEY, Revision.putKey(2, 0), HexFormat.of().parseHex(record)));
    }

    /// As `etcdutl snapshot restore --bump-revision --mark-compacted` leaves a file.
    @Test
    void storeContinuesFromBumpedRevisionAfterSnapshotRestore() throws IOException {
        var disk = new FakeDisk(1);
        disk.createDirectories(Path.of("/data"));
        byte[] key = "k".getBytes(StandardCharsets.UTF_8);
        try (var backend = Backend.open(disk, DB)) {
            backend.put(
                    Bucket.KEY,
                    Revision.putKey(2, 0),
                    KeyValue.put(key, 2, 2, 1, key, 0).encoded());
            backend.put(Bucket.KEY, Revision.putKey(1_000, 0), new byte[0]);
            backend.put(Bucket.META, MetaKey.SCHEDULED_COMPACTION.bytes(), Revision.putKey(1_000, 0));
            backend.consistentIndex(1);
            backend.commit();
        }
        var allKeys = RangeQuery.between(new byte[1], new byte[1]);
        for (long revision = 1_000; revision < 1_003; revision++) {
            try (var backend = Backend.open(disk, DB)) {
                var restored = Store.restore(backend);
                var store = restored.store();
                var compaction = restored.unfinishedCompaction();
                assertThat(compaction != null).isEqualTo(revision == 1_000);
                while (compaction != null && compaction.step()) {
                    // until it is done
                }
                assertThat(store.view().revision()).isEqualTo(revision);
                assertThat(store.range(allKeys))
                        .isInstanceOfSatisfying(
                                Outcome.Success.class,
                                outcome -> assertThat(((RangeResult) outcome.value()).kvs())
                                        .singleElement()
                                        .satisfies(kv -> assertThat(kv.key()).isEqualTo(key)));
                var txn = store.begin();
                txn.put(key, key, 0);
                assertThat(txn.end().revision()).isEqualTo(revision + 1);
                backend.consistentIndex(revision);
                backend.commit();
            }
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "00000002"})
    void malformedCompactRevisionFailsRestore(String revision) throws IOException {
        for (var metaKey : new MetaKey[] {MetaKey.SCHEDULED_COMPACTION, MetaKey.FINISHED_COMPACTION}) {
            assertRestoreFails(
                    diskWithRow(Bucket.META, metaKey.bytes(), HexFormat.of().parseHex(revision)));
        }
    }

    @Test
    void negativeConsistentIndexFailsRestore() throws IOException {
        assertRestoreFails(diskWithRow(
                Bucket.META, MetaKey.CONSISTENT_INDEX.bytes(), HexFormat.of().parseHex("8000000000000000")));
    }

    /// The compaction removes records from the backend that the tail still has. The hash must not depend on that.
    @Test
    void hashKvWithoutLiveKeysIsStableAcrossRestart() throws IOException {
        var disk = new FakeDisk(1);
        disk.createDirectories(Path.of("/data"));
        byte[] key = "k".getBytes(StandardCharsets.UTF_8);
        try (var backend = Backend.open(disk, DB)) {
            var store = Store.restore(backend).store();
            var txn = store.begin();
            txn.put(key, key, 0);
            txn.end();
            txn = store.begin();
            txn.deleteRange(key, new byte[0]);
            txn.end();
            if (!(store.compact(3) instanceof Outcome.Success<Compaction>(var compaction))) {
                throw new AssertionError("not compacted");
            }
            backend.consistentIndex(1);
            while (compaction.step()) {
                backend.commit();
            }
            var restored = Store.restore(backend).store();
            assertThat(store.hashKv(0)).isEqualTo(restored.hashKv(0));
        }
    }
}
