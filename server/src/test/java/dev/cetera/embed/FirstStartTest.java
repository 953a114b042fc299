package dev.cetera.embed;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// What a failed start leaves on the disk.
class FirstStartTest {
    @TempDir
    Path dir;

    /// The metrics port is bound after the WAL has been created.
    private void failStartAfterWalCreation(Path dataDir, String flag) throws IOException {
        try (var occupiedPort = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            assertThatThrownBy(() -> new RunningMember(
                            dataDir, flag, "--listen-metrics-urls=http://127.0.0.1:" + occupiedPort.getLocalPort()))
                    .hasMessageContaining("address already in use");
        }
    }

    @Test
    void failedFirstStartLeavesNoFiles() throws IOException {
        failStartAfterWalCreation(dir.resolve("data"), "--wal-dir=" + dir.resolve("wal"));
        assertThatThrownBy(() -> new RunningMember(dir.resolve("data"), "--initial-cluster-state=existing"))
                .hasMessageContaining("cannot fetch cluster info");

        assertThat(dir).isEmptyDirectory();
    }

    @Test
    void failedFirstStartKeepsExistingFiles() throws IOException {
        var existingFile = Files.writeString(
                Files.createDirectories(dir.resolve("member/snap")).resolve("notes"), "text");

        failStartAfterWalCreation(dir, "--initial-cluster-release=3.6");

        try (var files = Files.walk(dir)) {
            assertThat(files.filter(Files::isRegularFile)).containsExactly(existingFile);
        }
    }

    @Test
    void failedRestartDeletesNoFiles() throws Exception {
        new RunningMember(dir).close();

        failStartAfterWalCreation(dir, "--initial-cluster-release=3.3");

        assertThat(dir.resolve("member/snap/db")).isNotEmptyFile();
        assertThat(dir.resolve("member/wal")).isDirectoryContaining("glob:**.wal");
    }
}
