package dev.cetera.lab.interop;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.client.Client;
import dev.cetera.ctl.backup.archive.ArchiveCatalog;
import dev.cetera.ctl.backup.store.ObjectStore;
import dev.cetera.lab.cluster.AgeKeyFile;
import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Minio;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.interop.CommandLines.Line;
import dev.cetera.lab.interop.CommandLines.Result;
import dev.cetera.testkit.Evidence;
import dev.cetera.testkit.Seeds;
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
class BackupVerifyInteropTest {
    private static final String BACKUP = Minio.BUCKET + "/cluster";
    private static final String COPY = Minio.BUCKET + "/copy";
    private static final int ROUNDS = Integer.getInteger("cetera.backup.rounds", 0);
    private static final int COPIES_PER_ROUND = 3;

    @RegisterExtension
    final Evidence evidence = new Evidence();

    /// The last revision in an object.
    private record End(int chain, long revision) {}

    private final Random random = new Random(Seeds.of(1)[0]);

    /// The end of each object, as it was read before any damage.
    private final Map<String, End> ends = new HashMap<>();

    private final Map<String, Integer> outcomes = new TreeMap<>();
    private int restores;
    private long revision = 1;

    /// Whether the test has changed the recorder's own objects.
    private boolean damaged;

    /// The running parts.
    private final class Site {
        final Path dir = evidence.directory();
        final Minio minio = evidence.closing(new Minio(dir)).start();
        final RefusingRelay relay =
                evidence.closing(new RefusingRelay(minio.environment().getOrDefault("AWS_ENDPOINT_URL", "")));
        final ObjectStore store = evidence.closing(ObjectStore.at(BACKUP, minio.environment()));
        final ObjectStore copy = evidence.closing(ObjectStore.at(COPY, minio.environment()));
        final AgeKeyFile key = AgeKeyFile.create(dir.resolve("key.txt"));
        final Member member =
                evidence.closing(Member.in(dir, "source")).start(Program.underTest(), "--election-timeout=500");
        final Client client = evidence.closing(Client.builder()
                .endpoints(member.endpoint())
                .timeout(Cluster.PATIENCE)
                .connect());

        Site() throws IOException, InterruptedException {}

        BackupProcess recorder() throws IOException {
            var command = BackupProcess.command(
                    BACKUP,
                    List.of(member),
                    "--encrypt-to=" + key.recipient(),
                    "--spool-dir=spool",
                    "--snapshot-interval=3s");
            var environment = new HashMap<>(minio.environment());
            environment.put("AWS_ENDPOINT_URL_S3", relay.url());
            return evidence.closing(new BackupProcess(dir, command, environment, "--from=" + BACKUP));
        }

        Result backup(String words, String from) {
            var line = Line.of("backup " + words + " --from=" + from + " --identity=" + key.file());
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
    void verifySucceedsExactlyWhenTheLatestRestoreGivesTheNewestRecordedRevision() throws Exception {
        var site = new Site();
        site.write();
        try (var recorder = site.recorder()) {
            recorder.awaitRestorable(1, revision);
        }
        assertThat(checkWithCopies(site)).isTrue();

        site.causeGap();
        site.relay.refuse(upload -> upload.contains("/snapshot-"));
        try (var recorder = site.recorder()) {
            recorder.awaitLog("cannot take a snapshot");
        }
        assertThat(checkWithCopies(site)).isFalse();

        site.write();
        site.relay.refuse(_ -> false);
        try (var recorder = site.recorder()) {
            recorder.awaitRestorable(2, revision);
        }
        assertThat(checkWithCopies(site)).isTrue();

        for (int round = 0; round < ROUNDS; round++) {
            randomRound(site);
            var _ = checkWithCopies(site);
        }
        System.out.println("outcomes: " + outcomes);
    }

    private void randomRound(Site site) throws Exception {
        if (random.nextInt(3) == 0) {
            site.causeGap();
        }
        var refused = List.of("/snapshot-", "/log-", "nothing", "nothing").get(random.nextInt(4));
        site.relay.refuse(upload -> upload.contains(refused));
        try (var _ = site.recorder()) {
            for (int step = random.nextInt(40); step >= 0; step--) {
                site.write();
                Thread.sleep(300);
            }
        }
        readEnds(site);
        if (random.nextInt(4) == 0) {
            damaged = true;
            damage(site.store);
        }
    }

    private void readEnds(Site site) throws IOException {
        for (var chain : ArchiveCatalog.read(site.store).chains()) {
            chain.snapshots()
                    .forEach(each -> ends.put(each.path().toString(), new End(chain.number(), each.revision())));
            for (var segment : chain.segments()) {
                var header = segment.header();
                if (header != null) {
                    ends.put(
                            segment.path().toString(),
                            new End(chain.number(), header.end().revision()));
                }
            }
        }
    }

    /// Checks the backup and some damaged copies of it, and returns whether the backup restores.
    private boolean checkWithCopies(Site site) throws IOException {
        readEnds(site);
        for (int i = 0; i < COPIES_PER_ROUND; i++) {
            for (var name : site.copy.list("", "")) {
                site.copy.delete(name);
            }
            for (var name : site.store.list("", "")) {
                var bytes = read(site.store, name);
                site.copy.put(name, bytes.length, out -> out.write(bytes));
            }
            for (int faults = random.nextInt(2); faults >= 0; faults--) {
                damage(site.copy);
            }
            var _ = check(site, site.copy, true);
        }
        return check(site, site.store, damaged);
    }

    private boolean check(Site site, ObjectStore store, boolean isDamaged) throws IOException {
        var from = store.location();
        var restore = site.backup("restore --to-latest --data-dir=" + site.dir.resolve("restored-" + restores++), from);
        var latest = site.backup("verify --to-latest", from);
        var all = site.backup("verify", from);
        var names = store.list("", "");
        var evidenceText = names + "\n" + restore + "\n" + latest + "\n" + all;
        boolean restored = restore.code() == 0;

        if (restored) {
            var newest = names.stream()
                    .filter(ends::containsKey)
                    .map(name -> Objects.requireNonNull(ends.get(name)))
                    .max(Comparator.comparingInt(End::chain).thenComparingLong(End::revision))
                    .orElseThrow();
            assertThat(restore.out())
                    .as(evidenceText)
                    .contains("Restored " + (newest.revision - 1) + " keys as of revision " + newest.revision
                            + " of chain " + newest.chain + ".");
        }
        assertThat(latest.code() == 0).as(evidenceText).isEqualTo(restored);
        // Without --to-latest, it also reports damage that affects only older moments.
        if (!restored || !isDamaged) {
            assertThat(all.code() == 0).as(evidenceText).isEqualTo(restored);
        }
        outcomes.merge("restore " + restore.code() + " verify " + all.code(), 1, Integer::sum);
        return restored;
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
