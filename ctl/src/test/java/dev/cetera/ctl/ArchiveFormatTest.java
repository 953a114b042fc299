package dev.cetera.ctl;

import static dev.cetera.ctl.CommandResult.runCtl;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import com.exceptionfactory.jagged.x25519.X25519KeyFactory;
import com.google.protobuf.ByteString;
import dev.cetera.api.mvccpb.KeyValue;
import dev.cetera.ctl.backup.ModelCluster;
import dev.cetera.ctl.backup.Position;
import dev.cetera.ctl.backup.archive.Archive;
import dev.cetera.ctl.backup.archive.Envelope;
import dev.cetera.ctl.backup.store.Encryption;
import dev.cetera.ctl.backup.store.ObjectStore;
import dev.cetera.disk.Disk;
import java.io.IOException;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import javax.crypto.spec.SecretKeySpec;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Restores an encrypted archive of format 2, which `backup run` wrote. Users keep such archives, so these files must
/// never be regenerated. The snapshot has `a=1` and `b=1`; revisions 4 to 6 are `a=2`, the delete of `b`, and `c=1`.
final class ArchiveFormatTest {
    private static Path resource(String name) throws URISyntaxException {
        return Path.of(requireNonNull(ArchiveFormatTest.class.getResource(name)).toURI());
    }

    @ParameterizedTest
    @CsvSource({"--to-revision=3, a=1 b=1", "--to-revision=5, a=2", "--to-latest, a=2 c=1"})
    void format2ArchiveRestoresToEachRevision(String targetFlag, String keys, @TempDir Path root)
            throws IOException, URISyntaxException {
        var data = root.resolve("data");

        var result = runCtl(
                "backup",
                "restore",
                targetFlag,
                "--from=" + resource("backup-format-2"),
                "--identity=" + resource("backup-format-2.key"),
                "--data-dir=" + data);

        assertThat(result.code()).as(result.err()).isZero();
        assertThat(ModelCluster.keysIn(data.resolve("member/snap/db")).entrySet())
                .map(key -> key.getKey() + "=" + key.getValue().getValue().toStringUtf8())
                .containsExactly(keys.split(" ", -1));
    }

    private static Path copyArchiveTo(Path root) throws IOException, URISyntaxException {
        var backup = Files.createDirectory(root.resolve("backup"));
        try (var files = Files.list(resource("backup-format-2"))) {
            for (var file : files.toList()) {
                Files.copy(file, backup.resolve(file.getFileName()));
            }
        }
        return backup;
    }

    @Test
    void writerAppendsToTheChainOfAFormat2Archive(@TempDir Path root) throws Exception {
        var backup = copyArchiveTo(root);
        var key = resource("backup-format-2.key");
        var identity = new SecretKeySpec(Files.readAllLines(key).getLast().getBytes(UTF_8), "X25519");
        var recipient = new String(new X25519KeyFactory().translateKey(identity).getEncoded(), UTF_8);
        try (var store = ObjectStore.forLocation(backup.toString(), Map.of());
                var archive = Archive.open(
                        store, Encryption.forRecipients(List.of(recipient)), Disk.real(), root.resolve("spool"))) {
            assertThat(archive.resume(Assertions::fail)).isEmpty();
            try (var writer = archive.writer(archive.checkedLastEnvelope(Envelope.NONE), System::nanoTime)) {
                assertThat(writer.gap()).isNull();
                var end = writer.committed().end();
                assertThat(end.digest()).isNotNull();
                var row = KeyValue.newBuilder()
                        .setKey(ByteString.copyFromUtf8("d"))
                        .setCreateRevision(7)
                        .setModRevision(7)
                        .setVersion(1);
                writer.change(false, row.build().toByteArray());
                writer.endRevision(end.completeMillis(), end.completeMillis());
                writer.commit(new Position(7, 3, null, end.completeMillis(), 7));
                writer.flush();
            }
            while (archive.pendingBytes() > 0) {
                assertThat(archive.uploadNext()).isTrue();
            }
        }

        assertThat(runCtl("backup", "verify", "--from=" + backup, "--identity=" + key)
                        .out())
                .startsWith("chain 1: ok");
        assertThat(runCtl(
                                "backup",
                                "restore",
                                "--to-latest",
                                "--from=" + backup,
                                "--identity=" + key,
                                "--data-dir=" + root.resolve("data"))
                        .out())
                .contains("Restored 3 keys as of revision 7 of chain 1.");
    }

    @Test
    void snapshotBeyondTheLogIsReportedAsAMissingSegment(@TempDir Path root) throws Exception {
        var backup = copyArchiveTo(root);
        var snapshot = "snapshot-00000001-000000000000000000%d-20261228T234250.142Z-1b9e009e07615a96.db.age";
        Files.copy(backup.resolve(snapshot.formatted(3)), backup.resolve(snapshot.formatted(9)));

        assertThat(runCtl("backup", "list", "--from=" + backup).err())
                .contains("missing log segment (revision 7 of chain 1");
    }
}
