package dev.cetera.embed;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.config.Config;
import dev.cetera.logs.LogLines;
import dev.cetera.net.EventLoops;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ListenersTest {
    @TempDir
    private Path dir;

    /// A user who can read a member's private key can impersonate the member.
    @Test
    void warnsIfAutoTlsDirectoryIsAccessibleToOtherUsers() throws Exception {
        var fixturesDir = Files.createDirectories(dir.resolve("fixtures/client"));
        Files.setPosixFilePermissions(fixturesDir, PosixFilePermissions.fromString("rwxr-xr-x"));
        var eventLoops = EventLoops.create();
        try (var log = new LogLines("pkg/fileutil")) {
            var _ = new Listeners(Config.ofFlags("--data-dir=" + dir, "--auto-tls"), eventLoops, () -> false);
            assertThat(log.lines)
                    .containsExactly(
                            "check file permission: directory \"" + fixturesDir + "\" exist, but the permission is"
                                    + " \"drwxr-xr-x\". The recommended permission is \"-rwx------\" to prevent possible"
                                    + " unprivileged access to the data.");
        } finally {
            eventLoops.close();
        }
    }
}
