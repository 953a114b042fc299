package dev.cetera.launcher;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class StartAsRootTest {
    private static final int SERVICE_UID = 61234;

    @TempDir
    private Path dir;

    private void runMember() throws IOException {
        var flags = List.of(
                "--data-dir=" + dir,
                "--listen-client-urls=http://127.0.0.1:0",
                "--advertise-client-urls=http://127.0.0.1:0",
                "--listen-peer-urls=http://127.0.0.1:0",
                "--snapshot-count=1");
        try (var program = new RunningProgram(flags, Map.of())) {
            program.awaitOutput("ready to serve client requests");
        }
    }

    private List<Path> entries() throws IOException {
        try (var paths = Files.walk(dir)) {
            return paths.toList();
        }
    }

    @Test
    void rootLeavesNoFileOfItsOwnInTheDirectoryOfAnotherUser() throws IOException {
        assumeTrue(Files.getAttribute(dir, "unix:uid").equals(0), "only root can give a file away");
        runMember();
        // Only etcd's files stay, so that the next start creates the others.
        for (var path : entries().reversed()) {
            if (dir.relativize(path).toString().matches("(member(/(snap|wal).*)?)?")) {
                Files.setAttribute(path, "unix:uid", SERVICE_UID);
            } else {
                Files.delete(path);
            }
        }
        var etcdsFiles = entries();

        runMember();

        assertThat(entries())
                .hasSizeGreaterThan(etcdsFiles.size())
                .allSatisfy(
                        path -> assertThat(Files.getAttribute(path, "unix:uid")).isEqualTo(SERVICE_UID));
    }
}
