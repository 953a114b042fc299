package dev.cetera.ctl;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.api.etcdserverpb.Request;
import dev.cetera.disk.Disk;
import dev.cetera.mvcc.Store;
import dev.cetera.raft.ConfState;
import dev.cetera.raft.Snapshot;
import dev.cetera.raft.SnapshotMeta;
import dev.cetera.schema.Backend;
import dev.cetera.schema.Bucket;
import dev.cetera.schema.KeyValue;
import dev.cetera.schema.Revision;
import dev.cetera.snap.Snapshots;
import dev.cetera.v2.V2Store;
import dev.cetera.wal.Wal;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// The commands that defragment and verify the files of stopped members.
class OfflineTest extends DataDirFixture {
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

    @Test
    void defragOfALockedBackendTimesOut() throws IOException {
        try (var _ = Backend.open(Disk.real(), createBackend("m", 1, 0))) {
            assertThat(CommandResult.runCtl("defrag", "--data-dir", path("m"), "--timeout=1ms")
                            .err())
                    .contains("timed out waiting for the lock");
        }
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
    void checksumMismatchFailsOfflineCommandAndKeepsBackend(String api, String line) throws IOException {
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
}
