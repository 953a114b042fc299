package dev.cetera.ctl;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.disk.Disk;
import dev.cetera.mvcc.KvHash;
import dev.cetera.mvcc.Outcome;
import dev.cetera.mvcc.Store;
import dev.cetera.raft.HardState;
import dev.cetera.schema.Backend;
import dev.cetera.schema.Bucket;
import dev.cetera.schema.MetaKey;
import dev.cetera.schema.Revision;
import dev.cetera.wal.Wal;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// `snapshot restore` and `snapshot status`.
class SnapshotRestoreTest extends DataDirFixture {
    private Path writeSnapshot(int hashDelta) throws IOException, NoSuchAlgorithmException {
        var content = Files.readAllBytes(createBackend("old", 10, 0));
        var hash = MessageDigest.getInstance("SHA-256").digest(content);
        hash[0] += (byte) hashDelta;
        var file = Files.write(directory.resolve("snapshot.db"), content);
        return Files.write(file, hash, java.nio.file.StandardOpenOption.APPEND);
    }

    @Test
    void restoreCreatesAnOwnerOnlyDataDirectory() throws Exception {
        var file = writeSnapshot(0).toString();
        var commandResult =
                CommandResult.runCtl("snapshot", "restore", file, "--data-dir", path("new"), "--bump-revision=0");
        assertThat(commandResult.code()).isZero();
        assertThat(commandResult.err())
                .contains(" I | etcdserver/membership: added member 8e9e05c52164694d [http://localhost:2380] to cluster"
                        + " cdf818194e3a8c32\n");
        assertThat(readKeyValues(snapDir("new").resolve("db"))).hasSize(10);
        assertThat(Wal.read(Disk.real(), snapDir("new").resolveSibling("wal"), new Wal.SnapshotMark(1, 1))
                        .hardState())
                .isEqualTo(new HardState(1, 0x8e9e05c52164694dL, 1));
        try (Stream<Path> paths = Files.walk(directory.resolve("new"))) {
            assertThat(paths.filter(Files::isDirectory))
                    .allSatisfy(dir -> assertThat(permissions(dir)).isEqualTo("rwx------"));
        }
        var secondRestore = CommandResult.runCtl("snapshot", "restore", file, "--data-dir", path("new"));
        assertThat(secondRestore)
                .isEqualTo(new CommandResult(
                        3, "", "Error: data-dir \"" + path("new") + "\" not empty or could not be read\n"));
    }

    @Test
    void restoreAcceptsAnEmptyVolumeButNoOtherContent() throws Exception {
        var file = writeSnapshot(0).toString();
        Files.createDirectories(directory.resolve("empty"));
        Files.createDirectories(directory.resolve("volume/lost+found"));
        Files.createDirectories(directory.resolve("wal/lost+found"));
        Files.createDirectories(directory.resolve("killed/member.restoring/snap/db"));
        Files.createDirectories(directory.resolve("used/other"));

        for (var target : List.of("empty", "killed")) {
            assertThat(CommandResult.runCtl("snapshot", "restore", file, "--data-dir", path(target))
                            .code())
                    .isZero();
            assertThat(directory.resolve(target).toFile().list()).containsExactly("member");
        }
        assertThat(CommandResult.runCtl(
                                "snapshot", "restore", file, "--data-dir", path("volume"), "--wal-dir", path("wal"))
                        .code())
                .isZero();
        assertThat(directory.resolve("volume").toFile().list()).containsExactlyInAnyOrder("member", "lost+found");
        assertThat(directory.resolve("wal/lost+found")).exists();
        assertThat(Wal.validSnapshots(Disk.real(), directory.resolve("wal"))).contains(new Wal.SnapshotMark(1, 1));

        assertThat(CommandResult.runCtl(
                        Map.of("CETERACTL_OUTPUT_RELEASE", "3.5"),
                        "snapshot",
                        "restore",
                        file,
                        "--data-dir",
                        path("used")))
                .isEqualTo(new CommandResult(
                        3, "", "Error: data-dir \"" + path("used") + "\" not empty or could not be read\n"));
        assertThat(CommandResult.runCtl(
                        "snapshot", "restore", file, "--data-dir", path("second"), "--wal-dir", path("wal")))
                .isEqualTo(new CommandResult(3, "", "Error: wal-dir \"" + path("wal") + "\" exists\n"));
        assertThat(Wal.exists(Disk.real(), directory.resolve("wal"))).isTrue();
    }

    @Test
    void failedRestoreLeavesNoFiles() throws Exception {
        var unhashedBackend = createBackend("copied", 10, 0).toString();
        var garbage =
                Files.write(directory.resolve("garbage"), new byte[1 << 14]).toString();
        var volume = Files.createDirectory(directory.resolve("volume"));
        var failingArguments = List.of(
                List.of(unhashedBackend),
                List.of(writeSnapshot(1).toString()),
                List.of(garbage, "--skip-hash-check"),
                List.of(unhashedBackend, "--skip-hash-check", "--bump-revision=" + Long.MAX_VALUE, "--mark-compacted"),
                List.of(unhashedBackend, "--skip-hash-check", "--bump-revision=1"),
                List.of(
                        unhashedBackend,
                        "--skip-hash-check",
                        "--bump-revision=" + Revision.MAX_MAIN,
                        "--mark-compacted"),
                List.of(unhashedBackend, "--skip-hash-check", "--bump-revision=0", "--mark-compacted"),
                List.of(unhashedBackend, "--skip-hash-check", "--mark-compacted=false"));
        for (var arguments : failingArguments) {
            for (var target : List.of("volume", "volume/a/b")) {
                var line = new ArrayList<>(
                        List.of("snapshot", "restore", "--data-dir", path(target), "--wal-dir", path("w/w")));
                line.addAll(arguments);
                assertThat(CommandResult.runCtl(line.toArray(String[]::new)).code())
                        .as("%s", line)
                        .isNotZero();
                assertThat(volume).isEmptyDirectory();
                assertThat(directory.resolve("w")).doesNotExist();
            }
        }
        assertThat(CommandResult.runCtl(
                                "snapshot",
                                "restore",
                                unhashedBackend,
                                "--data-dir",
                                path("volume"),
                                "--skip-hash-check")
                        .code())
                .isZero();
    }

    @Test
    void restoreBumpsRevisionAndMarksItCompacted() throws Exception {
        var file = writeSnapshot(0).toString();
        assertThat(CommandResult.runCtl(
                                "snapshot",
                                "restore",
                                file,
                                "--data-dir",
                                path("new"),
                                "--bump-revision=100",
                                "--mark-compacted")
                        .code())
                .isZero();

        var database = snapDir("new").resolve("db");
        var offlineHash = CommandResult.runCtl("hashkv", database.toString()).out();
        try (var backend = Backend.open(Disk.real(), database)) {
            assertThat(Store.restore(backend).store().hashKv(0))
                    .isInstanceOfSatisfying(Outcome.Success.class, success -> {
                        var hash = (KvHash) success.value();
                        assertThat(offlineHash).isEqualTo(Integer.toUnsignedString(hash.hash()) + ", 110, 110\n");
                    });
            assertThat(backend.get(Bucket.MEMBERS, "8e9e05c52164694d".getBytes(UTF_8)))
                    .isNotNull();
            assertThat(backend.get(Bucket.META, MetaKey.TERM.bytes())).isNull();
        }
    }

    private static String permissions(Path file) {
        try {
            return PosixFilePermissions.toString(Files.getPosixFilePermissions(file));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Test
    void restoreRejectsAWrongOrMissingHashUnlessTheCheckIsSkipped() throws Exception {
        var wrongHashResult =
                CommandResult.runCtl("snapshot", "restore", writeSnapshot(1).toString(), "--data-dir", path("a"));
        assertThat(wrongHashResult.code()).isEqualTo(3);
        assertThat(wrongHashResult.err()).startsWith("Error: expected sha256 [").contains("], got [");
        var unhashedBackend = createBackend("copied", 10, 0).toString();
        var missingHashResult = CommandResult.runCtl("snapshot", "restore", unhashedBackend, "--data-dir", path("b"));
        assertThat(missingHashResult.code()).isEqualTo(128);
        assertThat(missingHashResult.err()).isEqualTo("Error: snapshot missing hash but --skip-hash-check=false\n");
        var skipCheckResult = CommandResult.runCtl(
                "snapshot", "restore", unhashedBackend, "--data-dir", path("c"), "--skip-hash-check");
        assertThat(skipCheckResult.code()).isZero();
        assertThat(CommandResult.runCtl("snapshot", "status", unhashedBackend, "-w", "fields")
                        .out())
                .contains("\"Revision\" : 10\n", "\"Keys\" : ");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            rich-3.2   | {"hash":340405430,"revision":14,"totalKey":23,"totalSize":45056}
            rich-3.3   | {"hash":618166007,"revision":14,"totalKey":23,"totalSize":49152}
            rich-3.4   | {"hash":50274052,"revision":14,"totalKey":24,"totalSize":53248}
            v2data-3.3 | {"hash":2640348750,"revision":29,"totalKey":37,"totalSize":24576}
            """)
    void snapshotStatusOfEtcdSnapshotsMatchesEtcdctl(String name, String status) throws IOException {
        var file = directory.resolve("snapshot.db");
        try (var golden = SnapshotRestoreTest.class.getResourceAsStream("/golden/snapshot/" + name + ".snapshot.db")) {
            Files.copy(Objects.requireNonNull(golden, name), file);
        }
        assertThat(CommandResult.runCtl("snapshot", "status", file.toString(), "-w", "json", "--output-release=3.3"))
                .isEqualTo(new CommandResult(0, status + "\n", ""));
    }

    @Test
    void compressedSnapshotIsReportedAsAnotherKindOfFile() throws Exception {
        var file = path("snapshot.db.gz");
        try (var out = new GZIPOutputStream(Files.newOutputStream(Path.of(file)))) {
            Files.copy(writeSnapshot(0), out);
        }
        for (var command : List.of(
                List.of("snapshot", "status", file),
                List.of("hashkv", file),
                List.of("snapshot", "restore", file, "--data-dir", path("new")),
                List.of("snapshot", "restore", file, "--data-dir", path("new"), "--skip-hash-check"))) {
            var result = CommandResult.runCtl(command.toArray(String[]::new));
            assertThat(result.code()).isNotZero();
            assertThat(result.err())
                    .isEqualTo("Error: " + file + " is not a snapshot or a backend; if it is compressed or in an"
                            + " archive, unpack it first\n");
        }
        assertThat(directory.resolve("new")).doesNotExist();
    }

    @Test
    void backendWithoutItsFirstMetaPageIsStillRestored() throws Exception {
        var content = Files.readAllBytes(createBackend("copied", 10, 0));
        Arrays.fill(content, 0, 512, (byte) 0);
        var file = Files.write(directory.resolve("db"), content).toString();

        var result = CommandResult.runCtl("snapshot", "restore", file, "--data-dir", path("new"), "--skip-hash-check");

        assertThat(result.code()).as(result.err()).isZero();
    }

    @Test
    void noCommandCreatesAPathWithACarriageReturn() throws Exception {
        var snapshot = writeSnapshot(0).toString();
        var ca = path("ca.pem");
        assertThat(CommandResult.runCtl("ca", "init", ca).code()).isZero();
        var before = directory.toFile().list();
        for (var command : List.of(
                List.of("snapshot", "restore", snapshot, "--data-dir"),
                List.of("snapshot", "restore", snapshot, "--data-dir", path("new"), "--wal-dir"),
                List.of("snapshot", "save", "--endpoints=unix://" + path("absent")),
                List.of("backup", "run", "--endpoints=unix://" + path("absent"), "--to"),
                List.of("ca", "init"),
                List.of("ca", "issue", ca, "user", "--output-dir"))) {
            var line = new ArrayList<>(command);
            line.add(path("created\r"));
            var result = CommandResult.runCtl(line.toArray(String[]::new));
            assertThat(result.code()).as("%s", command).isNotZero();
            assertThat(result.err()).as("%s", command).contains("created\\r\" has a carriage return");
            assertThat(directory.toFile().list()).containsExactlyInAnyOrder(before);
        }
    }
}
