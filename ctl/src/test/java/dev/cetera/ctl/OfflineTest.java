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
    private static final Duration SOON = Duration.ofSeconds(30);

    @TempDir
    Path directory;

    private Path snap(String member) {
        return directory.resolve(member).resolve("member").resolve("snap");
    }

    private String path(String name) {
        return directory.resolve(name).toString();
    }

    /// Writes a backend with the given number of keys, and then purges the first ones to leave free pages.
    private Path database(String member, int keys, int gone) throws IOException {
        var path = Files.createDirectories(snap(member)).resolve("db");
        try (var backend = Backend.open(Disk.real(), path)) {
            var value = new byte[1000];
            for (int i = 1; i <= keys; i++) {
                var pair = KeyValue.put(("k" + i).getBytes(UTF_8), i, i, 1, value, 0);
                backend.put(Bucket.KEY, Revision.putKey(i, 0), pair.encoded());
            }
            backend.consistentIndex(7);
            backend.commit();
            backend.purge(
                    backend.generation(),
                    IntStream.rangeClosed(1, gone)
                            .mapToObj(i -> Revision.putKey(i, 0))
                            .toList(),
                    RecordSums.EMPTY,
                    null);
        }
        return path;
    }

    /// Returns each key-value as `key=value @ createRevision, modRevision`.
    private List<String> pairs(Path database) throws IOException {
        var found = new ArrayList<String>();
        try (var backend = Backend.open(Disk.real(), database)) {
            backend.forEach(Bucket.KEY, (_, encoded) -> {
                var pair = KeyValue.of(encoded);
                found.add(new String(pair.key(), UTF_8) + "=" + new String(pair.value(), UTF_8) + " @ "
                        + pair.createRevision() + ", " + pair.modRevision());
            });
        }
        return found;
    }

    // Defrag

    @Test
    void aDatabaseThatNobodyUsesIsWrittenAnewWithoutItsFreePages() throws IOException {
        var database = database("m", 2000, 1900);
        var pairs = pairs(database);
        long before = Files.size(database);
        assertThat(CommandResult.line("defrag", "--data-dir", path("m"))).isEqualTo(new CommandResult(0, "", ""));
        assertThat(Files.size(database)).isLessThan(before / 4);
        assertThat(pairs(database)).isEqualTo(pairs).hasSize(100);
    }

    @Test
    void whereThereIsNoDatabaseNoneIsMade() {
        var commandResult = CommandResult.line("defrag", "--data-dir", path("nosuch"));
        assertThat(commandResult.code()).isEqualTo(1);
        assertThat(commandResult.err())
                .isEqualTo("Failed to defragment etcd data[" + path("nosuch") + "] (open "
                        + snap("nosuch").resolve("db") + ": no such file or directory)\n");
        assertThat(directory.resolve("nosuch")).doesNotExist();
    }

    // Checksums

    /// A backend with checksums, as a member leaves it, and with one value at revision 2.
    private Path indexedDatabase(String member) throws IOException {
        var path = Files.createDirectories(snap(member)).resolve("db");
        try (var backend = Backend.open(Disk.real(), path)) {
            var pair = KeyValue.put("k".getBytes(UTF_8), 2, 2, 1, "ORIGINAL".getBytes(UTF_8), 0);
            backend.put(Bucket.KEY, Revision.putKey(2, 0), pair.encoded());
            backend.consistentIndex(1);
            backend.commit();
            try (var _ = Store.restore(backend).store()) {
                backend.commit();
            }
        }
        return path;
    }

    private static void replace(Path file, String text, String by) throws IOException {
        Files.writeString(file, Files.readString(file, ISO_8859_1).replace(text, by), ISO_8859_1);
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
        var database = indexedDatabase("m");
        log("m", set("/a", "1"), set("/late", "2"));
        replace(database, "ORIGINAL", "ORIGINAM");
        var before = Files.readAllBytes(database);

        var words = Stream.of(line.split(" ", -1))
                .map(word -> word.replace("NEW", path("new")).replace("DIR", path("m")));
        var result = CommandResult.line(Map.of("ETCDCTL_API", api), words.toArray(String[]::new));
        assertThat(result.code()).isNotZero();
        assertThat(result.out() + result.err()).contains("checksum mismatch at key revision 2");
        assertThat(database).hasBinaryContent(before);
        assertThat(directory.resolve("new")).doesNotExist();
    }

    @Test
    void aDamagedBucketNameDoesNotDropTheChecksums() throws IOException {
        var database = indexedDatabase("m");
        replace(database, "authUsers", "authUserr");
        assertThat(CommandResult.line("defrag", "--data-dir", path("m")).err()).contains("no bucket authUsers");
    }

    @Test
    void aDefragmentedBackendKeepsItsChecksums() throws IOException {
        var database = indexedDatabase("m");
        assertThat(CommandResult.line("defrag", "--data-dir", path("m")).code()).isZero();
        replace(database, "ORIGINAL", "ORIGINAM");
        assertThat(CommandResult.line("snapshot", "status", database.toString()).err())
                .contains("checksum mismatch at key revision 2");
    }

    @Test
    void aMigrationOverExistingRevisionsIsIndexedAnew() throws IOException {
        var database = indexedDatabase("m");
        log("m", set("/a", "1"), set("/b", "2"), set("/c", "3"), set("/late", "4"));
        assertThat(CommandResult.line("migrate", "--data-dir", path("m")).code())
                .isZero();
        try (var backend = Backend.open(Disk.real(), database);
                var store = Store.restore(backend).store()) {
            assertThat(store.indexed()).isEqualTo(3);
        }
    }

    // Migrate

    private static byte[] set(String path, String value) {
        return Request.newBuilder()
                .setMethod("PUT")
                .setPath("/1" + path)
                .setVal(value)
                .build()
                .toByteArray();
    }

    private static byte[] mortal(String path, String value) {
        return Request.newBuilder()
                .setMethod("PUT")
                .setPath("/1" + path)
                .setVal(value)
                .setExpiration(4_000_000_000_000_000_000L)
                .build()
                .toByteArray();
    }

    /// Writes a WAL with these entries; the last one is not committed.
    private void log(String member, byte[]... entries) throws IOException {
        Files.createDirectories(snap(member));
        var wal = snap(member).resolveSibling("wal");
        try (var log = Wal.create(Disk.real(), wal, new Wal.Metadata(1, 2))) {
            var all = new ArrayList<Entry>();
            for (var data : entries) {
                all.add(new Entry(1, all.size() + 1, EntryType.NORMAL, data));
            }
            log.append(new HardState(1, 1, all.size() - 1), all);
            log.sync();
        }
    }

    @Test
    void committedKeysOfTheOldApiBecomeKeysAtTheRevisionsThatTheirIndexesWere() throws IOException {
        log("m", set("/a", "1"), set("/dir/b", "2"), mortal("/m", "3"), set("/a", "4"), set("/late", "5"));
        assertThat(CommandResult.line("migrate", "--data-dir", path("m")))
                .isEqualTo(new CommandResult(0, "using default transformer\nfinished transforming keys\n", ""));
        var database = snap("m").resolve("db");
        assertThat(pairs(database)).containsExactly("/dir/b=2 @ 2, 2", "/m=3 @ 3, 3", "/a=4 @ 4, 4");
        try (var backend = Backend.open(Disk.real(), database)) {
            assertThat(backend.consistentIndex()).isEqualTo(4);
        }
    }

    @Test
    void theOnlyVotersLastWriteIsMigratedThoughItsCommitWasNotRecorded() throws IOException {
        var self = Members.add(0, Member.of(1, List.of("http://127.0.0.1:2380"), "m"));
        Files.createDirectories(snap("m"));
        try (var log = Wal.create(Disk.real(), snap("m").resolveSibling("wal"), new Wal.Metadata(1, 2))) {
            log.append(
                    new HardState(1, 1, 1),
                    List.of(
                            new Entry(1, 1, EntryType.CONF_CHANGE, RaftCodec.encode(self)),
                            new Entry(1, 2, EntryType.NORMAL, set("/acknowledged", "1"))));
        }

        assertThat(CommandResult.line("migrate", "--data-dir", path("m")).code())
                .isZero();
        assertThat(pairs(snap("m").resolve("db"))).containsExactly("/acknowledged=1 @ 2, 2");
    }

    @Test
    void whatAMemberWritesUntilItEndsIsMigratedToo() throws Exception {
        log("m", set("/a", "1"), set("/late", "5"));
        var database = snap("m").resolve("db");
        var err = new ByteArrayOutputStream();
        CompletableFuture<CommandResult> migration;
        try (var _ = Backend.open(Disk.real(), database)) {
            migration = CompletableFuture.supplyAsync(
                    () -> CommandResult.line(Map.of(), err, "migrate", "--data-dir", path("m")));
            Await.await("it waits", SOON, () -> err.toString(UTF_8).startsWith("waiting for etcd to close"));
            var wal = snap("m").resolveSibling("wal");
            try (var log = Wal.open(Disk.real(), wal, Wal.SnapshotMark.NONE, (_, _) -> {})
                    .wal()) {
                log.append(new HardState(1, 1, 2), List.of());
            }
        }
        assertThat(migration.get(30, TimeUnit.SECONDS).code()).isZero();
        assertThat(pairs(database)).containsExactly("/a=1 @ 1, 1", "/late=5 @ 2, 2");
    }

    @Test
    void keysThatWillEndMayBeLeftOut() throws IOException {
        log("m", set("/a", "1"), mortal("/m", "3"), set("/late", "5"));
        assertThat(CommandResult.line("migrate", "--no-ttl", "--data-dir", path("m"))
                        .code())
                .isZero();
        assertThat(pairs(snap("m").resolve("db"))).containsExactly("/a=1 @ 1, 1");
    }

    @Test
    void whereThereAreNoKeysOfTheOldApiNothingIsMade() throws IOException {
        log("m", set("/late", "5"));
        assertThat(CommandResult.line("migrate", "--data-dir", path("m")).out())
                .isEqualTo("using default transformer\nno v2 keys to migrate\n");
        assertThat(snap("m").resolve("db")).doesNotExist();
    }

    @Test
    void requestsOfTheNewApiThatOnlyTheLogHasAreNotPassedOver() throws IOException {
        var put = InternalRaftRequest.newBuilder().setPut(PutRequest.getDefaultInstance());
        log("m", set("/a", "1"), put.setID(1).build().toByteArray(), set("/late", "5"));
        var commandResult = CommandResult.line("migrate", "--data-dir", path("m"));
        assertThat(commandResult.code()).isEqualTo(1);
        assertThat(commandResult.err())
                .startsWith("Error: the WAL has v3 requests that are not yet applied to the backend;");
        assertThat(pairs(snap("m").resolve("db"))).isEmpty();
    }

    @Test
    void aProgramMayMakeThePairs() throws IOException {
        log("m", set("/a", "1"), set("/late", "5"));
        var program = directory.resolve("transformer");
        // Saves its input, and always writes one key-value: {key: "k", mod_revision: 9}.
        Files.writeString(program, """
                #!/bin/sh
                cat > "$0.told"
                printf '\\005\\0\\0\\0\\0\\0\\0\\0\\012\\001k\\030\\011'
                """);
        Files.setPosixFilePermissions(program, PosixFilePermissions.fromString("rwx------"));
        assertThat(CommandResult.line("migrate", "--data-dir", path("m"), "--transformer", program.toString()))
                .isEqualTo(new CommandResult(0, "finished transforming keys\n", ""));
        assertThat(directory.resolve("transformer.told"))
                .content()
                .isEqualTo(
                        "{\"key\":\"/\",\"dir\":true}{\"key\":\"/a\",\"value\":\"1\",\"modifiedIndex\":1,\"createdIndex\":1}");
        assertThat(pairs(snap("m").resolve("db"))).containsExactly("k= @ 0, 9");
        Files.writeString(program, "#!/bin/sh\nexit 3\n");
        assertThat(CommandResult.line("migrate", "--data-dir", path("m"), "--transformer", program.toString()))
                .isEqualTo(new CommandResult(1, "failed to transform keys\n", "Error: exit status 3\n"));
    }

    @Test
    void aTransformersTruncatedOrOversizedOutputMigratesNothing() throws IOException {
        log("m", set("/a", "1"), set("/late", "5"));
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
        assertThat(CommandResult.line("migrate", "--data-dir", path("m"), "--transformer", program.toString()))
                .isEqualTo(new CommandResult(1, "failed to transform keys\n", "Error: " + error + "\n"));
        assertThat(pairs(snap("m").resolve("db"))).isEmpty();
    }

    // Snapshot restore and status

    private Path snapshot(int extra) throws IOException, NoSuchAlgorithmException {
        var content = Files.readAllBytes(database("old", 10, 0));
        var hash = MessageDigest.getInstance("SHA-256").digest(content);
        hash[0] += (byte) extra;
        var file = Files.write(directory.resolve("snapshot.db"), content);
        return Files.write(file, hash, java.nio.file.StandardOpenOption.APPEND);
    }

    @Test
    void aSnapshotBecomesADirectoryThatOnlyItsOwnerReads() throws Exception {
        var file = snapshot(0).toString();
        var commandResult = CommandResult.line("snapshot", "restore", file, "--data-dir", path("new"));
        assertThat(commandResult.code()).isZero();
        assertThat(commandResult.err())
                .endsWith(" I | etcdserver/membership: added member 8e9e05c52164694d [http://localhost:2380] to cluster"
                        + " cdf818194e3a8c32\n");
        assertThat(pairs(snap("new").resolve("db"))).hasSize(10);
        assertThat(Wal.read(Disk.real(), snap("new").resolveSibling("wal"), new Wal.SnapshotMark(1, 1))
                        .hardState())
                .isEqualTo(new HardState(1, 0x8e9e05c52164694dL, 1));
        try (Stream<Path> all = Files.walk(directory.resolve("new"))) {
            assertThat(all.filter(Files::isDirectory))
                    .allSatisfy(each -> assertThat(permissions(each)).isEqualTo("rwx------"));
        }
        var again = CommandResult.line("snapshot", "restore", file, "--data-dir", path("new"));
        assertThat(again).isEqualTo(new CommandResult(3, "", "Error: data-dir \"" + path("new") + "\" exists\n"));
    }

    @Test
    void aNewVolumeIsRestoredIntoAndAnyOtherContentIsRefused() throws Exception {
        var file = snapshot(0).toString();
        Files.createDirectories(directory.resolve("empty"));
        Files.createDirectories(directory.resolve("volume/lost+found"));
        Files.createDirectories(directory.resolve("wal/lost+found"));
        Files.createDirectories(directory.resolve("killed/member.restoring/snap/db"));
        Files.createDirectories(directory.resolve("used/other"));

        for (var target : List.of("empty", "killed")) {
            assertThat(CommandResult.line("snapshot", "restore", file, "--data-dir", path(target))
                            .code())
                    .isZero();
            assertThat(directory.resolve(target).toFile().list()).containsExactly("member");
        }
        assertThat(CommandResult.line(
                                "snapshot", "restore", file, "--data-dir", path("volume"), "--wal-dir", path("wal"))
                        .code())
                .isZero();
        assertThat(directory.resolve("volume").toFile().list()).containsExactlyInAnyOrder("member", "lost+found");
        assertThat(directory.resolve("wal/lost+found")).exists();
        assertThat(Wal.validSnapshots(Disk.real(), directory.resolve("wal"))).contains(new Wal.SnapshotMark(1, 1));

        assertThat(CommandResult.line(
                        Map.of("CETERACTL_OUTPUT_RELEASE", "3.5"),
                        "snapshot",
                        "restore",
                        file,
                        "--data-dir",
                        path("used")))
                .isEqualTo(new CommandResult(
                        3, "", "Error: data-dir \"" + path("used") + "\" not empty or could not be read\n"));
        assertThat(CommandResult.line(
                        "snapshot", "restore", file, "--data-dir", path("second"), "--wal-dir", path("wal")))
                .isEqualTo(new CommandResult(3, "", "Error: wal-dir \"" + path("wal") + "\" exists\n"));
        assertThat(Wal.exists(Disk.real(), directory.resolve("wal"))).isTrue();
    }

    @Test
    void aFailedRestoreLeavesNothing() throws Exception {
        var copied = database("copied", 10, 0).toString();
        var garbage =
                Files.write(directory.resolve("garbage"), new byte[1 << 14]).toString();
        var volume = Files.createDirectory(directory.resolve("volume"));
        var failures = List.of(
                List.of(copied),
                List.of(snapshot(1).toString()),
                List.of(garbage, "--skip-hash-check"),
                List.of(copied, "--skip-hash-check", "--bump-revision=" + Long.MAX_VALUE, "--mark-compacted"),
                List.of(copied, "--skip-hash-check", "--bump-revision=1"));
        for (var failure : failures) {
            for (var target : List.of("volume", "volume/a/b")) {
                var line = new ArrayList<>(
                        List.of("snapshot", "restore", "--data-dir", path(target), "--wal-dir", path("w/w")));
                line.addAll(failure);
                assertThat(CommandResult.line(line.toArray(String[]::new)).code())
                        .as("%s", line)
                        .isNotZero();
                assertThat(volume).isEmptyDirectory();
                assertThat(directory.resolve("w")).doesNotExist();
            }
        }
        assertThat(CommandResult.line("snapshot", "restore", copied, "--data-dir", path("volume"), "--skip-hash-check")
                        .code())
                .isZero();
    }

    @Test
    void aBumpedRevisionLoadsAsCompacted() throws Exception {
        var file = snapshot(0).toString();
        assertThat(CommandResult.line(
                                "snapshot",
                                "restore",
                                file,
                                "--data-dir",
                                path("new"),
                                "--bump-revision=100",
                                "--mark-compacted")
                        .code())
                .isZero();

        var database = snap("new").resolve("db");
        var offline = CommandResult.line("hashkv", database.toString()).out();
        try (var backend = Backend.open(Disk.real(), database)) {
            assertThat(Store.restore(backend).store().hashKv(0)).isInstanceOfSatisfying(Outcome.Done.class, done -> {
                var hash = (KvHash) done.value();
                assertThat(offline).isEqualTo(Integer.toUnsignedString(hash.hash()) + ", 110, 110\n");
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
        log("clean", version);
        log("requests", version, set("/a", "1"));
        log("keys", version, version);
        var store = new V2Store();
        var _ = store.set("/1/a", "1");
        new Snapshots(Disk.real(), snap("keys"), (_, _) -> {})
                .save(new Snapshot(new SnapshotMeta(1, 1, ConfState.of(List.of(1L))), store.save()));
        try (var log = Wal.open(Disk.real(), snap("keys").resolveSibling("wal"), Wal.SnapshotMark.NONE, (_, _) -> {})
                .wal()) {
            log.saveSnapshot(new Wal.SnapshotMark(1, 1));
        }

        assertThat(CommandResult.line("check", "v2store", "--data-dir", path("clean")))
                .isEqualTo(new CommandResult(0, "No custom content found in both v2store and WAL records.\n", ""));
        assertThat(CommandResult.line("check", "v2store", "--data-dir", path("requests")))
                .isEqualTo(new CommandResult(1, "", "Error: detected custom v2 content in WAL records\n"));
        assertThat(CommandResult.line("check", "v2store", "--data-dir", path("keys")))
                .isEqualTo(new CommandResult(1, "", "Error: detected custom content in v2store\n"));
        assertThat(CommandResult.line("check", "v2store", "--data-dir", path("nosuch"))
                        .code())
                .isEqualTo(1);
    }

    @Test
    void theWaitForALockedBackendEndsWithTheTimeout() throws IOException {
        try (var _ = Backend.open(Disk.real(), database("m", 1, 0))) {
            assertThat(CommandResult.line("defrag", "--data-dir", path("m"), "--timeout=1ms")
                            .err())
                    .contains("timed out waiting for the lock");
        }
    }

    @Test
    void theFlagForTheOutputReleaseOverridesTheVariable() {
        var environment = Map.of("CETERACTL_OUTPUT_RELEASE", "3.6");
        assertThat(CommandResult.line(environment, "version").out()).endsWith("API version: 3.6\n");
        assertThat(CommandResult.line(environment, "version", "--output-release=3.4")
                        .out())
                .endsWith("API version: 3.4\n");
        assertThat(CommandResult.line("version", "--output-release=3.2"))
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
    void aSnapshotWithAnotherHashOrNoneIsNotRestoredUnlessThatIsAskedFor() throws Exception {
        var wrong = CommandResult.line("snapshot", "restore", snapshot(1).toString(), "--data-dir", path("a"));
        assertThat(wrong.code()).isEqualTo(3);
        assertThat(wrong.err()).startsWith("Error: expected sha256 [").contains("], got [");
        var copied = database("copied", 10, 0).toString();
        var none = CommandResult.line("snapshot", "restore", copied, "--data-dir", path("b"));
        assertThat(none.code()).isEqualTo(128);
        assertThat(none.err()).isEqualTo("Error: snapshot missing hash but --skip-hash-check=false\n");
        var forced = CommandResult.line("snapshot", "restore", copied, "--data-dir", path("c"), "--skip-hash-check");
        assertThat(forced.code()).isZero();
        assertThat(CommandResult.line("snapshot", "status", copied, "-w", "fields")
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
    void theStatusOfEtcdsSnapshotsIsAsEtcdctlTellsIt(String name, String status) throws IOException {
        var file = directory.resolve("snapshot.db");
        try (var golden = OfflineTest.class.getResourceAsStream("/golden/snapshot/" + name + ".snapshot.db")) {
            Files.copy(Objects.requireNonNull(golden, name), file);
        }
        assertThat(CommandResult.line("snapshot", "status", file.toString(), "-w", "json"))
                .isEqualTo(new CommandResult(0, status + "\n", ""));
    }
}
