package dev.cetera.ctl.backup.archive;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.ctl.backup.BackupException;
import dev.cetera.ctl.backup.Chain;
import dev.cetera.ctl.backup.Gap;
import dev.cetera.ctl.backup.ModelCluster;
import dev.cetera.ctl.backup.Position;
import dev.cetera.ctl.backup.Replay;
import dev.cetera.ctl.backup.RestorePoint;
import dev.cetera.ctl.backup.SegmentHeader;
import dev.cetera.ctl.backup.Verification;
import dev.cetera.ctl.backup.store.AgeKey;
import dev.cetera.ctl.backup.store.Decryption;
import dev.cetera.ctl.backup.store.DirectoryStore;
import dev.cetera.ctl.backup.store.Encryption;
import dev.cetera.ctl.backup.store.ObjectStore;
import dev.cetera.ctl.backup.store.StoreException;
import dev.cetera.disk.Disk;
import dev.cetera.disk.FakeDisk;
import dev.cetera.disk.Fault;
import dev.cetera.disk.SimulatedCrash;
import dev.cetera.disk.UnsyncedDisk;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/// An archive under crashes, failed requests, competing recorders, damage and encryption.
final class ArchiveTest {
    private static final Path SPOOL = Path.of("/spool");
    private static final List<String> LOG = List.of("2: a", "3: b c", "4: -a b", "5: d", "6: -b -c", "7: secret-key");

    private final ModelCluster cluster = new ModelCluster()
            .txn("a=1")
            .txn("b=1", "c=1")
            .txn("-a", "b=2")
            .txn("d=1")
            .txn("-b", "-c")
            .txn("secret-key=secret-value");
    private final ModelStore store = new ModelStore();
    private final List<String> warnings = new ArrayList<>();
    private final Path root;
    private Encryption encryption = Encryption.NONE;
    private Decryption decryption = Decryption.ofIdentityFiles(List.of());
    private long nanos;
    private long sealedRevision;

    ArchiveTest(@TempDir Path root) throws IOException {
        this.root = root;
    }

    /// An active recorder without its threads. It takes over at once if its spool does not continue the log.
    private final class ActiveRecorder implements Closeable {
        final Archive archive;
        final ArchiveWriter writer;

        ActiveRecorder(ObjectStore objectStore, Disk disk) throws IOException {
            archive = Archive.open(objectStore, encryption, disk, SPOOL);
            try {
                var resumed = archive.resume(warnings::add);
                writer = archive.writer(
                        resumed.isPresent() ? resumed.get() : archive.checkedLastEnvelope(Envelope.NONE), () -> nanos);
            } catch (StoreException | BackupException e) {
                archive.close();
                throw e;
            }
        }

        ActiveRecorder() throws IOException {
            this(store, new FakeDisk(1));
        }

        long revision() throws IOException {
            if (writer.gap() != null) {
                writer.startChain(ModelCluster.ID, cluster.position(1));
            }
            return writer.committed().end().revision();
        }

        /// Commits up to a revision after the upload interval, which seals an object.
        ActiveRecorder log(long maxRevision) throws IOException {
            nanos += ArchiveWriter.INTERVAL.toNanos();
            cluster.appendLog(writer, Math.max(revision(), maxRevision));
            return this;
        }

        ActiveRecorder upload() throws IOException {
            return archive.uploadNext() ? upload() : this;
        }

        ActiveRecorder snapshot(long revision) throws IOException {
            try (var file = archive.temporaryFile()) {
                file.file().write(ByteBuffer.wrap(cluster.snapshotBytes(revision)), 0);
                int chain = writer.committed().chain();
                var _ = archive.addSnapshot(chain, revision, ModelCluster.time(revision), 42, file.file());
            }
            return this;
        }

        @Override
        public void close() throws IOException {
            try (archive) {
                writer.close();
            }
        }
    }

    /// Continues the backup up to revision 7, with snapshots at 1, 3 and 5.
    private void record(ObjectStore objectStore, Disk disk, boolean retention) throws IOException {
        try (var recorder = new ActiveRecorder(objectStore, disk)) {
            for (long revision = recorder.revision(); revision <= 7; revision++) {
                recorder.log(revision);
                sealedRevision = revision;
                if (revision % 2 == 1) {
                    recorder.upload();
                }
                if (revision % 2 == 1 && revision < 7) {
                    recorder.snapshot(revision);
                }
            }
            if (retention) {
                var _ = recorder.archive.expire(ModelCluster.time(4));
            }
        }
    }

    private Chain chain(ObjectStore objectStore) throws IOException {
        return ArchiveCatalog.read(objectStore).chains().getLast();
    }

    private ObjectCache cache(ObjectStore objectStore) {
        var disk = new FakeDisk(1);
        return new ObjectCache(disk, objectStore, decryption, Path.of("/"));
    }

    private List<String> log(ObjectStore objectStore) throws IOException {
        try (var cache = cache(objectStore)) {
            return ModelCluster.logOf(cache, chain(objectStore));
        }
    }

    private Replay.Result restore(long revision) throws IOException {
        var db = root.resolve("db");
        Files.deleteIfExists(db);
        try (var cache = new ObjectCache(new UnsyncedDisk(Disk.real()), store, decryption, root)) {
            var point = RestorePoint.atRevision(ArchiveCatalog.read(store).restorable(), revision);
            var result = Replay.writeBackend(cache, point, db, new Replay.Options(false, 600), warnings::add);
            assertThat(ModelCluster.keysIn(db)).isEqualTo(cluster.keys(revision));
            return result;
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"CRASH", "SHORT_WRITE"})
    void aDiskFaultAtAnyOperationLosesNoSealedRevision(Fault fault) throws IOException {
        var directory = Path.of("/backup");
        var faultlessDisk = new FakeDisk(1);
        record(new DirectoryStore(faultlessDisk, directory), faultlessDisk, true);
        for (long operation = 1; operation <= faultlessDisk.operations(); operation++) {
            sealedRevision = 0;
            var disk = new FakeDisk(operation);
            disk.failAt(operation, fault);
            assertThatThrownBy(() -> record(new DirectoryStore(disk, directory), disk, true))
                    .isInstanceOfAny(IOException.class, SimulatedCrash.class);
            long durableRevision = sealedRevision;

            for (var recoveredDisk : List.of(disk.kill(), disk.crash())) {
                var files = new DirectoryStore(recoveredDisk, directory);
                for (var chain : ArchiveCatalog.read(files).chains()) {
                    assertThat(chain.problems()).as("at %d", operation).isEmpty();
                }
                try (var recorder = new ActiveRecorder(files, recoveredDisk)) {
                    assertThat(recorder.revision()).as("at %d", operation).isGreaterThanOrEqualTo(durableRevision);
                    recorder.log(7).upload();
                }
                assertThat(chain(files).number()).isEqualTo(1);
                var log = log(files);
                assertThat(LOG).endsWith(log.toArray(String[]::new));
                assertThat(log).hasSizeGreaterThanOrEqualTo(4);
            }
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void uploadRecoversFromAnyFailedRequest(boolean afterEffect) throws IOException {
        var countingStore = new ModelStore();
        try (var recorder = new ActiveRecorder(countingStore, new FakeDisk(1))) {
            int initialRequests = countingStore.requests;
            recorder.log(3).log(5).log(7).upload();
            for (int request = 1; request <= countingStore.requests - initialRequests; request++) {
                var failingStore = new ModelStore();
                try (var retrying = new ActiveRecorder(failingStore, new FakeDisk(1))) {
                    failingStore.failingRequest = failingStore.requests + request;
                    failingStore.failsAfterEffect = afterEffect;
                    retrying.log(3).log(5).log(7);
                    assertThatThrownBy(retrying::upload).isInstanceOf(StoreException.class);
                    assertThat(retrying.upload().archive.pendingBytes()).isZero();
                }
                assertThat(log(failingStore)).isEqualTo(LOG);
            }
        }
    }

    @Test
    void recorderResumesFromSpoolWhileObjectStoreIsDown() throws IOException {
        var disk = new FakeDisk(1);
        var first = new ActiveRecorder(store, disk).log(3).upload();
        store.down = true;
        first.log(5);
        try (var second = new ActiveRecorder(store, disk.crash())) {
            assertThat(second.revision()).isEqualTo(5);
            assertThatThrownBy(() -> second.log(7).upload()).isInstanceOf(StoreException.class);
            assertThatThrownBy(ActiveRecorder::new).isInstanceOf(StoreException.class);
            store.down = false;
            second.upload();
        }
        assertThat(log(store)).isEqualTo(LOG);
    }

    @Test
    void logObjectsAreSealedEveryFiveSecondsUnlessIdle() throws IOException {
        try (var recorder = new ActiveRecorder().log(2).upload()) {
            nanos += ArchiveWriter.INTERVAL.toNanos() - 1;
            cluster.appendLog(recorder.writer, 3);
            assertThat(recorder.archive.pendingBytes()).isZero();
            nanos++;
            recorder.writer.sealIfDue(false);
            assertThat(recorder.upload().archive.hasLog(1, 3)).isTrue();

            int requests = store.requests;
            recorder.log(3).log(3).upload();
            assertThat(store.requests).isEqualTo(requests);
            recorder.writer.sealIfDue(true);
            recorder.writer.release();
            recorder.upload();
            assertThat(store.logNames()).hasSize(4);
            assertThat(recorder.archive.lastEnvelope(Envelope.NONE).released()).isTrue();
        }
    }

    @Test
    void supersededRecorderUploadsNothing() throws IOException {
        var disk = new FakeDisk(1);
        try (var first = new ActiveRecorder(store, disk).log(3).upload().snapshot(3);
                var second = new ActiveRecorder()) {
            // The first recorder has seen another cluster ID, and both give a new chain the same number.
            first.writer.endChain(Gap.OTHER_CLUSTER);
            first.log(2);
            second.writer.endChain(Gap.COMPACTED);
            second.log(4).upload();
            var objects = new TreeMap<>(store.objects);
            assertThatThrownBy(first::upload).isInstanceOf(SupersededException.class);
            assertThat(first.archive.hasLog(2, 2)).isFalse();
            assertThatThrownBy(() -> first.snapshot(2)).isInstanceOf(IllegalStateException.class);
            assertThat(store.objects).isEqualTo(objects);
        }
        try (var restarted = new ActiveRecorder(store, disk)) {
            assertThat(restarted.writer.committed().gap()).isEqualTo(Gap.COMPACTED);
            restarted.log(7).upload();
        }
        assertThat(log(store)).isEqualTo(LOG);
    }

    @Test
    void aRecorderThatWasPausedBeyondTheRetentionIsSuperseded() throws IOException {
        try (var paused = new ActiveRecorder().log(1).upload()) {
            record(store, new FakeDisk(2), false);
            try (var recorder = new ActiveRecorder()) {
                assertThat(recorder.archive.expire(ModelCluster.time(5))).isEqualTo(8);
            }
            assertThatThrownBy(() -> paused.log(2).upload()).isInstanceOf(SupersededException.class);
        }
        assertThat(chain(store).problems()).isEmpty();
        var _ = restore(7);
    }

    @Test
    void uploadFailsOnAnEmptiedStoreOrADamagedSpool() throws IOException {
        var disk = new FakeDisk(1);
        try (var recorder = new ActiveRecorder(store, disk).log(2).upload().log(3)) {
            var file = recorder.archive.spoolDirectory().resolve(new LogName(2, 1, 2).text());
            disk.flipBit(file, disk.size(file) - 1, 0);
            assertThatThrownBy(recorder::upload).hasMessage(file + " is damaged");
            assertThat(store.logNames()).hasSize(1);
        }
        try (var recorder = new ActiveRecorder().log(3).upload()) {
            store.objects.clear();
            assertThatThrownBy(() -> recorder.log(4).upload()).isInstanceOf(SupersededException.class);
        }
    }

    @Test
    void catalogReadsOnlyTwoEnvelopesAndReportsAMissingObject() throws IOException {
        record(store, new FakeDisk(1), false);
        store.envelopeReads = 0;
        assertThat(chain(store).ranges())
                .containsExactly(new Chain.Range(1, 7, ModelCluster.time(1), ModelCluster.time(7), 3));
        assertThat(store.envelopeReads).isEqualTo(2); // the object that starts the chain, and the last

        store.objects.remove(store.logNames().get(3));
        assertThat(chain(store).problems()).singleElement().asString().contains("revision 4 of chain 1 in s3://model");
        assertThatThrownBy(() -> restore(4)).hasMessageEndingWith("the last good revision is 3");
        var _ = restore(7);
    }

    @ParameterizedTest
    @ValueSource(ints = {20, Envelope.BYTES + SegmentHeader.BYTES + 30})
    void aDamagedLastObjectIsKeptAndFollowedByANewChain(int offset) throws IOException {
        record(store, new FakeDisk(1), false);
        Objects.requireNonNull(store.objects.get(store.logNames().getLast()))[offset] ^= 1;
        try (var recorder = new ActiveRecorder()) {
            assertThat(recorder.writer.gap()).isEqualTo(Gap.DAMAGED_LOG);
            recorder.log(7).upload();
        }
        assertThat(log(store)).isEqualTo(LOG);
        assertThatThrownBy(() -> restore(7)).hasMessageEndingWith("the last good revision is 6");
        var _ = restore(6);
    }

    @Test
    void encryptedArchiveIsWrittenWithThePublicKeyAndReadWithThePrivateKey() throws Exception {
        var key = AgeKey.generate(root);
        encryption = key.encryption();
        record(store, new FakeDisk(1), false);
        var digest = new Position.Digest(0x11223344, 0x55667788);
        try (var recorder = new ActiveRecorder()) {
            recorder.writer.hash(cluster.hash(7, 0));
            recorder.writer.commit(new Position(7, 2, digest, 7000, 7));
            recorder.upload().snapshot(7);
        }
        for (var object : store.objects.values()) {
            assertThat(HexFormat.of().formatHex(object))
                    .doesNotContain("11223344", HexFormat.of().formatHex("secret-".getBytes(UTF_8)));
        }
        try (var recorder = new ActiveRecorder()) {
            assertThat(recorder.writer.committed().end().digest()).isEqualTo(digest);
            assertThat(recorder.archive.newestSnapshot(1).orElseThrow().authFingerprint())
                    .isEqualTo(42);
        }

        assertThatThrownBy(() -> log(store)).hasMessageContaining("--identity");
        var otherKey = AgeKey.generate(root);
        decryption = otherKey.decryption();
        assertThatThrownBy(() -> restore(7)).hasMessageStartingWith("wrong key: no identity in " + otherKey.file());
        decryption = Decryption.ofIdentityFiles(List.of(otherKey.file(), key.file()));
        for (int revision = 1; revision <= 7; revision++) {
            var _ = restore(revision);
        }
        try (var cache = cache(store)) {
            assertThat(Verification.of(cache, chain(store), root))
                    .isEqualTo(new Verification.Result(1, 4, 6, 1, 0, 7, List.of()));
        }

        // New recipients cannot unmask the digest, and need a snapshot of their own.
        encryption = otherKey.encryption();
        try (var recorder = new ActiveRecorder()) {
            assertThat(recorder.writer.committed().end().digest()).isNull();
            assertThat(recorder.archive.newestSnapshot(1).orElseThrow().authFingerprint())
                    .isNotEqualTo(42);
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {40, 1000})
    void damagedEncryptedSnapshotIsReportedAndAnOlderOneIsUsed(int offset) throws Exception {
        var key = AgeKey.generate(root);
        encryption = key.encryption();
        decryption = key.decryption();
        record(store, new FakeDisk(1), false);
        store.objects.lastEntry().getValue()[offset] ^= 1;
        assertThat(restore(7).base().revision()).isEqualTo(3);
        assertThat(warnings).singleElement().asString().contains(store.objects.lastKey());
    }

    @Test
    void otherFormatOrStoreWithoutConditionalWritesIsRejected() throws Exception {
        var key = AgeKey.generate(root);
        new ActiveRecorder().close();
        encryption = key.encryption();
        assertThatThrownBy(ActiveRecorder::new).hasMessageContaining("holds an unencrypted backup;");
        store.objects.clear();
        new ActiveRecorder().close();
        encryption = Encryption.NONE;
        assertThatThrownBy(ActiveRecorder::new).hasMessageContaining("--encrypt-to");
        store.objects.put(FormatMarker.NAME, "cetera backup format 3\n".getBytes(UTF_8));
        assertThatThrownBy(ActiveRecorder::new).hasMessageContaining("reads formats 1 and 2");
        store.objects.clear();
        store.objects.put("00000001-0000000000000000003.log", new byte[0]);
        assertThatThrownBy(ActiveRecorder::new).hasMessageContaining("format 1");
        store.objects.clear();
        store.ignoresConditions = true;
        assertThatThrownBy(ActiveRecorder::new).hasMessageContaining("ignores conditional writes");
    }

    /// Returns a disk whose spool has the log up to revision 7, of which the store has that up to `uploaded`.
    private FakeDisk withUnsentLog(long seed, long uploaded) throws IOException {
        var disk = new FakeDisk(seed);
        try (var recorder = new ActiveRecorder(store, disk)) {
            if (uploaded > 0) {
                recorder.log(uploaded).upload();
            }
            recorder.log(5).log(7);
        }
        return disk;
    }

    private void resumeAndUpload(ObjectStore objectStore, Disk disk) throws IOException {
        try (var recorder = new ActiveRecorder(objectStore, disk)) {
            recorder.upload();
        }
    }

    @ParameterizedTest
    @ValueSource(longs = {0, 3})
    void aRecorderForTheSameUrlAtAnotherEndpointLeavesASpoolAlone(long uploaded) throws IOException {
        var disk = withUnsentLog(1, uploaded);
        var other = new ModelStore();
        other.endpoint = "https://b.example";
        for (int start = 0; start < 2; start++) {
            try (var recorder = new ActiveRecorder(other, disk)) {
                recorder.log(2).upload();
            }
        }
        assertThat(log(other)).isEqualTo(LOG.subList(0, 1));

        resumeAndUpload(store, disk);

        assertThat(log(store)).isEqualTo(LOG);
        assertThat(warnings).isEmpty();
    }

    @Test
    void aSpoolWhoseNameLacksTheEndpointIsSent() throws IOException {
        store.endpoint = "";
        var disk = withUnsentLog(1, 3);
        assertThat(disk.list(SPOOL)).as("the name that released commits give").containsExactly("80cf491a1ce18630-1");
        store.endpoint = "https://a.example";

        resumeAndUpload(store, disk);

        assertThat(log(store)).isEqualTo(LOG);
        assertThat(warnings).singleElement().asString().startsWith("moved the log of ");
        store.down = true;
        try (var recorder = new ActiveRecorder(store, disk)) {
            assertThat(recorder.revision()).isEqualTo(7);
        }
    }

    @Test
    void aSpoolFollowsItsStoreToAnotherEndpointThroughACrashAtAnyOperation() throws IOException {
        boolean crashed = true;
        for (int operation = 1; crashed; operation++) {
            store.objects.clear();
            store.endpoint = "https://a.example";
            var disk = withUnsentLog(operation, 3);
            store.endpoint = "https://renamed.example";
            disk.failAt(disk.operations() + operation, Fault.CRASH);
            try {
                resumeAndUpload(store, disk);
                crashed = false;
            } catch (SimulatedCrash _) {
                resumeAndUpload(store, disk.crash());
            }
            assertThat(log(store)).as("crash at %d", operation).isEqualTo(LOG);
        }
    }

    @Test
    void aDiscardedSpoolIsLogged() throws IOException {
        var disk = withUnsentLog(1, 3);
        try (var successor = new ActiveRecorder()) {
            successor.log(4).upload();
        }

        resumeAndUpload(store, disk);

        assertThat(log(store)).isEqualTo(LOG.subList(0, 3));
        assertThat(warnings).singleElement().asString().contains("discarding the spool", "revision 7 of chain 1");
    }
}
