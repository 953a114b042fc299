package dev.cetera.lab.interop.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.interop.Ceteractl;
import dev.cetera.testkit.TestScope;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.zip.GZIPInputStream;
import java.util.zip.ZipInputStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// The recorder continues a backup that commit 6b7a59f8 wrote. `DataFilesTest` describes the fixtures: the backup ends
/// at revision 11, and its member has gone on to revision 12.
@Tag("interop")
class ReleasedBackupInteropTest {
    private static final String ROOT_USER_FLAG = "--user=root:root-password";

    @RegisterExtension
    final TestScope scope = new TestScope();

    @Test
    void backupChainOfAReleasedVersionIsContinuedAndRestores() throws Exception {
        var dir = scope.directory();
        var member = scope.closing(Member.create(dir, "source"));
        unzip(new GZIPInputStream(fixture("data-dir.zip.gz")), member.dataDir());
        unzip(fixture("continuous.zip"), dir.resolve("backups"));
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

    private static InputStream fixture(String name) {
        return Objects.requireNonNull(
                ReleasedBackupInteropTest.class.getResourceAsStream("/dev/cetera/lab/released/6b7a59f8/" + name));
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
