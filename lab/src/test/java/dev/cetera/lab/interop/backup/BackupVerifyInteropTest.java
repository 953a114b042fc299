package dev.cetera.lab.interop.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.client.Client;
import dev.cetera.ctl.backup.archive.ArchiveCatalog;
import dev.cetera.ctl.backup.store.ObjectStore;
import dev.cetera.lab.cluster.AgeKeyFile;
import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Minio;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.interop.CommandLines;
import dev.cetera.lab.interop.CommandLines.Line;
import dev.cetera.lab.interop.CommandLines.Result;
import dev.cetera.testkit.Seeds;
import dev.cetera.testkit.TestScope;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// `backup verify` agrees with `restore --to-latest` on a backup in MinIO whose recorder is killed, whose uploads are
/// refused, and whose objects are deleted or damaged. `-Dcetera.backup.rounds=N` adds N random rounds.
///
/// Each revision adds one key, so the number of restored keys confirms the revision.
@Tag("interop")
@Tag("release")
class BackupVerifyInteropTest {
    private static final String BACKUP = Minio.BUCKET + "/cluster";
    private static final String COPY = Minio.BUCKET + "/copy";
    private static final int ROUNDS = Integer.getInteger("cetera.backup.rounds", 0);
    private static final int COPIES_PER_ROUND = 3;

    @RegisterExtension
    final TestScope scope = new TestScope();

    /// The last revision in an object.
    private record EndPosition(int chain, long revision) {}

    private final Random random = new Random(Seeds.of(1)[0]);

    /// The end of each object, as it was read before any damage.
    private final Map<String, EndPosition> endPositions = new HashMap<>();

    private final Map<String, Integer> outcomes = new TreeMap<>();
    private int restoreCount;
    private long revision = 1;

    /// Whether the test has changed the recorder's own objects.
    private boolean isOriginalDamaged;

    /// The running parts.
    private final class Fixture {
        final Path dir = scope.directory();
        final Minio minio = scope.closing(new Minio(dir)).start();
        final RefusingRelay relay =
                scope.closing(new RefusingRelay(minio.environment().getOrDefault("AWS_ENDPOINT_URL", "")));
        final ObjectStore store = scope.closing(ObjectStore.forLocation(BACKUP, minio.environment()));
        final ObjectStore copy = scope.closing(ObjectStore.forLocation(COPY, minio.environment()));
        final AgeKeyFile key = AgeKeyFile.create(dir.resolve("key.txt"));
        final Member member =
                scope.closing(Member.create(dir, "source")).start(Program.underTest(), "--election-timeout=500");
        final Client client = scope.closing(Client.builder()
                .endpoints(member.endpoint())
                .timeout(Cluster.WAIT_TIMEOUT)
                .connect());

        Fixture() throws IOException, InterruptedException {}

        BackupProcess startRecorder() throws IOException {
            var command = BackupProcess.command(
                    BACKUP,
                    List.of(member),
                    "--encrypt-to=" + key.recipient(),
                    "--spool-dir=spool",
                    "--snapshot-interval=3s");
            var environment = new HashMap<>(minio.environment());
            environment.put("AWS_ENDPOINT_URL_S3", relay.url());
            return scope.closing(new BackupProcess(dir, command, environment, "--from=" + BACKUP));
        }

        Result backup(String arguments, String location) {
            var line = Line.of("backup " + arguments + " --from=" + location + " --identity=" + key.file());
            return new CommandLines("", dir).ceteractl(minio.environment(), line);
        }

        void write() {
            for (int i = 2 + random.nextInt(5); i > 0; i--) {
                client.kv().put("key/" + ++revision, "value");
            }
        }

        void causeGap() {
            write();
            assertThat(new CommandLines(member.endpoint(), dir)
                            .ceteractl(Line.of("compaction " + revision))
                            .code())
                    .isZero();
        }
    }

    @Test
    void verifySucceedsExactlyWhenRestoreToLatestDoes() throws Exception {
        var fixture = new Fixture();
        fixture.write();
        try (var recorder = fixture.startRecorder()) {
            recorder.awaitRestorable(1, revision);
        }
        assertThat(checkWithCopies(fixture)).isTrue();

        fixture.causeGap();
        fixture.relay.refuse(upload -> upload.contains("/snapshot-"));
        try (var recorder = fixture.startRecorder()) {
            recorder.awaitLog("cannot take a snapshot");
        }
        assertThat(checkWithCopies(fixture)).isFalse();

        fixture.write();
        fixture.relay.refuse(_ -> false);
        try (var recorder = fixture.startRecorder()) {
            recorder.awaitRestorable(2, revision);
        }
        assertThat(checkWithCopies(fixture)).isTrue();

        for (int round = 0; round < ROUNDS; round++) {
            randomRound(fixture);
            var _ = checkWithCopies(fixture);
        }
        System.out.println("outcomes: " + outcomes);
    }

    private void randomRound(Fixture fixture) throws Exception {
        if (random.nextInt(3) == 0) {
            fixture.causeGap();
        }
        var rejectedPattern =
                List.of("/snapshot-", "/log-", "nothing", "nothing").get(random.nextInt(4));
        fixture.relay.refuse(upload -> upload.contains(rejectedPattern));
        try (var _ = fixture.startRecorder()) {
            for (int step = random.nextInt(40); step >= 0; step--) {
                fixture.write();
                Thread.sleep(300);
            }
        }
        readEndPositions(fixture);
        if (random.nextInt(4) == 0) {
            isOriginalDamaged = true;
            damage(fixture.store);
        }
    }

    private void readEndPositions(Fixture fixture) throws IOException {
        for (var chain : ArchiveCatalog.read(fixture.store).chains()) {
            chain.snapshots()
                    .forEach(snapshot -> endPositions.put(
                            snapshot.path().toString(), new EndPosition(chain.number(), snapshot.revision())));
            for (var segment : chain.segments()) {
                var header = segment.header();
                if (header != null) {
                    endPositions.put(
                            segment.path().toString(),
                            new EndPosition(chain.number(), header.end().revision()));
                }
            }
        }
    }

    /// Checks the backup and some damaged copies of it, and returns whether the backup restores.
    private boolean checkWithCopies(Fixture fixture) throws IOException {
        readEndPositions(fixture);
        for (int i = 0; i < COPIES_PER_ROUND; i++) {
            for (var name : fixture.copy.list("", "")) {
                fixture.copy.delete(name);
            }
            for (var name : fixture.store.list("", "")) {
                var bytes = read(fixture.store, name);
                fixture.copy.put(name, bytes.length, out -> out.write(bytes));
            }
            for (int faults = random.nextInt(2); faults >= 0; faults--) {
                damage(fixture.copy);
            }
            var _ = check(fixture, fixture.copy, true);
        }
        return check(fixture, fixture.store, isOriginalDamaged);
    }

    private boolean check(Fixture fixture, ObjectStore store, boolean isDamaged) throws IOException {
        var location = store.location();
        var restore = fixture.backup(
                "restore --to-latest --data-dir=" + fixture.dir.resolve("restored-" + restoreCount++), location);
        var verifyLatest = fixture.backup("verify --to-latest", location);
        var verifyAll = fixture.backup("verify", location);
        var names = store.list("", "");
        var evidenceText = names + "\n" + restore + "\n" + verifyLatest + "\n" + verifyAll;
        boolean isRestored = restore.code() == 0;

        if (isRestored) {
            var newest = names.stream()
                    .filter(endPositions::containsKey)
                    .map(name -> Objects.requireNonNull(endPositions.get(name)))
                    .max(Comparator.comparingInt(EndPosition::chain).thenComparingLong(EndPosition::revision))
                    .orElseThrow();
            assertThat(restore.out())
                    .as(evidenceText)
                    .contains("Restored " + (newest.revision - 1) + " keys as of revision " + newest.revision
                            + " of chain " + newest.chain + ".");
        }
        assertThat(verifyLatest.code() == 0).as(evidenceText).isEqualTo(isRestored);
        // Without --to-latest, it also reports damage that affects only older moments.
        if (!isRestored || !isDamaged) {
            assertThat(verifyAll.code() == 0).as(evidenceText).isEqualTo(isRestored);
        }
        outcomes.merge("restore " + restore.code() + " verify " + verifyAll.code(), 1, Integer::sum);
        return isRestored;
    }

    /// Deletes, truncates or flips a bit of a log object or a snapshot, usually one of the newest.
    private void damage(ObjectStore store) throws IOException {
        var names = store.list(random.nextBoolean() ? "log-" : "snapshot-", "").reversed();
        if (names.isEmpty()) {
            return;
        }
        var name = names.get(random.nextInt(random.nextInt(4) == 0 ? names.size() : Math.min(2, names.size())));
        var bytes = read(store, name);
        int position = random.nextInt(bytes.length);
        switch (random.nextInt(3)) {
            case 0 -> store.delete(name);
            case 1 -> store.put(name, bytes.length, out -> out.write(bytes, 0, position + 1));
            default -> {
                bytes[position] ^= 1;
                store.put(name, bytes.length, out -> out.write(bytes));
            }
        }
    }

    private static byte[] read(ObjectStore store, String name) throws IOException {
        try (var in = store.read(name)) {
            return in.readAllBytes();
        }
    }
}
