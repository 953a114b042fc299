package dev.cetera.ctl;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.api.etcdserverpb.InternalRaftRequest;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.Request;
import dev.cetera.cluster.Member;
import dev.cetera.cluster.Members;
import dev.cetera.disk.Disk;
import dev.cetera.raft.Entry;
import dev.cetera.raft.EntryType;
import dev.cetera.raft.HardState;
import dev.cetera.raftpb.RaftCodec;
import dev.cetera.schema.Backend;
import dev.cetera.testkit.Await;
import dev.cetera.wal.Wal;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class MigrateTest extends DataDirFixture {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    private static byte[] v2SetWithTtl(String path, String value) {
        return Request.newBuilder()
                .setMethod("PUT")
                .setPath("/1" + path)
                .setVal(value)
                .setExpiration(4_000_000_000_000_000_000L)
                .build()
                .toByteArray();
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
}
