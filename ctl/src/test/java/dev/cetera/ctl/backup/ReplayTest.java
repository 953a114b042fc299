package dev.cetera.ctl.backup;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.api.leasepb.Lease;
import dev.cetera.bolt.Bolt;
import dev.cetera.bolt.BoltOptions;
import dev.cetera.ctl.snapshot.KeyHistory;
import dev.cetera.ctl.snapshot.SnapshotFile;
import dev.cetera.disk.Disk;
import dev.cetera.disk.UnsyncedDisk;
import dev.cetera.schema.Bucket;
import dev.cetera.testkit.Seeds;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// Restores and verifies backups of a [ModelCluster].
final class ReplayTest {
    private static final Replay.Options COMPACTING = new Replay.Options(false, 600);

    private final Disk disk = new UnsyncedDisk(Disk.real());
    private final ModelCluster cluster = new ModelCluster();
    private final List<String> warnings = new ArrayList<>();
    private final Path root;
    private final Path directory;
    private final Path db;
    private final BackupWriter writer;

    ReplayTest(@TempDir Path root) throws IOException {
        this.root = root;
        directory = root.resolve("backup");
        db = root.resolve("db");
        writer = BackupWriter.open(disk, directory, warnings::add);
        writer.startChain(ModelCluster.ID, cluster.position(1));
        var _ = snapshot();
    }

    @AfterEach
    void close() throws IOException {
        writer.close();
    }

    private BaseSnapshot snapshot() throws IOException {
        return cluster.snapshot(disk, directory, writer);
    }

    private void txn(String... changes) throws IOException {
        cluster.txn(changes).appendLog(writer, cluster.revision());
    }

    private List<Chain> chains() throws IOException {
        return Catalog.read(disk, directory).restorable();
    }

    private Replay.Result restore(long revision, Replay.Options options) throws IOException {
        Files.deleteIfExists(db);
        var result = Replay.writeBackend(disk, RestorePoint.atRevision(chains(), revision), db, options, warnings::add);
        assertThat(ModelCluster.keysIn(db)).isEqualTo(cluster.keys(revision));
        return result;
    }

    private Verification.Result verify() throws IOException {
        writer.commit(cluster.position(cluster.revision()));
        return Verification.of(disk, chains().getFirst(), root);
    }

    private long countRows() throws IOException {
        var rows = new ArrayList<byte[]>();
        try (var tx = Bolt.view(disk, db)) {
            KeyHistory.scan(tx, db, Long.MAX_VALUE, (key, _) -> rows.add(key));
        }
        return rows.size();
    }

    static long[] seeds() {
        return Seeds.of(1);
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void everyRevisionOfARandomHistoryIsRestoredAndVerified(long seed) throws IOException {
        var random = new Random(seed);
        for (int i = 1; i <= 30; i++) {
            var live = cluster.keys(cluster.revision());
            txn(random.ints(0, 8)
                    .distinct()
                    .limit(1 + random.nextInt(3))
                    .mapToObj(key ->
                            live.containsKey("k" + key) && random.nextInt(3) == 0 ? "-k" + key : "k" + key + "=v")
                    .toArray(String[]::new));
            writer.hash(cluster.hash(cluster.revision(), random.nextLong(cluster.revision() + 1)));
            if (i % 10 == 0) {
                var _ = snapshot();
            }
        }
        long changes = 0;
        for (long revision = 1; revision <= cluster.revision(); revision++) {
            changes += revision == 1 ? 0 : cluster.events(revision).size();
            assertThat(restore(revision, COMPACTING).keys())
                    .isEqualTo(cluster.keys(revision).size())
                    .isEqualTo(countRows());
            var _ = restore(revision, new Replay.Options(true, 600));
            assertThat(countRows()).isEqualTo(changes);
        }
        assertThat(verify()).isEqualTo(new Verification.Result(1, 4, 30, 30, 0, 31, List.of()));
    }

    @Test
    void revisionLargerThanABlockOrBatchIsRestored() throws IOException {
        var value = "v".repeat(500);
        txn(IntStream.range(0, 5000).mapToObj(i -> "k" + i + "=" + value).toArray(String[]::new));
        txn(IntStream.range(0, 2500).mapToObj(i -> "-k" + 2 * i).toArray(String[]::new));
        assertThat(restore(2, COMPACTING).keys()).isEqualTo(5000);
        assertThat(restore(3, COMPACTING).keys()).isEqualTo(2500);
    }

    @Test
    void verifyFindsALostDeleteAndSkipsTheHashOfAnEmptyCompactedStore() throws IOException {
        txn("a=1");
        txn("-a");
        writer.hash(new RecordedHash(3, 2, 12345));
        txn("a=1");
        txn("b=1");
        var actual = new ModelCluster().txn("a=1").txn("-a").txn("a=1").txn("b=1", "-a");
        writer.hash(actual.hash(5, 5));
        var result = verify();
        assertThat(result.skippedHashes()).isEqualTo(1);
        assertThat(result.problems()).singleElement().asString().contains("hash at revision 5");
    }

    @Test
    void onlyLeasesWithKeysAreAddedAndTheirTtlMayBeRecordedLater() throws IOException {
        txn("ended=1@1");
        writer.lease(1, 10);
        txn("-ended");
        txn("kept=1@2", "unknown=1@3");
        txn("other=1");
        writer.lease(2, 20);
        txn("other=2");
        var result = restore(4, COMPACTING);
        assertThat(List.of(result.addedLeases(), result.unknownTtls())).containsExactly(2L, 1L);
        var ttls = new HashMap<Long, Long>();
        try (var tx = Bolt.view(disk, db)) {
            var cursor = requireNonNull(tx.bucket(Bucket.LEASE.bytes())).cursor();
            for (boolean more = cursor.first(); more; more = cursor.next()) {
                var lease = Lease.parseFrom(cursor.value());
                ttls.put(lease.getID(), lease.getTTL());
            }
        }
        assertThat(ttls).isEqualTo(Map.of(2L, 20L, 3L, 600L));
        assertThat(restore(4, COMPACTING).fingerprint()).isEqualTo(result.fingerprint());
        assertThat(restore(4, new Replay.Options(false, 601)).fingerprint()).isNotEqualTo(result.fingerprint());
    }

    @Test
    void restoreClearsTheAlarmsOfTheSnapshot() throws IOException {
        txn("a=1");
        var snapshot = snapshot().path();
        try (var bolt = Bolt.open(disk, snapshot, BoltOptions.DEFAULTS);
                var tx = bolt.write()) {
            tx.createBucket(Bucket.ALARM.bytes()).put(new byte[] {8, 1, 16, 1}, new byte[0]);
            tx.commit();
        }
        var bytes = Files.readAllBytes(snapshot);
        var backend = Arrays.copyOf(bytes, bytes.length / 512 * 512);
        Files.write(snapshot, backend);
        Files.write(snapshot, SnapshotFile.sha256().digest(backend), StandardOpenOption.APPEND);

        assertThat(restore(2, COMPACTING).alarmsCleared()).isEqualTo(1);
        try (var tx = Bolt.view(disk, db)) {
            assertThat(requireNonNull(tx.bucket(Bucket.ALARM.bytes())).cursor().first())
                    .isFalse();
        }
    }

    @Test
    void damagedSnapshotIsReportedAndAnOlderOneIsUsed() throws IOException {
        txn("a=1");
        var damaged = snapshot().path();
        txn("a=2");
        Files.write(damaged, new byte[4096]);
        assertThat(restore(3, COMPACTING).base().revision()).isEqualTo(1);
        assertThat(warnings).containsExactly("truncated snapshot (" + damaged + ")");
        assertThat(verify().problems()).isEqualTo(warnings);
    }

    @Test
    void restoreToTimeSelectsLastRevisionReceivedByThen() throws IOException {
        txn("a=1");
        txn("a=2");
        var _ = snapshot();
        txn("a=3");
        var timeOfRevision3 = ModelCluster.time(3);
        var before = RestorePoint.atTime(disk, chains(), timeOfRevision3.minusMillis(1));
        assertThat(before.revision()).isEqualTo(2);
        assertThat(before.completeAt()).isEqualTo(ModelCluster.time(2));
        var exact = RestorePoint.atTime(disk, chains(), timeOfRevision3);
        assertThat(exact.revision()).isEqualTo(3);
        assertThat(exact.completeAt()).isNull();
        assertThatThrownBy(() -> RestorePoint.atTime(disk, chains(), ModelCluster.time(0)))
                .hasMessageContaining("before the oldest snapshot");
        assertThatThrownBy(() -> RestorePoint.atTime(disk, chains(), ModelCluster.time(15)))
                .hasMessageEndingWith("use --to-revision 4");
    }

    @Test
    void revisionInTwoChainsRequiresTheChainFlag() throws IOException {
        txn("a=1");
        txn("a=2");
        writer.endChain(Gap.REVISION_DECREASED);
        writer.startChain(ModelCluster.ID, cluster.position(2));
        var _ = snapshot();
        assertThatThrownBy(() -> RestorePoint.atRevision(chains(), 2)).hasMessageContaining("--chain");
        assertThat(RestorePoint.atRevision(chains(), 3).chain().number()).isEqualTo(1);
        assertThatThrownBy(() -> RestorePoint.atRevision(chains(), 4))
                .hasMessageEndingWith("which has 1 to 3 in chain 1, 2 to 2 in chain 2");
    }
}
