package dev.cetera.lab.interop.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.ctl.backup.store.ObjectStore;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Minio;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.interop.Ceteractl;
import dev.cetera.lab.interop.CommandLines;
import dev.cetera.lab.interop.CommandLines.Line;
import dev.cetera.testkit.TestScope;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.zip.GZIPInputStream;
import java.util.zip.ZipInputStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// The recorder continues what released commits wrote. `DataFilesTest` describes the fixtures: a backup ends at
/// revision 11, and its member has gone on to revision 12.
///
/// `spool.zip` and `spool-s3.zip` of 9916b65f each have an encrypted archive, `backups`, that ends at revision 10, and
/// the `spool` with revision 11. The recorder was killed while its store took no objects. A spool's name derives from
/// `--to`, so the tests use the same text.
@Tag("interop")
class ReleasedBackupInteropTest {
    private static final String ROOT_USER_FLAG = "--user=root:root-password";
    private static final Path IDENTITY = Path.of("../ctl/src/test/resources/dev/cetera/ctl/backup-format-2.key");
    private static final String RECIPIENT = "age1ep9xlsef00gqska0y547v7dftly8rqa4m0a65crh8tsfqmd5aq2qfqzdnx";

    @RegisterExtension
    final TestScope scope = new TestScope();

    @Test
    void backupChainOfAReleasedVersionIsContinuedAndRestores() throws Exception {
        var dir = scope.directory();
        var member = scope.closing(Member.create(dir, "source"));
        unzip(new GZIPInputStream(fixture("6b7a59f8/data-dir.zip.gz")), member.dataDir());
        unzip(fixture("6b7a59f8/continuous.zip"), dir.resolve("backups"));
        member.start(Program.underTest());

        var backup = scope.closing(BackupProcess.start(dir, List.of(member), ROOT_USER_FLAG));
        Ceteractl.forMember(member).withFlags(ROOT_USER_FLAG).runOk("put after upgrade");
        backup.awaitRestorable(1, 13);
        assertThat(backup.terminate()).isZero();

        assertThat(backup.runOk("list").lines()).singleElement().asString().contains(", 10, 13, ");
        assertThat(backup.runOk("verify")).contains("chain 1: ok");
        var restored = scope.closing(Member.create(dir, "restored"));
        backup.restore(List.of(restored), "--to-latest");
        assertThat(Ceteractl.forMember(restored.start(Program.underTest()))
                        .withFlags(ROOT_USER_FLAG)
                        .runOk("get --from-key after --print-value-only"))
                .contains("upgrade\n", "v5\n", "wal\n");
    }

    @Test
    void releasedSpoolIsSentToItsDirectory() throws Exception {
        var dir = scope.directory();
        unzip(fixture("9916b65f/spool.zip"), dir);

        // This absolute path is the same in every working directory.
        assertSpoolIsSent("/proc/self/cwd/backups", dir.resolve("backups").toString(), Map.of());
    }

    @Test
    @Tag("release")
    void releasedSpoolIsSentToS3() throws Exception {
        var dir = scope.directory();
        unzip(fixture("9916b65f/spool-s3.zip"), dir);
        var minio = scope.closing(new Minio(dir)).start();
        var location = Minio.BUCKET + "/cluster";
        try (var store = ObjectStore.forLocation(location, minio.environment());
                var files = Files.list(dir.resolve("backups"))) {
            for (var file : files.toList()) {
                store.put(file.getFileName().toString(), Files.size(file), out -> Files.copy(file, out));
            }
        }

        assertSpoolIsSent(location, location, minio.environment());
    }

    /// The recorder's member is new, so only the spool has revision 11.
    private void assertSpoolIsSent(String to, String from, Map<String, String> environment) throws Exception {
        var dir = scope.directory();
        var member = scope.closing(Member.create(dir, "new")).start(Program.underTest());
        var command = BackupProcess.command(to, List.of(member), "--encrypt-to=" + RECIPIENT, "--spool-dir=spool");
        var source = "--from=" + from + " --identity=" + IDENTITY.toAbsolutePath();
        var backup = scope.closing(new BackupProcess(dir, command, environment, source));
        backup.awaitRestorable(2, 1);
        assertThat(backup.terminate()).isZero();

        assertThat(backup.runOk("verify")).contains("chain 1: ok");
        var export = "export --chain=1 --to-revision=11 --prefix=app/ " + source;
        assertThat(new CommandLines("", dir)
                        .ceteractl(environment, Line.of(export))
                        .out())
                .contains("{\"key\": \"app/config\", \"value\": \"v5\"}");
    }

    private static InputStream fixture(String name) {
        return Objects.requireNonNull(
                ReleasedBackupInteropTest.class.getResourceAsStream("/dev/cetera/lab/released/" + name));
    }

    private static void unzip(InputStream archive, Path target) throws IOException {
        try (var zip = new ZipInputStream(archive)) {
            for (var entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
                if (!entry.isDirectory()) {
                    var path = target.resolve(entry.getName());
                    Files.createDirectories(path.resolveSibling(""));
                    Files.copy(zip, path);
                }
            }
        }
    }
}
