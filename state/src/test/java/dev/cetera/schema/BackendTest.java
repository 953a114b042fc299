package dev.cetera.schema;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.bolt.Bolt;
import dev.cetera.disk.DiskFullException;
import dev.cetera.disk.FakeDisk;
import dev.cetera.disk.Fault;
import dev.cetera.disk.SimulatedCrash;
import dev.cetera.testkit.Seeds;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.Test;

class BackendTest {
    private static final Path DIRECTORY = Path.of("/data");
    private static final Path DB = DIRECTORY.resolve("db");

    private static FakeDisk newDisk(long seed) throws IOException {
        var disk = new FakeDisk(seed);
        disk.createDirectories(DIRECTORY);
        disk.syncDirectory(Path.of("/"));
        return disk;
    }

    private static byte[] bytes(String text) {
        return text.getBytes(US_ASCII);
    }

    private static byte[] golden(String name) throws IOException {
        try (var golden = BackendTest.class.getResourceAsStream("/golden/" + name)) {
            return Objects.requireNonNull(golden, name).readAllBytes();
        }
    }

    @Test
    void forEachSeesEveryRowWhileAnotherThreadCommits() throws Exception {
        var disk = newDisk(1);
        try (var backend = Backend.open(disk, DB);
                var committer = Executors.newSingleThreadExecutor()) {
            for (int round = 1; round <= 200; round++) {
                for (int row = 0; row < 100; row++) {
                    backend.put(Bucket.MEMBERS, bytes("row" + row), bytes("round" + round));
                }
                backend.consistentIndex(round);
                var commit = committer.submit(() -> {
                    backend.commit();
                    return true;
                });
                do {
                    var values = new ArrayList<String>();
                    backend.forEach(Bucket.MEMBERS, (_, value) -> values.add(new String(value, US_ASCII)));
                    assertThat(values).isEqualTo(Collections.nCopies(100, "round" + round));
                } while (!commit.isDone());
                commit.get();
            }
        }
    }

    @Test
    void newBackendHasAllBuckets() throws IOException {
        try (var backend = Backend.open(newDisk(1), DB);
                var snapshot = backend.snapshot()) {
            assertThat(snapshot.bucketNames().stream().map(name -> new String(name, US_ASCII)))
                    .containsExactly(
                            "alarm",
                            "auth",
                            "authRoles",
                            "authUsers",
                            "cluster",
                            "key",
                            "lease",
                            "members",
                            "members_removed",
                            "meta");
            assertThat(backend.consistentIndex()).isZero();
        }
    }

    @Test
    void commitWritesOnlyWholeEntriesWithConsistentIndex() throws IOException {
        var disk = newDisk(1);
        var backend = Backend.open(disk, DB);
        backend.put(Bucket.LEASE, bytes("a"), bytes("1"));
        backend.consistentIndex(7);
        backend.put(Bucket.LEASE, bytes("b"), bytes("2"));
        assertThat(backend.pendingChanges()).isEqualTo(1);
        assertThat(backend.pendingBytes()).isBetween(2L, 200L);
        backend.commit();
        assertThat(backend.pendingBytes()).isZero();
        assertThat(backend.get(Bucket.LEASE, bytes("b"))).isEqualTo(bytes("2"));

        var reopened = Backend.open(disk.crash(), DB);
        assertThat(reopened.consistentIndex()).isEqualTo(7);
        assertThat(reopened.get(Bucket.LEASE, bytes("a"))).isEqualTo(bytes("1"));
        assertThat(reopened.get(Bucket.LEASE, bytes("b"))).isNull();
    }

    @Test
    void readsMergeUncommittedChangesWithBackend() throws IOException {
        for (long seed : Seeds.range(0, 200)) {
            var random = new Random(seed);
            var reference = new TreeMap<String, String>();
            try (var backend = Backend.open(newDisk(seed), DB)) {
                for (var i = 1; i < 100; i++) {
                    var key = "k" + random.nextInt(10);
                    if (random.nextInt(3) == 0) {
                        backend.delete(Bucket.AUTH_USERS, bytes(key));
                        reference.remove(key);
                    } else {
                        backend.put(Bucket.AUTH_USERS, bytes(key), bytes("v" + i));
                        reference.put(key, "v" + i);
                    }
                    if (random.nextInt(3) == 0) {
                        backend.consistentIndex(i);
                    }
                    if (random.nextInt(10) == 0) {
                        backend.commit();
                    }
                    var value = backend.get(Bucket.AUTH_USERS, bytes(key));
                    assertThat(value == null ? null : new String(value, US_ASCII))
                            .as("seed %s", seed)
                            .isEqualTo(reference.get(key));
                }
                var actual = new TreeMap<String, String>();
                backend.forEach(
                        Bucket.AUTH_USERS,
                        (key, value) -> actual.put(new String(key, US_ASCII), new String(value, US_ASCII)));
                assertThat(actual).as("seed %s", seed).isEqualTo(reference);
            }
        }
    }

    @Test
    void hashExcludesConsistentIndex() throws IOException {
        try (var first = Backend.open(newDisk(1), DB);
                var other = Backend.open(newDisk(2), DB)) {
            first.put(Bucket.LEASE, bytes("a"), bytes("1"));
            first.consistentIndex(1);
            other.put(Bucket.LEASE, bytes("a"), bytes("1"));
            other.consistentIndex(2);
            assertThat(first.hash()).isEqualTo(other.hash());
            other.put(Bucket.META, bytes("a"), bytes("1"));
            other.consistentIndex(3);
            assertThat(first.hash()).isNotEqualTo(other.hash());
        }
    }

    @Test
    void etcdBackendFilesMatchTheirDumps() throws IOException {
        for (var name : List.of("fresh-3.3", "rich-3.2", "rich-3.3", "rich-3.4", "restored-2-members-3.3")) {
            var disk = newDisk(1);
            disk.put(DB, golden(name + ".db"));
            var rows = new ArrayList<String>();
            try (var backend = Backend.open(disk, DB);
                    var snapshot = backend.snapshot()) {
                for (var bucket : Bucket.values()) {
                    var cursor = snapshot.cursor(bucket);
                    for (var hasNext = cursor.first(); hasNext; hasNext = cursor.next()) {
                        var hex = HexFormat.of();
                        rows.add(new String(bucket.bytes(), US_ASCII) + "\t" + hex.formatHex(cursor.key()) + "\t"
                                + (cursor.value().length > 1000 ? "big" : hex.formatHex(cursor.value())));
                    }
                }
            }
            var dump = new String(golden(name + ".db.dump.txt"), US_ASCII)
                    .lines()
                    .filter(line -> line.startsWith("kv\t"))
                    .map(line -> line.substring(3).replaceFirst("\tlen=.*", "\tbig"))
                    .toList();
            assertThat(rows).as(name).isEqualTo(dump);
        }
    }

    @Test
    void keyValueEncodingMatchesEtcd() throws IOException {
        for (var name : List.of("fresh-3.3", "rich-3.3")) {
            var disk = newDisk(1);
            disk.put(DB, golden(name + ".db"));
            try (var backend = Backend.open(disk, DB);
                    var snapshot = backend.snapshot()) {
                var cursor = snapshot.cursor(Bucket.KEY);
                for (var hasNext = cursor.first(); hasNext; hasNext = cursor.next()) {
                    var kv = KeyValue.of(cursor.value());
                    assertThat(kv.isWellFormed()).isTrue();
                    assertThat(KeyValue.put(
                                            kv.key(),
                                            kv.createRevision(),
                                            kv.modRevision(),
                                            kv.version(),
                                            kv.value(),
                                            kv.lease())
                                    .encoded())
                            .isEqualTo(cursor.value());
                }
            }
        }
    }

    @Test
    void crashDuringDefragmentationLeavesOldOrNewFile() throws IOException {
        for (long seed : Seeds.range(0, 300)) {
            var random = new Random(seed);
            var disk = newDisk(seed);
            var backend = Backend.open(disk, DB);
            for (var i = 0; i < 200; i++) {
                backend.put(Bucket.MEMBERS, bytes("m" + i), new byte[random.nextInt(100)]);
            }
            backend.consistentIndex(1);
            backend.commit();
            var hash = backend.hash();
            disk.failAt(disk.operations() + 1 + random.nextInt(25), Fault.CRASH);
            var index = 1;
            try {
                backend.defragment();
                backend.put(Bucket.ALARM, bytes("later"), bytes(""));
                backend.consistentIndex(2);
                backend.commit();
                index = 2;
            } catch (SimulatedCrash _) {
                // The injected fault.
            }
            var crashedDisk = disk.crash();
            var reopened = Backend.open(crashedDisk, DB);
            assertThat(reopened.consistentIndex()).as("seed %s", seed).isGreaterThanOrEqualTo(index);
            if (reopened.consistentIndex() == 1) {
                assertThat(reopened.hash()).as("seed %s", seed).isEqualTo(hash);
            } else {
                assertThat(reopened.get(Bucket.ALARM, bytes("later"))).isNotNull();
            }
            // A leftover temporary file does not block the next defragmentation.
            reopened.defragment();
            assertThat(crashedDisk.list(DIRECTORY)).as("seed %s", seed).containsExactly("db");
        }
    }

    @Test
    void defragmentationOnFullDiskLeavesNoTempFile() throws IOException {
        for (int freeBytes : new int[] {0, 4096, 40_000}) {
            var disk = newDisk(1);
            var backend = Backend.open(disk, DB);
            backend.put(Bucket.MEMBERS, bytes("m"), new byte[100_000]);
            backend.consistentIndex(1);
            backend.commit();
            disk.limitCapacity(disk.usedBytes() + freeBytes);
            assertThatThrownBy(backend::defragment)
                    .as("%s bytes free", freeBytes)
                    .isInstanceOf(DiskFullException.class);
            assertThat(disk.list(DIRECTORY)).as("%s bytes free", freeBytes).containsExactly("db");
            assertThat(backend.get(Bucket.MEMBERS, bytes("m"))).hasSize(100_000);
        }
    }

    @Test
    void defragmentationFreesPagesAndKeepsOpenSnapshotsValid() throws IOException {
        var backend = Backend.open(newDisk(1), DB);
        for (var i = 0; i < 500; i++) {
            backend.put(Bucket.MEMBERS, bytes("m" + i), new byte[100]);
        }
        backend.consistentIndex(1);
        backend.commit();
        for (var i = 0; i < 490; i++) {
            backend.delete(Bucket.MEMBERS, bytes("m" + i));
        }
        backend.consistentIndex(2);
        backend.commit();
        var sizeBefore = backend.size();
        try (var oldSnapshot = backend.snapshot()) {
            backend.defragment();
            assertThat(backend.size()).isLessThan(sizeBefore / 2);
            assertThat(oldSnapshot.get(Bucket.MEMBERS, bytes("m495"))).hasSize(100);
            var copy = new byte[Math.toIntExact(oldSnapshot.size())];
            assertThat(oldSnapshot.readCopy(0, copy, 0, copy.length)).isEqualTo(copy.length);
        }
        assertThat(backend.get(Bucket.MEMBERS, bytes("m495"))).hasSize(100);
    }

    /// The number of the last transaction in a defragmented file with 20 values of this size.
    private static long lastTxidAfterDefragment(int valueBytes) throws IOException {
        var disk = newDisk(1);
        try (var backend = Backend.open(disk, DB)) {
            for (var i = 0; i < 20; i++) {
                backend.put(Bucket.KEY, Revision.putKey(2 + i, 0), new byte[valueBytes]);
            }
            backend.consistentIndex(1);
            var hash = backend.hash();
            backend.defragment();
            assertThat(backend.hash()).isEqualTo(hash);
        }
        try (var snapshot = Bolt.view(disk, DB)) {
            return snapshot.txid();
        }
    }

    @Test
    void defragmentationBatchesAreBoundedInBytes() throws IOException {
        assertThat(lastTxidAfterDefragment(1 << 20)).isGreaterThan(lastTxidAfterDefragment(1));
    }

    @Test
    void failedSyncOfDefragmentationRenameMakesBackendUnwritable() throws IOException {
        var disk = newDisk(1);
        var backend = Backend.open(disk, DB);
        var probe = newDisk(1);
        var operations = probe.operations();
        try (var other = Backend.open(probe, DB)) {
            operations = probe.operations();
            other.defragment();
        }
        // The last operation of a defragmentation is the sync of the directory.
        disk.failAt(disk.operations() + probe.operations() - operations, Fault.IO_ERROR);
        assertThatThrownBy(backend::defragment).isInstanceOf(IOException.class);
        backend.put(Bucket.ALARM, bytes("a"), bytes(""));
        backend.consistentIndex(1);
        assertThatThrownBy(backend::commit).isInstanceOf(IOException.class);
    }

    @Test
    void commitCanBeRetriedAfterDiskFull() throws IOException {
        var disk = newDisk(1);
        var backend = Backend.open(disk, DB);
        backend.put(Bucket.LEASE, bytes("a"), bytes("1"));
        backend.consistentIndex(1);
        disk.failAt(disk.operations() + 1, Fault.NO_SPACE);
        assertThatThrownBy(backend::commit).isInstanceOf(IOException.class);
        backend.put(Bucket.LEASE, bytes("b"), bytes("2"));
        backend.consistentIndex(2);
        assertThat(backend.pendingChanges()).isEqualTo(2);
        assertThat(backend.committedIndex()).isZero();
        backend.commit();

        var reopened = Backend.open(disk.crash(), DB);
        assertThat(reopened.consistentIndex()).isEqualTo(2);
        assertThat(reopened.get(Bucket.LEASE, bytes("a"))).isEqualTo(bytes("1"));
        assertThat(reopened.get(Bucket.LEASE, bytes("b"))).isEqualTo(bytes("2"));
    }

    @Test
    void pendingBytesIncludeBatchUntilCommitted() {
        var pending = new PendingChanges(0);
        pending.add(new Change(Bucket.LEASE, bytes("a"), new byte[1_000]));
        pending.endEntry(1);
        long pendingBytes = pending.bytes();
        assertThat(pendingBytes).isGreaterThan(1_000);
        pending.putBack(pending.take());
        assertThat(pending.bytes()).isEqualTo(pendingBytes);
        var batch = pending.take();
        assertThat(pending.bytes()).isEqualTo(pendingBytes);
        pending.add(new Change(Bucket.LEASE, bytes("b"), new byte[1_000]));
        pending.endEntry(2);
        pending.onCommitted(batch);
        assertThat(pending.bytes()).isEqualTo(pendingBytes);
    }

    @Test
    void malformedKeyValueRecordsAreDetected() {
        assertThat(KeyValue.put(bytes("k"), 2, 3, 1, bytes("v"), -1).isWellFormed())
                .isTrue();
        assertThat(KeyValue.put(bytes("k"), 2, 3, 1, bytes("v"), -1).lease()).isEqualTo(-1);
        assertThat(KeyValue.of(new byte[0]).isWellFormed()).isTrue();
        for (var malformedHex : List.of("0a", "0a05", "0a0161ff", "0a016110", "0a01611080", "0a01610b", "1001")) {
            assertThat(KeyValue.of(HexFormat.of().parseHex(malformedHex)).isWellFormed())
                    .as(malformedHex)
                    .isFalse();
        }
    }

    @Test
    void revisionKeysSortInRevisionOrder() {
        assertThat(HexFormat.of().formatHex(Revision.tombstoneKey(7, 2)))
                .isEqualTo("00000000000000075f000000000000000274");
        assertThat(Arrays.compareUnsigned(Revision.putKey(7, 255), Revision.putKey(8, 0)))
                .isNegative();
        assertThat(Revision.of(Revision.putKey(7, 1))).isEqualTo(new Revision(7, 1));
        assertThat(Revision.isKey(bytes("not a revision key"))).isFalse();
    }
}
