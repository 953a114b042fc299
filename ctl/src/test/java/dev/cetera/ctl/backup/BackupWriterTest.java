package dev.cetera.ctl.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.cetera.disk.Disk;
import dev.cetera.disk.FakeDisk;
import dev.cetera.disk.Fault;
import dev.cetera.disk.SimulatedCrash;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// A backup directory under crashes, failed writes, damage and retention.
final class BackupWriterTest {
    private static final Path DIR = Path.of("/var/backup");
    private static final List<String> LOG = List.of("2: a", "3: b c", "4: -a b", "5: d", "6: -b -c", "7: a");

    private final ModelCluster cluster = new ModelCluster()
            .txn("a=1")
            .txn("b=1", "c=1")
            .txn("-a", "b=2")
            .txn("d=1")
            .txn("-b", "-c")
            .txn("a=2");
    private final List<String> warnings = new ArrayList<>();
    private long committedRevision;
    private boolean snapshotted;

    /// Continues the backup up to revision 7, with a snapshot at each odd revision.
    private void record(Disk disk, boolean retention) throws IOException {
        try (var writer = BackupWriter.open(disk, DIR, warnings::add)) {
            if (writer.gap() != null) {
                writer.startChain(ModelCluster.ID, cluster.position(1));
            }
            for (long revision = writer.committed().end().revision(); revision <= 7; revision++) {
                cluster.appendLog(writer, revision);
                committedRevision = revision;
                if (revision % 2 == 1 && revision < 7) {
                    var _ = cluster.snapshot(disk, DIR, writer);
                    snapshotted = true;
                }
            }
            if (retention) {
                var _ = Retention.apply(disk, DIR, ModelCluster.time(4), warnings::add);
            }
        }
    }

    private FakeDisk diskWithBackup() throws IOException {
        var disk = new FakeDisk(1);
        record(disk, false);
        return disk;
    }

    private static Chain lastChain(Disk disk) throws IOException {
        return Catalog.read(disk, DIR).chains().getLast();
    }

    @ParameterizedTest
    @EnumSource(names = {"CRASH", "SHORT_WRITE", "NO_SPACE"})
    void diskFaultAtAnyOperationLosesNoCommit(Fault fault) throws IOException {
        var faultlessDisk = new FakeDisk(1);
        record(faultlessDisk, true);
        for (long operation = 1; operation <= faultlessDisk.operations(); operation++) {
            committedRevision = 0;
            snapshotted = false;
            var disk = new FakeDisk(operation);
            disk.failAt(operation, fault);
            assertThatThrownBy(() -> record(disk, true)).isInstanceOfAny(IOException.class, SimulatedCrash.class);
            long durableRevision = committedRevision;
            boolean restorable = snapshotted;

            for (var recoveredDisk : List.of(disk.kill(), disk.crash())) {
                if (restorable) {
                    assertThat(lastChain(recoveredDisk).problems()).isEmpty();
                    var range = lastChain(recoveredDisk).ranges().getFirst();
                    assertThat(range.firstRevision()).isLessThanOrEqualTo(3);
                    assertThat(range.lastRevision()).as("at %d", operation).isGreaterThanOrEqualTo(durableRevision);
                    for (var snapshot : lastChain(recoveredDisk).snapshots()) {
                        snapshot.check(recoveredDisk);
                    }
                }
                record(recoveredDisk, false);
                assertThat(warnings).as("at %d", operation).isEmpty();
                var log = ModelCluster.logOf(recoveredDisk, lastChain(recoveredDisk));
                assertThat(LOG).endsWith(log.toArray(String[]::new));
                assertThat(log).hasSizeGreaterThanOrEqualTo(4);
            }
        }
    }

    @Test
    void everyFlippedBitOfASegmentIsReportedOrHarmless() throws IOException {
        var intactDisk = diskWithBackup();
        var path = DIR.resolve(FileNames.segment(1, 3));
        for (int offset = 0; offset < intactDisk.size(path); offset++) {
            var disk = intactDisk.copy();
            disk.flipBit(path, offset, offset % 8);
            if (offset >= SegmentHeader.FIRST_COMMIT_OFFSET && offset < SegmentHeader.BYTES) {
                assertThat(ModelCluster.logOf(disk, lastChain(disk))).isEqualTo(LOG);
            } else {
                assertThatThrownBy(() -> ModelCluster.logOf(disk, lastChain(disk)))
                        .hasMessageContaining(path.toString())
                        .hasMessageMatching(".*the last good revision is [34]");
            }
        }
    }

    @Test
    void everyTruncationOfTheNewestSegmentIsDamageAndATornTailIsNot() throws IOException {
        var disk = diskWithBackup();
        var path = DIR.resolve(FileNames.segment(1, 5));
        var bytes = disk.bytes(path);
        for (int length = 0; length < bytes.length; length++) {
            disk.put(path, Arrays.copyOf(bytes, length));
            assertThat(lastChain(disk).problems()).singleElement().asString().contains(path.toString());
            var damage =
                    catchThrowableOfType(DamagedLogException.class, () -> ModelCluster.logOf(disk, lastChain(disk)));
            assertThat(damage.lastGoodRevision()).isBetween(length == bytes.length - 1 ? 6L : 5L, 6L);
        }
        disk.put(path, Arrays.copyOf(bytes, bytes.length + 40));
        assertThat(ModelCluster.logOf(disk, lastChain(disk))).isEqualTo(LOG);
    }

    @Test
    void missingSegmentIsReportedEvenIfItWasTheNewest() throws IOException {
        for (long base : List.of(3L, 5L)) {
            var disk = diskWithBackup();
            var path = DIR.resolve(FileNames.segment(1, base));
            disk.delete(path);
            var expected = "missing log segment (" + path + "); the last good revision is " + base;
            assertThat(lastChain(disk).problems()).containsExactly(expected);
            assertThatThrownBy(() -> ModelCluster.logOf(disk, lastChain(disk))).hasMessage(expected);
            assertThat(lastChain(disk).ranges())
                    .extracting(range -> range.firstRevision() + "-" + range.lastRevision())
                    .isEqualTo(base == 3 ? List.of("1-3", "5-7") : List.of("1-5"));
        }
    }

    @Test
    void aDamagedLogIsKeptAndFollowedByANewChain() throws IOException {
        var disk = diskWithBackup();
        var path = DIR.resolve(FileNames.segment(1, 5));
        disk.flipBit(path, disk.size(path) - 1, 0);
        var damaged = disk.bytes(path);
        try (var writer = BackupWriter.open(disk, DIR, warnings::add)) {
            assertThat(writer.gap()).isEqualTo(Gap.DAMAGED_LOG);
            writer.startChain(ModelCluster.ID, cluster.position(2));
            assertThat(writer.committed().chain()).isEqualTo(2);
            assertThat(writer.committed().end().highestRevision()).isEqualTo(7);
        }
        assertThat(warnings).singleElement().asString().contains(path.toString());
        assertThat(disk.bytes(path)).isEqualTo(damaged);
    }

    @Test
    void newerFormatIsRejectedAndNotModified() throws IOException {
        var disk = diskWithBackup();
        var path = DIR.resolve(FileNames.segment(1, 3));
        var bytes = disk.bytes(path);
        SegmentHeader.withChecksum(ByteBuffer.wrap(bytes).position(8).putInt(2));
        disk.put(path, bytes);
        long operations = disk.operations();
        assertThatThrownBy(() -> BackupWriter.open(disk, DIR, warnings::add)).hasMessageContaining("backup format 2");
        assertThat(disk.operations()).isLessThanOrEqualTo(operations + 1); // the lock file
    }

    @Test
    void retentionKeepsTheLastIntactSnapshotBeforeTheCutoffWithItsLog() throws IOException {
        var disk = diskWithBackup();
        disk.put(DIR.resolve("notes.txt"), new byte[1]);
        assertThat(Retention.apply(disk, DIR, ModelCluster.time(2), warnings::add))
                .isZero();

        var newest = lastChain(disk).snapshots().getLast().path();
        disk.flipBit(newest, 100, 0);
        assertThat(Retention.apply(disk, DIR, ModelCluster.time(1000), warnings::add))
                .isEqualTo(2);
        assertThat(warnings).singleElement().asString().contains(newest.toString());
        assertThat(ModelCluster.logOf(disk, lastChain(disk))).isEqualTo(LOG.subList(2, 6));

        disk.flipBit(newest, 100, 0);
        assertThat(Retention.apply(disk, DIR, ModelCluster.time(1000), warnings::add))
                .isEqualTo(2);
        assertThat(lastChain(disk).ranges())
                .containsExactly(new Chain.Range(5, 7, ModelCluster.time(5), ModelCluster.time(7), 1));
        assertThat(disk.list(DIR)).contains("notes.txt");
    }

    @Test
    void aSnapshotDatedInTheFutureExpiresWithALaterOneAndSupersedesNothing() throws IOException {
        var disk = diskWithBackup();
        var second = lastChain(disk).snapshots().get(1);
        disk.rename(second.path(), DIR.resolve(FileNames.snapshot(1, 3, Instant.parse("9999-01-01T00:00:00Z"))));
        assertThat(Retention.apply(disk, DIR, ModelCluster.time(4), warnings::add))
                .isZero();
        assertThat(Retention.apply(disk, DIR, ModelCluster.time(5), warnings::add))
                .isEqualTo(4);
        assertThat(lastChain(disk).snapshots())
                .extracting(BaseSnapshot::revision)
                .containsExactly(5L);
    }

    @Test
    void retentionKeepsAnEndedChainUntilTheNextCoversTheCutoff() throws IOException {
        var disk = diskWithBackup();
        cluster.txn("e=1").txn("e=2");
        try (var writer = BackupWriter.open(disk, DIR, warnings::add)) {
            writer.endChain(Gap.COMPACTED);
            writer.startChain(ModelCluster.ID, cluster.position(9));
            var _ = Retention.apply(disk, DIR, ModelCluster.time(1000), warnings::add);
            var _ = cluster.snapshot(disk, DIR, writer);
        }
        var _ = Retention.apply(disk, DIR, ModelCluster.time(8), warnings::add);
        assertThat(Catalog.read(disk, DIR).restorable()).hasSize(2);
        var _ = Retention.apply(disk, DIR, ModelCluster.time(9), warnings::add);
        assertThat(Catalog.read(disk, DIR).chains()).extracting(Chain::number).containsExactly(2);
    }

    @Test
    void theDirectoryIsLockedAndPrivate(@TempDir Path root) throws IOException {
        var directory = root.resolve("new/backup");
        try (var writer = BackupWriter.open(Disk.real(), directory, warnings::add)) {
            writer.startChain(ModelCluster.ID, cluster.position(1));
            var _ = cluster.snapshot(Disk.real(), directory, writer);
            assertThatThrownBy(() -> BackupWriter.open(Disk.real(), directory, warnings::add))
                    .hasMessageContaining("another `backup run`");
        }
        BackupWriter.open(Disk.real(), directory, warnings::add).close();
        try (var files = Files.walk(directory)) {
            assertThat(files.toList())
                    .extracting(file -> PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
                    .containsExactly("rwx------", "rw-------", "rw-------", "rw-------");
        }
    }
}
