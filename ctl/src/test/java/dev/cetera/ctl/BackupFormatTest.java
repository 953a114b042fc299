package dev.cetera.ctl;

import static dev.cetera.ctl.CommandResult.runCtl;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.api.leasepb.Lease;
import dev.cetera.bolt.Bolt;
import dev.cetera.ctl.backup.ModelCluster;
import dev.cetera.ctl.snapshot.KeyHistory;
import dev.cetera.disk.Disk;
import dev.cetera.lease.LeaseRow;
import dev.cetera.schema.Bucket;
import java.io.IOException;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// The offline `backup` commands on a directory of format 1, which `backup run` wrote for a Cetera member. Users keep
/// such directories, so these files must never be regenerated.
///
/// | Revision | Change |
/// |---|---|
/// | 2, 3 | `a=1`, `b=1`; then the first snapshot |
/// | 4 | `leased=1`, with a lease of 3600 s |
/// | 5 | `a=2`, delete `b`, `c=1`; then a compaction |
/// | 6, 7 | Delete all; `d=1` |
/// | 8, 9 | `d=2`, `d=3` and a compaction, while the recorder was stopped; then the second chain's snapshot |
/// | 10 | `e=1`; then `kill -9` |
final class BackupFormatTest {
    private static final long LEASE = 0x69f3a2b281da9c05L;

    private final Path backup;
    private final Path log;
    private final Path data;
    private final Path db;

    BackupFormatTest(@TempDir Path root) throws IOException, URISyntaxException {
        backup = Files.createDirectory(root.resolve("backup"));
        log = backup.resolve("00000001-0000000000000000003.log");
        data = root.resolve("parent/data");
        db = data.resolve("member/snap/db");
        var fixture = Objects.requireNonNull(BackupFormatTest.class.getResource("backup-format-1"));
        try (var files = Files.list(Path.of(fixture.toURI()))) {
            for (var file : files.toList()) {
                Files.copy(file, backup.resolve(file.getFileName()));
            }
        }
    }

    private CommandResult backup(String arguments) {
        var commandLine = new ArrayList<>(List.of(("backup " + arguments).split(" ", -1)));
        commandLine.add("--from=" + backup);
        if (arguments.startsWith("restore")) {
            commandLine.add("--data-dir=" + data);
        }
        return runCtl(commandLine.toArray(String[]::new));
    }

    private List<String> restoredKeys() throws IOException {
        return ModelCluster.keysIn(db).entrySet().stream()
                .map(key -> key.getKey() + "=" + key.getValue().getValue().toStringUtf8())
                .toList();
    }

    @Test
    void format1BackupIsListedAndVerified() {
        assertThat(backup("list").out()).isEqualTo("""
                1, 3bfb10883804c169, 3, 7, 2026-12-26T13:19:55.482Z, 2026-12-26T13:20:09.875Z, 1
                2, 3bfb10883804c169, 9, 10, 2026-12-26T13:20:18.640Z, 2026-12-26T13:20:23.335Z, 1, \
                the cluster compacted revisions that the backup had not received
                """);
        assertThat(backup("list -w json").out())
                .startsWith("[{\"chain\":1,\"clusterID\":\"3bfb10883804c169\",\"firstRevision\":3,\"lastRevision\":7,");
        assertThat(backup("verify")).isEqualTo(new CommandResult(0, """
                chain 1: ok; read 1 snapshot and 4 revisions; 3 hashes matched, up to revision 7; 1 could not be compared
                chain 2: ok; read 1 snapshot and 1 revision; 1 hash matched, up to revision 10
                """, ""));
    }

    @ParameterizedTest
    @CsvSource({
        "--to-revision=3, a=1 b=1, 0",
        "--to-revision=5, a=2 c=1 leased=1, 3600",
        "--to-revision=6, '', 0",
        "--to-revision=10, d=3 e=1, 3600",
        "--to-latest, d=3 e=1, 3600",
        "--to-time=2026-12-26T14:20:02+01:00, a=2 c=1 leased=1, 3600"
    })
    void restoreBumpsTheRevisionAboveEveryKnownOne(String targetFlag, String keys, long ttl) throws IOException {
        var result = backup("restore --bump-revision=4 " + targetFlag);
        assertThat(result.code()).as(result.err()).isZero();
        assertThat(String.join(" ", restoredKeys())).isEqualTo(keys);
        try (var tx = Bolt.view(Disk.real(), db)) {
            assertThat(KeyHistory.revision(tx)).isEqualTo(16).isEqualTo(KeyHistory.compactRevision(tx));
            var lease = Objects.requireNonNull(tx.bucket(Bucket.LEASE.bytes())).get(LeaseRow.key(LEASE));
            assertThat(lease == null ? 0 : Lease.parseFrom(lease).getTTL()).isEqualTo(ttl);
        }
    }

    @Test
    void backupLogListsTheRecordedChanges() throws IOException {
        assertThat(backup("log").out().replaceAll("2026-\\S+ ", "")).isEqualTo("""
                1, 4, PUT, "leased"
                1, 5, PUT, "a"
                1, 5, DELETE, "b"
                1, 5, PUT, "c"
                1, 6, DELETE, "a"
                1, 6, DELETE, "c"
                1, 6, DELETE, "leased"
                1, 7, PUT, "d"
                2, 10, PUT, "e"
                """);
        assertThat(backup("log --prefix=le --rev=5 -w json").out())
                .matches(
                        "\\{\"chain\":1,\"revision\":6,\"time\":\"2026.*Z\",\"type\":\"DELETE\",\"key\":\"bGVhc2Vk\"}\n");
        assertThat(backup("log --since=2026-12-26T13:20:02Z --chain=1").out().lines())
                .hasSize(4);

        Files.write(log, Arrays.copyOf(Files.readAllBytes(log), 450));
        var damagedResult = backup("log");
        assertThat(damagedResult.code()).isEqualTo(3);
        assertThat(damagedResult.err()).contains(log.toString());
        assertThat(damagedResult.out().lines()).hasSize(5);
    }

    @Test
    void theLatestRevisionIsRefusedIfTheEndOfTheLogIsLost() throws IOException {
        Files.write(backup.resolve("00000002-0000000000000000009.log"), new byte[10]);
        assertThat(backup("restore --to-latest").err()).contains("--to-revision 9 restores");
    }

    @Test
    void restoreWithoutBumpKeepsRevisionAndHistory() throws IOException {
        assertThat(backup("restore --to-revision=5 --bump-revision=0").err()).contains("revisions up to 10");
        try (var tx = Bolt.view(Disk.real(), db)) {
            assertThat(KeyHistory.revision(tx)).isEqualTo(5);
            assertThat(KeyHistory.compactRevision(tx)).isEqualTo(-1);
        }
    }

    @Test
    void aTruncatedLogIsNamedAndItsLastGoodRevisionRestores() throws IOException {
        var bytes = Files.readAllBytes(log);
        Files.write(log, Arrays.copyOf(bytes, 450));
        var verifyResult = backup("verify");
        assertThat(verifyResult.code()).isEqualTo(3);
        assertThat(verifyResult.out()).contains("chain 1: FAILED", log.toString(), "chain 2: ok");
        assertThat(backup("list").err()).contains("truncated to 450 of 608 bytes");

        var restoreResult = backup("restore --to-revision=7");
        assertThat(restoreResult.code()).isEqualTo(3);
        assertThat(restoreResult.err()).contains(log.toString(), "--to-revision 5 restores");
        assertThat(data.getParent()).doesNotExist();
        assertThat(backup("restore --to-revision=5").code()).isZero();
        assertThat(restoredKeys()).containsExactly("a=2", "c=1", "leased=1");
    }

    @ParameterizedTest
    @CsvSource({
        "restore, 128, either --to-revision or --to-time",
        "restore --to-revision=5 --to-time=2026-12-26T13:20:02Z, 128, either --to-revision or --to-time",
        "restore --to-latest --to-revision=5, 128, excludes",
        "list --identity=absent, 128, --identity absent: no such file",
        "restore --to-revision=0, 128, must be positive",
        "restore --to-time=yesterday, 128, RFC 3339",
        "restore --to-time=2026-12-26T13:20:02, 128, with a zone",
        "restore --to-revision=5 --mark-compacted=false, 128, --bump-revision=0",
        "restore --to-revision=5 --name=other, 128, other",
        "restore --to-revision=8, 3, 3 to 7 in chain 1",
        "restore --to-revision=5 --chain=3, 3, no restorable chain 3",
        "restore --to-time=2027-01-01T00:00:00Z, 3, use --to-revision 10",
        "log --chain=3, 3, has no chain 3",
        "log --since=today, 128, RFC 3339",
        "revert --to-revision=5, 128, --prefix that is not empty",
        "revert --prefix=a, 128, either --to-revision or --to-time",
        "list extra, 128, takes no arguments"
    })
    void badInputIsRejectedAndCreatesNoFiles(String arguments, int code, String message) {
        var result = backup(arguments);
        assertThat(result.err()).contains(message);
        assertThat(result.code()).isEqualTo(code);
        assertThat(data.getParent()).doesNotExist();
    }

    @Test
    void aNewestChainWithoutASnapshotFailsVerifyAndTheLatestRestore() throws IOException {
        Files.delete(backup.resolve("00000002-0000000000000000009-20261226T132018.640Z.db"));
        var problem = "chain 2 has no snapshot, so its revisions up to 10 cannot be restored";

        for (var arguments : List.of("verify", "verify -w json", "verify --to-latest")) {
            var verifyResult = backup(arguments);
            assertThat(verifyResult.code()).isEqualTo(3);
            assertThat(verifyResult.out()).contains(problem);
        }
        var restoreResult = backup("restore --to-latest");
        assertThat(restoreResult.code()).isEqualTo(3);
        assertThat(restoreResult.err()).contains(problem, "add --chain 1");
        assertThat(data.getParent()).doesNotExist();
        assertThat(backup("restore --to-latest --chain=1").out()).contains("as of revision 7 of chain 1");
    }

    @Test
    void anOlderChainWithoutASnapshotIsAWarning() throws IOException {
        Files.delete(backup.resolve("00000001-0000000000000000003-20261226T131955.482Z.db"));

        var verifyResult = backup("verify");
        assertThat(verifyResult.code()).isZero();
        assertThat(verifyResult.err()).startsWith("Warning: chain 1 has no snapshot");
    }

    @Test
    void verifyToLatestIgnoresAnOlderChain() throws IOException {
        Files.write(log, new byte[10]);

        assertThat(backup("verify").code()).isEqualTo(3);
        assertThat(backup("verify --to-latest"))
                .isEqualTo(new CommandResult(
                        0, "chain 2: ok; read 1 snapshot and 1 revision; 1 hash matched, up to revision 10\n", ""));
    }

    @Test
    void verifyFailsIfTheBackupIsOlderThanMaxAge() {
        var lastTime = "2026-12-26T13:20:23.335Z";
        long hours =
                Duration.between(Instant.parse(lastTime), Instant.now()).abs().toHours();

        assertThat(backup("verify --max-age=" + (hours + 2) + "h").code()).isZero();
        var staleResult = backup("verify --max-age=1ms");
        assertThat(staleResult.code()).isEqualTo(3);
        assertThat(staleResult.out()).contains("chain 1: ok", "chain 2: FAILED", lastTime, "exceeds --max-age");
        assertThat(backup("verify --max-age=0s").err()).contains("must be positive");
    }
}
