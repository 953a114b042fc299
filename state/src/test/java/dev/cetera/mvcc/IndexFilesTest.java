package dev.cetera.mvcc;

import static dev.cetera.mvcc.IndexFixture.ALL;
import static dev.cetera.mvcc.IndexFixture.DB;
import static dev.cetera.mvcc.IndexFixture.key;
import static dev.cetera.mvcc.IndexFixture.value;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.bolt.Bolt;
import dev.cetera.bolt.BoltOptions;
import dev.cetera.disk.CorruptionException;
import dev.cetera.disk.DiskFullException;
import dev.cetera.disk.FakeDisk;
import dev.cetera.scan.ScanMeter;
import dev.cetera.schema.Bucket;
import dev.cetera.schema.KeyValue;
import dev.cetera.schema.MetaKey;
import dev.cetera.schema.Revision;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

/// When the files of the key index are reused, rebuilt and merged.
class IndexFilesTest {
    private final IndexFixture fixture = new IndexFixture().put(0, 500);

    IndexFilesTest() throws IOException {}

    private static void assertRebuilt(IndexFixture restarted, int keyCount) throws IOException {
        assertThat(restarted.log).anyMatch(line -> line.startsWith("rebuilding the key index"));
        assertThat(restarted.range(ALL).kvs()).hasSize(keyCount);
        assertThat(new IndexFixture(restarted.commitAndMaintain().disk.crash()).log)
                .isEmpty();
    }

    @Test
    void aPowerLossAndADefragmentationKeepTheIndex() throws IOException {
        fixture.backend.defragment();
        var restarted = new IndexFixture(fixture.disk.crash());
        assertThat(restarted.log).isEmpty();
        assertThat(restarted.range(ALL).kvs()).hasSize(500);
    }

    @Test
    void existingUnsyncedIndexDirectoryIsMadeDurable() throws IOException {
        for (int seed = 0; seed < 10; seed++) {
            var empty = new IndexFixture(new FakeDisk(seed));
            empty.disk.createDirectories(IndexFixture.INDEX);
            empty.put(0, 100);
            assertThat(new IndexFixture(empty.disk.crash()).log).isEmpty();
        }
    }

    @Test
    void cleanShutdownFlushesWholeIndex() throws IOException {
        fixture.compact();
        fixture.put(501, 510).store.commitForClose();
        var restarted = new IndexFixture(fixture.disk.crash());
        assertThat(restarted.store.index().maintenance().flushedRevision()).isEqualTo(510);
    }

    @Test
    void aMissingFileCausesARebuild() throws IOException {
        fixture.disk.delete(fixture.indexFiles().getFirst());
        assertRebuilt(new IndexFixture(fixture.disk.kill()), 500);
    }

    @Test
    void everyDamagedByteCausesARebuild() throws IOException {
        var file = fixture.indexFiles().getLast();
        for (long position = fixture.disk.size(file) - 1; position >= 0; position -= 37) {
            var disk = fixture.disk.copy();
            disk.flipBit(file, position, 3);
            assertRebuilt(new IndexFixture(disk), 500);
        }
    }

    @Test
    void damageFoundWhileServingStopsTheStoreAndCausesARebuild() throws IOException {
        fixture.disk.flipBit(fixture.indexFiles().getFirst(), 20, 0);
        assertThatThrownBy(() -> fixture.range(ALL)).hasMessageContaining("checksum mismatch in the key index");
        assertThatThrownBy(fixture.store::maintain).isInstanceOf(CorruptionException.class);
        assertRebuilt(new IndexFixture(fixture.disk.kill()), 500);
    }

    /// The commit changes neither the consistent index nor the revision.
    @Test
    void anotherProgramsCommitCausesARebuild() throws IOException {
        var disk = fixture.disk.kill();
        try (var bolt = Bolt.open(disk, DB, BoltOptions.DEFAULTS);
                var tx = bolt.write()) {
            tx.createBucket(Bucket.KEY.bytes()).delete(Revision.putKey(2, 0));
            tx.commit();
        }
        assertRebuilt(new IndexFixture(disk), 499);
    }

    @Test
    void indexFilesOfDifferentBackendCauseRebuild() throws IOException {
        var other = new IndexFixture().put(1000, 1500);
        assertThat(other.indexFiles()).isEqualTo(fixture.indexFiles());
        var disk = fixture.disk.kill();
        disk.put(DB, other.disk.bytes(DB));
        var restarted = new IndexFixture(disk);
        assertThat(restarted.range(RangeQuery.singleKey(key(1000))).count()).isOne();
        assertRebuilt(restarted, 500);
    }

    @Test
    void compactionRemovesObsoleteRecordsLeftByAnotherProgram() throws IOException {
        var disk = new FakeDisk(1);
        disk.createDirectories(DB.resolveSibling(""));
        try (var bolt = Bolt.open(disk, DB, BoltOptions.DEFAULTS);
                var tx = bolt.write()) {
            // The tombstone between the two puts is gone, and the first put should be.
            var records = tx.createBucket(Bucket.KEY.bytes());
            records.put(
                    Revision.putKey(2, 0),
                    KeyValue.put(key(0), 2, 2, 1, value(0), 0).encoded());
            records.put(
                    Revision.putKey(4, 0),
                    KeyValue.put(key(0), 4, 4, 1, value(0), 0).encoded());
            tx.createBucket(Bucket.META.bytes()).put(MetaKey.FINISHED_COMPACTION.bytes(), Revision.putKey(5, 0));
            tx.commit();
        }
        var foreignWritten = new IndexFixture(disk).put(1, 2);
        assertThat(foreignWritten.range(ALL.countOnly()).count()).isEqualTo(2);
        assertThat(foreignWritten.compact().removedRecords()).isOne();
        assertThat(new Scrub(foreignWritten.store).step(Long.MAX_VALUE)).isFalse();
    }

    @Test
    void aCompactionScansOnlyTheRevisionsSinceThePreviousOne() throws IOException {
        fixture.compact();
        fixture.put(100, 103);
        var compaction = ((Outcome.Success<Compaction>) fixture.store.compact(504)).value();
        fixture.commitAndMaintain();
        assertThat(compaction.step(5)).isFalse();
        assertThat(compaction.removedRecords()).isEqualTo(3);
    }

    @Test
    void mergeDropsCompactedIndexEntries() throws IOException {
        fixture.delete(0, 490).put(500, 501).compact();
        assertThat(fixture.store.view().index().storedEntries()).isEqualTo(11);
        assertThat(fixture.indexFiles()).hasSize(1);
    }

    /// Each step flushes a run, so there is nearly always a newer merge than the large one.
    @Test
    void largeMergeFinishesUnderContinuousWrites() throws IOException {
        var busy = new IndexFixture(new FakeDisk(1), 100).put(0, 2000);
        var oldFiles = busy.indexFiles();
        Operation.run(busy.store, List.of(new Operation.Delete(key(0), key(2000))));
        for (int round = 0; round < 50; round++) { // the merge of the 4,000 entries takes about 40 steps
            for (int i = 0; i < 80; i++) {
                Operation.run(busy.store, List.of(new Operation.Put(key(round * 80 + i), value(i), 0)));
            }
            busy.backend.consistentIndex(busy.backend.consistentIndex() + 1);
            busy.backend.commit();
            busy.store.maintain();
            busy.store.releaseObsolete();
        }
        assertThat(busy.indexFiles()).doesNotContainAnyElementsOf(oldFiles);
        assertThat(busy.range(ALL).kvs()).hasSize(4000);
        var restarted = new IndexFixture(busy.disk.crash());
        assertThat(restarted.log).isEmpty();
        assertThat(restarted.range(ALL).kvs()).hasSize(4000);
    }

    @Test
    void indexFileCountIsLogarithmic() throws IOException {
        assertThat(fixture.put(500, 5000).indexFiles()).hasSizeLessThanOrEqualTo(7);
    }

    /// A scan would fail on the damaged blocks among the deleted keys.
    @Test
    void aRangeSkipsLongStretchesOfDeletedKeys() throws IOException {
        fixture.put(500, 3000).delete(0, 2999);
        assertThat(fixture.indexFiles()).hasSize(1);
        var file = fixture.indexFiles().getFirst();
        fixture.disk.flipBit(file, fixture.disk.size(file) / 2, 0);
        assertThat(fixture.range(ALL.withLimit(1)).kvs().getFirst().key()).isEqualTo(key(2999));
        assertThatThrownBy(() -> fixture.range(ALL.atRevision(3001))).isInstanceOf(CorruptionException.class);
    }

    @Test
    void theQueueOfALockCostsTheSameAfterManyHolders() throws IOException {
        var queue = new IndexFixture(new FakeDisk(1), StoreLimits.DEFAULTS);
        int holders = 20_000;
        for (int i = 0; i < holders; i++) {
            Operation.run(queue.store, List.of(new Operation.Put(key(i), value(i), 0)));
            Operation.run(queue.store, List.of(new Operation.Delete(key(i - 1), key(i))));
        }
        var units = new AtomicLong();

        var result = ScanMeter.run(units::addAndGet, () -> queue.range(ALL));

        assertThat(result.kvs()).extracting(KeyValue::key).containsExactly(key(holders - 1));
        assertThat(units).hasValueBetween(1, 2L * StoreLimits.DEFAULTS.index().scannedTombstones());
    }

    @Test
    void anUnreadableFileCausesARebuild() throws IOException {
        var disk = fixture.disk.kill();
        disk.failReads(fixture.disk.files().keySet().stream()
                .filter(file -> file.startsWith(IndexFixture.INDEX))
                .toList()
                .getLast()::equals);
        assertRebuilt(new IndexFixture(disk), 500);
    }

    @Test
    void writesContinueWhileTheLargestMergeDoesNotFitOnTheDisk() throws IOException {
        fixture.put(500, 3000).delete(100, 3000).compact();
        fixture.put(0, 3000).compact();
        int failures = 0;
        for (int round = 0; round < 150; round++) {
            for (int i = 0; i < 50; i++) {
                Operation.run(fixture.store, List.of(new Operation.Put(key(round * 50 + i), value(i), 0)));
            }
            fixture.backend.consistentIndex(fixture.backend.consistentIndex() + 1);
            fixture.backend.commit();
            fixture.disk.limitCapacity(fixture.disk.usedBytes() + 70_000);
            try {
                fixture.store.maintain();
            } catch (DiskFullException _) {
                failures++;
            }
            fixture.disk.limitCapacity(Long.MAX_VALUE);
            fixture.store.releaseObsolete();
            assertThat(fixture.store.isIndexBehind()).as("round %s", round).isFalse();
        }
        assertThat(failures).isBetween(1, 8);
    }

    @Test
    void aFullDiskKeepsEntriesInMemoryAndAppliesBackpressure() throws IOException {
        var files = fixture.indexFiles();
        for (int i = 500; i < 800; i++) {
            Operation.run(fixture.store, List.of(new Operation.Put(key(i), value(i), 0)));
        }
        fixture.backend.consistentIndex(1000);
        fixture.backend.commit();
        fixture.disk.limitCapacity(fixture.disk.usedBytes());
        assertThatThrownBy(fixture.store::maintain).isInstanceOf(DiskFullException.class);
        assertThat(fixture.indexFiles()).isEqualTo(files);
        assertThat(fixture.store.isIndexBehind()).isTrue();
        assertThat(fixture.range(ALL).kvs()).hasSize(800);

        fixture.disk.limitCapacity(Long.MAX_VALUE);
        assertThat(fixture.commitAndMaintain().store.isIndexBehind()).isFalse();
    }

    @Test
    void scanFindsTheNewestOfAnyNumberOfVersionsAndReportsItsSeeks() throws IOException {
        var query = RangeQuery.between(IndexFixture.key(0), IndexFixture.key(60));
        var workBefore = new AtomicInteger();
        var _ = ScanMeter.run(workBefore::addAndGet, () -> fixture.range(query));
        for (int first = 1; first < 60; first++) {
            fixture.put(first, 60);
        }

        var workAfter = new AtomicInteger();
        var kvs =
                ScanMeter.run(workAfter::addAndGet, () -> fixture.range(query)).kvs();

        assertThat(kvs).hasSize(60);
        for (int i = 0; i < 60; i++) {
            assertThat(kvs.get(i).key()).isEqualTo(IndexFixture.key(i));
            assertThat(kvs.get(i).version()).isEqualTo(i + 1);
        }
        assertThat(workAfter).hasValueGreaterThan(workBefore.get() + 30 * ScanMeter.LOOKUP);
    }
}
