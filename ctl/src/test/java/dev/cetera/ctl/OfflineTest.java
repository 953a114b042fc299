package dev.cetera.ctl;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.api.etcdserverpb.InternalRaftRequest;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.Request;
import dev.cetera.cluster.Member;
import dev.cetera.cluster.Members;
import dev.cetera.disk.Disk;
import dev.cetera.mvcc.KvHash;
import dev.cetera.mvcc.Outcome;
import dev.cetera.mvcc.Store;
import dev.cetera.raft.ConfState;
import dev.cetera.raft.Entry;
import dev.cetera.raft.EntryType;
import dev.cetera.raft.HardState;
import dev.cetera.raft.Snapshot;
import dev.cetera.raft.SnapshotMeta;
import dev.cetera.raftpb.RaftCodec;
import dev.cetera.schema.Backend;
import dev.cetera.schema.Bucket;
import dev.cetera.schema.KeyValue;
import dev.cetera.schema.MetaKey;
import dev.cetera.schema.RecordSums;
import dev.cetera.schema.Revision;
import dev.cetera.snap.Snapshots;
import dev.cetera.testkit.Await;
import dev.cetera.v2.V2Store;
import dev.cetera.wal.Wal;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// The commands that work on the files of stopped members.
class OfflineTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    @TempDir
    Path directory;

    private Path snapDir(String member) {
        return directory.resolve(member).resolve("member").resolve("snap");
    }

    private String path(String name) {
        return directory.resolve(name).toString();
    }

    /// Writes a backend with the given number of keys, and then purges the first ones to leave free pages.
    private Path createBackend(String member, int keys, int purgedKeys) throws IOException {
        var path = Files.createDirectories(snapDir(member)).resolve("db");
        try (var backend = Backend.open(Disk.real(), path)) {
            var value = new byte[1000];
            for (int i = 1; i <= keys; i++) {
                var keyValue = KeyValue.put(("k" + i).getBytes(UTF_8), i, i, 1, value, 0);
                backend.put(Bucket.KEY, Revision.putKey(i, 0), keyValue.encoded());
            }
            backend.consistentIndex(7);
            backend.commit();
            backend.purge(
                    backend.generation(),
                    IntStream.rangeClosed(1, purgedKeys)
                            .mapToObj(i -> Revision.putKey(i, 0))
                            .toList(),
                    RecordSums.EMPTY,
                    null);
        }
        return path;
    }

    /// Returns each key-value as `key=value @ createRevision, modRevision`.
    private List<String> readKeyValues(Path database) throws IOException {
        var keyValues = new ArrayList<String>();
        try (var backend = Backend.open(Disk.real(), database)) {
            backend.forEach(Bucket.KEY, (_, encoded) -> {
                var keyValue = KeyValue.of(encoded);
                keyValues.add(new String(keyValue.key(), UTF_8) + "=" + new String(keyValue.value(), UTF_8) + " @ "
                        + keyValue.createRevision() + ", " + keyValue.modRevision());
            });
        }
        return keyValues;
    }

    // Defrag

    @Test
    void offlineDefragShrinksTheBackendAndKeepsItsKeys() throws IOException {
        var database = createBackend("m", 2000, 1900);
        var keyValues = readKeyValues(database);
        long before = Files.size(database);
        assertThat(CommandResult.runCtl("defrag", "--data-dir", path("m"))).isEqualTo(new CommandResult(0, "", ""));
        assertThat(Files.size(database)).isLessThan(before / 4);
        assertThat(readKeyValues(database)).isEqualTo(keyValues).hasSize(100);
    }

    @Test
    void defragOfAMissingBackendFailsAndCreatesNothing() {
        var commandResult = CommandResult.runCtl("defrag", "--data-dir", path("nosuch"));
        assertThat(commandResult.code()).isEqualTo(1);
        assertThat(commandResult.err())
                .isEqualTo("Failed to defragment etcd data[" + path("nosuch") + "] (open "
                        + snapDir("nosuch").resolve("db") + ": no such file or directory)\n");
        assertThat(directory.resolve("nosuch")).doesNotExist();
    }

    // Checksums

    /// A backend with checksums, as a member leaves it, and with one value at revision 2.
    private Path createIndexedBackend(String member) throws IOException {
        var path = Files.createDirectories(snapDir(member)).resolve("db");
        try (var backend = Backend.open(Disk.real(), path)) {
            var keyValue = KeyValue.put("k".getBytes(UTF_8), 2, 2, 1, "ORIGINAL".getBytes(UTF_8), 0);
            backend.put(Bucket.KEY, Revision.putKey(2, 0), keyValue.encoded());
            backend.consistentIndex(1);
            backend.commit();
            try (var _ = Store.restore(backend).store()) {
                backend.commit();
            }
        }
        return path;
    }

    private static void replace(Path file, String text, String replacement) throws IOException {
        Files.writeString(file, Files.readString(file, ISO_8859_1).replace(text, replacement), ISO_8859_1);
    }

    @ParameterizedTest
    @CsvSource({
        "3, defrag --data-dir DIR",
        "3, migrate --data-dir DIR",
        "3, snapshot status DIR/member/snap/db",
        "3, snapshot restore DIR/member/snap/db --skip-hash-check --data-dir NEW",
        "2, backup --with-v3 --data-dir DIR --backup-dir NEW",
        "3, cluster doctor --data-dir DIR"
    })
    void aDamagedValueFailsTheCommandAndKeepsItsChecksum(String api, String line) throws IOException {
        var database = createIndexedBackend("m");
        writeWal("m", v2Set("/a", "1"), v2Set("/late", "2"));
        replace(database, "ORIGINAL", "ORIGINAM");
        var before = Files.readAllBytes(database);

        var arguments = Stream.of(line.split(" ", -1))
                .map(word -> word.replace("NEW", path("new")).replace("DIR", path("m")));
        var result = CommandResult.runCtl(Map.of("ETCDCTL_API", api), arguments.toArray(String[]::new));
        assertThat(result.code()).isNotZero();
        assertThat(result.out() + result.err()).contains("checksum mismatch at key revision 2");
        assertThat(database).hasBinaryContent(before);
        assertThat(directory.resolve("new")).doesNotExist();
    }

    @Test
    void aDamagedBucketNameDoesNotDropTheChecksums() throws IOException {
        var database = createIndexedBackend("m");
        replace(database, "authUsers", "authUserr");
        assertThat(CommandResult.runCtl("defrag", "--data-dir", path("m")).err())
                .contains("no bucket authUsers");
    }

    @Test
    void aDefragmentedBackendKeepsItsChecksums() throws IOException {
        var database = createIndexedBackend("m");
        assertThat(CommandResult.runCtl("defrag", "--data-dir", path("m")).code())
                .isZero();
        replace(database, "ORIGINAL", "ORIGINAM");
        assertThat(CommandResult.runCtl("snapshot", "status", database.toString())
                        .err())
                .contains("checksum mismatch at key revision 2");
    }

    @Test
    void migrateOverExistingRevisionsRebuildsTheIndex() throws IOException {
        var database = createIndexedBackend("m");
        writeWal("m", v2Set("/a", "1"), v2Set("/b", "2"), v2Set("/c", "3"), v2Set("/late", "4"));
        assertThat(CommandResult.runCtl("migrate", "--data-dir", path("m")).code())
                .isZero();
        try (var backend = Backend.open(Disk.real(), database);
                var store = Store.restore(backend).store()) {
            assertThat(store.countIndexedRevisions()).isEqualTo(3);
        }
    }

    // Migrate

    private static byte[] v2Set(String path, String value) {
        return Request.newBuilder()
                .setMethod("PUT")
                .setPath("/1" + path)
                .setVal(value)
                .build()
                .toByteArray();
    }

    private static byte[] v2SetWithTtl(String path, String value) {
        return Request.newBuilder()
                .setMethod("PUT")
                .setPath("/1" + path)
                .setVal(value)
                .setExpiration(4_000_000_000_000_000_000L)
                .build()
                .toByteArray();
    }

    /// Writes a WAL with these entries; the last one is not committed.
    private void writeWal(String member, byte[]... entries) throws IOException {
        Files.createDirectories(snapDir(member));
        var wal = snapDir(member).resolveSibling("wal");
        try (var log = Wal.create(Disk.real(), wal, new Wal.Metadata(1, 2))) {
            var raftEntries = new ArrayList<Entry>();
            for (var data : entries) {
                raftEntries.add(new Entry(1, raftEntries.size() + 1, EntryType.NORMAL, data));
            }
            log.append(new HardState(1, 1, raftEntries.size() - 1), raftEntries);
            log.sync();
        }
    }

    @Test
    void migrateConvertsCommittedV2KeysWithIndexesAsRevisions() throws IOException {
        writeWal(
                "m",
                v2Set("/a", "1"),
                v2Set("/dir/b", "2"),
                v2SetWithTtl("/m", "3"),
                v2Set("/a", "4"),
                v2Set("/late", "5"));
        assertThat(CommandResult.runCtl("migrate", "--data-dir", path("m")))
                .isEqualTo(new CommandResult(0, "using default transformer\nfinished transforming keys\n", ""));
        var database = snapDir("m").resolve("db");
        assertThat(readKeyValues(database)).containsExactly("/dir/b=2 @ 2, 2", "/m=3 @ 3, 3", "/a=4 @ 4, 4");
        try (var backend = Backend.open(Disk.real(), database)) {
            assertThat(backend.consistentIndex()).isEqualTo(4);
        }
    }

    @Test
    void theOnlyVotersLastWriteIsMigratedThoughItsCommitWasNotRecorded() throws IOException {
        var addSelf = Members.add(0, Member.of(1, List.of("http://127.0.0.1:2380"), "m"));
        Files.createDirectories(snapDir("m"));
        try (var log = Wal.create(Disk.real(), snapDir("m").resolveSibling("wal"), new Wal.Metadata(1, 2))) {
            log.append(
                    new HardState(1, 1, 1),
                    List.of(
                            new Entry(1, 1, EntryType.CONF_CHANGE, RaftCodec.encode(addSelf)),
                            new Entry(1, 2, EntryType.NORMAL, v2Set("/acknowledged", "1"))));
        }

        assertThat(CommandResult.runCtl("migrate", "--data-dir", path("m")).code())
                .isZero();
        assertThat(readKeyValues(snapDir("m").resolve("db"))).containsExactly("/acknowledged=1 @ 2, 2");
    }

    @Test
    void migrateWaitsForTheMemberToStopAndIncludesItsLastWrites() throws Exception {
        writeWal("m", v2Set("/a", "1"), v2Set("/late", "5"));
        var database = snapDir("m").resolve("db");
        var err = new ByteArrayOutputStream();
        CompletableFuture<CommandResult> migration;
        try (var _ = Backend.open(Disk.real(), database)) {
            migration = CompletableFuture.supplyAsync(
                    () -> CommandResult.runCtl(Map.of(), err, "migrate", "--data-dir", path("m")));
            Await.await("it waits", TIMEOUT, () -> err.toString(UTF_8).startsWith("waiting for etcd to close"));
            var wal = snapDir("m").resolveSibling("wal");
            try (var log = Wal.open(Disk.real(), wal, Wal.SnapshotMark.NONE, (_, _) -> {})
                    .wal()) {
                log.append(new HardState(1, 1, 2), List.of());
            }
        }
        assertThat(migration.get(30, TimeUnit.SECONDS).code()).isZero();
        assertThat(readKeyValues(database)).containsExactly("/a=1 @ 1, 1", "/late=5 @ 2, 2");
    }

    @Test
    void migrateWithNoTtlSkipsExpiringKeys() throws IOException {
        writeWal("m", v2Set("/a", "1"), v2SetWithTtl("/m", "3"), v2Set("/late", "5"));
        assertThat(CommandResult.runCtl("migrate", "--no-ttl", "--data-dir", path("m"))
                        .code())
                .isZero();
        assertThat(readKeyValues(snapDir("m").resolve("db"))).containsExactly("/a=1 @ 1, 1");
    }

    @Test
    void migrateWithoutV2KeysCreatesNoBackend() throws IOException {
        writeWal("m", v2Set("/late", "5"));
        assertThat(CommandResult.runCtl("migrate", "--data-dir", path("m")).out())
                .isEqualTo("using default transformer\nno v2 keys to migrate\n");
        assertThat(snapDir("m").resolve("db")).doesNotExist();
    }

    @Test
    void migrateFailsIfTheWalHasUnappliedV3Requests() throws IOException {
        var put = InternalRaftRequest.newBuilder().setPut(PutRequest.getDefaultInstance());
        writeWal("m", v2Set("/a", "1"), put.setID(1).build().toByteArray(), v2Set("/late", "5"));
        var commandResult = CommandResult.runCtl("migrate", "--data-dir", path("m"));
        assertThat(commandResult.code()).isEqualTo(1);
        assertThat(commandResult.err())
                .startsWith("Error: the WAL has v3 requests that are not yet applied to the backend;");
        assertThat(readKeyValues(snapDir("m").resolve("db"))).isEmpty();
    }

    @Test
    void migrateUsesTheOutputOfTheTransformer() throws IOException {
        writeWal("m", v2Set("/a", "1"), v2Set("/late", "5"));
        var program = directory.resolve("transformer");
        // Saves its input, and always writes one key-value: {key: "k", mod_revision: 9}.
        Files.writeString(program, """
                #!/bin/sh
                cat > "$0.told"
                printf '\\005\\0\\0\\0\\0\\0\\0\\0\\012\\001k\\030\\011'
                """);
        Files.setPosixFilePermissions(program, PosixFilePermissions.fromString("rwx------"));
        assertThat(CommandResult.runCtl("migrate", "--data-dir", path("m"), "--transformer", program.toString()))
                .isEqualTo(new CommandResult(0, "finished transforming keys\n", ""));
        assertThat(directory.resolve("transformer.told"))
                .content()
                .isEqualTo(
                        "{\"key\":\"/\",\"dir\":true}{\"key\":\"/a\",\"value\":\"1\",\"modifiedIndex\":1,\"createdIndex\":1}");
        assertThat(readKeyValues(snapDir("m").resolve("db"))).containsExactly("k= @ 0, 9");
        Files.writeString(program, "#!/bin/sh\nexit 3\n");
        assertThat(CommandResult.runCtl("migrate", "--data-dir", path("m"), "--transformer", program.toString()))
                .isEqualTo(new CommandResult(1, "failed to transform keys\n", "Error: exit status 3\n"));
    }

    @Test
    void aTransformersTruncatedOrOversizedOutputMigratesNothing() throws IOException {
        writeWal("m", v2Set("/a", "1"), v2Set("/late", "5"));
        var truncated = "the transformer's output ends in the middle of a key-value";
        assertTransformerFails("\\005\\0", truncated);
        assertTransformerFails("\\005\\0\\0\\0\\0\\0\\0\\0\\012\\001k", truncated);
        assertTransformerFails(
                "\\001\\0\\0\\020\\0\\0\\0\\0",
                "the transformer announced a key-value of 268435457 bytes; the limit is 268435456");
        assertTransformerFails(
                "\\377".repeat(8),
                "the transformer announced a key-value of 18446744073709551615 bytes; the limit is 268435456");
    }

    /// Runs a transformer that writes one valid key-value, and then `tail` in the syntax of `printf`.
    private void assertTransformerFails(String tail, String error) throws IOException {
        var program = directory.resolve("transformer");
        Files.writeString(program, "#!/bin/sh\nprintf '\\005\\0\\0\\0\\0\\0\\0\\0\\012\\001k\\030\\011" + tail + "'\n");
        Files.setPosixFilePermissions(program, PosixFilePermissions.fromString("rwx------"));
        assertThat(CommandResult.runCtl("migrate", "--data-dir", path("m"), "--transformer", program.toString()))
                .isEqualTo(new CommandResult(1, "failed to transform keys\n", "Error: " + error + "\n"));
        assertThat(readKeyValues(snapDir("m").resolve("db"))).isEmpty();
    }

    // Snapshot restore and status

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
        var commandResult = CommandResult.runCtl("snapshot", "restore", file, "--data-dir", path("new"));
        assertThat(commandResult.code()).isZero();
        assertThat(commandResult.err())
                .endsWith(" I | etcdserver/membership: added member 8e9e05c52164694d [http://localhost:2380] to cluster"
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
                .isEqualTo(new CommandResult(3, "", "Error: data-dir \"" + path("new") + "\" exists\n"));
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
                List.of(unhashedBackend, "--skip-hash-check", "--bump-revision=1"));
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
    void aBumpedRevisionLoadsAsCompacted() throws Exception {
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

    @Test
    void v2ContentIsFoundInTheWalAndInTheSnapshot() throws Exception {
        var version = Request.newBuilder()
                .setMethod("PUT")
                .setPath("/0/version")
                .setVal("3.5.0")
                .build()
                .toByteArray();
        writeWal("clean", version);
        writeWal("requests", version, v2Set("/a", "1"));
        writeWal("keys", version, version);
        var store = new V2Store();
        var _ = store.set("/1/a", "1");
        new Snapshots(Disk.real(), snapDir("keys"), (_, _) -> {})
                .save(new Snapshot(new SnapshotMeta(1, 1, ConfState.of(List.of(1L))), store.save()));
        try (var log = Wal.open(Disk.real(), snapDir("keys").resolveSibling("wal"), Wal.SnapshotMark.NONE, (_, _) -> {})
                .wal()) {
            log.saveSnapshot(new Wal.SnapshotMark(1, 1));
        }

        assertThat(CommandResult.runCtl("check", "v2store", "--data-dir", path("clean")))
                .isEqualTo(new CommandResult(0, "No custom content found in both v2store and WAL records.\n", ""));
        assertThat(CommandResult.runCtl("check", "v2store", "--data-dir", path("requests")))
                .isEqualTo(new CommandResult(1, "", "Error: detected custom v2 content in WAL records\n"));
        assertThat(CommandResult.runCtl("check", "v2store", "--data-dir", path("keys")))
                .isEqualTo(new CommandResult(1, "", "Error: detected custom content in v2store\n"));
        assertThat(CommandResult.runCtl("check", "v2store", "--data-dir", path("nosuch"))
                        .code())
                .isEqualTo(1);
    }

    @Test
    void defragOfALockedBackendTimesOut() throws IOException {
        try (var _ = Backend.open(Disk.real(), createBackend("m", 1, 0))) {
            assertThat(CommandResult.runCtl("defrag", "--data-dir", path("m"), "--timeout=1ms")
                            .err())
                    .contains("timed out waiting for the lock");
        }
    }

    @Test
    void theFlagForTheOutputReleaseOverridesTheVariable() {
        var environment = Map.of("CETERACTL_OUTPUT_RELEASE", "3.6");
        assertThat(CommandResult.runCtl(environment, "version").out()).endsWith("API version: 3.6\n");
        assertThat(CommandResult.runCtl(environment, "version", "--output-release=3.4")
                        .out())
                .endsWith("API version: 3.4\n");
        assertThat(CommandResult.runCtl("version", "--output-release=3.2"))
                .isEqualTo(new CommandResult(
                        4, "", "Error: unsupported output release \"3.2\": expected 3.3 to 3.7, or latest\n"));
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
        try (var golden = OfflineTest.class.getResourceAsStream("/golden/snapshot/" + name + ".snapshot.db")) {
            Files.copy(Objects.requireNonNull(golden, name), file);
        }
        assertThat(CommandResult.runCtl("snapshot", "status", file.toString(), "-w", "json"))
                .isEqualTo(new CommandResult(0, status + "\n", ""));
    }
}
