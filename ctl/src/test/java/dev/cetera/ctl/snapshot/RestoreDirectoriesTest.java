package dev.cetera.ctl.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.disk.Disk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class RestoreDirectoriesTest {
    @Test
    void deletingALeftoverFollowsNoLink(@TempDir Path directory) throws IOException {
        var other = Files.createDirectory(directory.resolve("other"));
        var kept = Files.writeString(other.resolve("db"), "kept");
        var data = directory.resolve("data");
        try (var restore = new RestoreDirectories(Disk.real(), data, data.resolve("member/wal"))) {
            Files.createDirectories(restore.snap().resolveSibling(""));
            Files.createSymbolicLink(restore.snap(), other);

            restore.create();

            assertThat(restore.snap()).isEmptyDirectory();
        }
        assertThat(kept).hasContent("kept");
    }
}
