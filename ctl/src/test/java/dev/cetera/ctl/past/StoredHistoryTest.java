package dev.cetera.ctl.past;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.api.mvccpb.KeyValue;
import dev.cetera.bolt.Bolt;
import dev.cetera.bolt.BoltOptions;
import dev.cetera.ctl.backup.BackupException;
import dev.cetera.ctl.backup.Catalog;
import dev.cetera.ctl.backup.ModelCluster;
import dev.cetera.ctl.backup.RestorePoint;
import dev.cetera.disk.Disk;
import dev.cetera.disk.UnsyncedDisk;
import dev.cetera.schema.Bucket;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class StoredHistoryTest {
    private final Disk disk = new UnsyncedDisk(Disk.real());
    private final Path dir;

    StoredHistoryTest(@TempDir Path dir) {
        this.dir = dir;
    }

    private static ModelCluster generate(Random random) {
        var cluster = new ModelCluster();
        for (int txn = 0; txn < 20; txn++) {
            var keys = new TreeSet<String>();
            random.ints(3, 0, 12).forEach(key -> keys.add("k" + key));
            var existing = cluster.keys(cluster.revision());
            cluster.txn(keys.stream()
                    .map(key -> existing.containsKey(key) && random.nextInt(3) == 0
                            ? "-" + key
                            : key + "=" + random.nextInt(100) + "@" + random.nextInt(2))
                    .toArray(String[]::new));
        }
        return cluster;
    }

    private List<KeyValue> keys(StoredHistory history, String from, String end) throws IOException {
        var keys = new ArrayList<KeyValue>();
        history.forEachKey(copyFromUtf8(from), copyFromUtf8(end), dir, keys::add);
        return keys;
    }

    @Test
    void eachKindOfSourceHasTheKeysOfEveryRevision() throws IOException {
        for (int seed = 0; seed < 3; seed++) {
            var cluster = generate(new Random(seed));
            var snapshot = Files.write(dir.resolve("snapshot"), cluster.snapshotBytes(cluster.revision()));
            var backend = Files.write(dir.resolve("db"), cluster.backendBytes(cluster.revision(), 0));
            cluster.backUp(disk, dir.resolve("backup" + seed), 1, 9);
            var chains = Catalog.read(disk, dir.resolve("backup" + seed)).restorable();
            for (long revision = 1; revision <= cluster.revision(); revision++) {
                var expected = cluster.keys(revision);
                var point = RestorePoint.atRevision(chains, revision);
                try (var ofSnapshot = StoredHistory.ofFile(disk, snapshot, revision, Meter.NONE);
                        var ofBackend = StoredHistory.ofFile(disk, backend, revision, Meter.NONE);
                        var ofBackup = StoredHistory.ofBackup(disk, point, Meter.NONE, _ -> {});
                        var ofOldest = StoredHistory.ofBackup(disk, point.oldestFirst(), Meter.NONE, _ -> {})) {
                    for (var history : List.of(ofSnapshot, ofBackend, ofBackup, ofOldest)) {
                        assertThat(keys(history, "\0", "\0")).containsExactlyElementsOf(expected.values());
                        assertThat(keys(history, "k1", "k3"))
                                .containsExactlyElementsOf(
                                        expected.subMap("k1", "k3").values());
                        assertThat(keys(history, "k1", ""))
                                .containsExactlyElementsOf(
                                        expected.subMap("k1", "k1\0").values());
                    }
                }
            }
        }
    }

    @Test
    void aLargeFileIsReadWholeAlsoAfterItsNameIsGone() throws IOException {
        var cluster = new ModelCluster();
        for (int i = 0; i < 30; i++) {
            cluster.txn("k" + (i * 7 % 23) + "=" + String.valueOf(i % 10).repeat(400_000));
        }
        var file = Files.write(dir.resolve("db"), cluster.backendBytes(cluster.revision(), 0));
        try (var history = StoredHistory.ofFile(disk, file, 0, Meter.NONE)) {
            Files.delete(file);
            var revisions = new ArrayList<Long>();
            history.forEachChange((revision, _, _) -> revisions.add(revision));
            assertThat(revisions).hasSize(30).doesNotHaveDuplicates();
            assertThat(keys(history, "k", "l"))
                    .isEqualTo(List.copyOf(cluster.keys(cluster.revision()).values()));
        }
    }

    @Test
    void aBackendThatAMemberHoldsOrChangesIsRefused() throws IOException {
        var file = Files.write(dir.resolve("db"), new ModelCluster().txn("a=1").backendBytes(2, 0));
        try (var history = StoredHistory.ofFile(disk, file, 0, Meter.NONE);
                var member = Bolt.open(disk, file, BoltOptions.DEFAULTS)) {
            assertThatThrownBy(() -> StoredHistory.ofFile(disk, file, 0, Meter.NONE))
                    .isInstanceOf(BackupException.class)
                    .hasMessageContainingAll("is in use", "snapshot save");
            try (var tx = member.write()) {
                var _ = tx.createBucket(Bucket.LEASE.bytes());
                tx.commit();
            }
            assertThatThrownBy(() -> keys(history, "a", "")).hasMessageContaining("changed while it was read");
        }
    }
}
