package dev.cetera.warmup;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ScratchDirectoryTest {
    @TempDir
    Path parent;

    @Test
    void directoryIsOwnerOnlyAndDeletedOnClose() throws IOException {
        try (var directory = ScratchDirectory.createIn(parent)) {
            assertThat(Files.getPosixFilePermissions(directory.path()))
                    .isEqualTo(PosixFilePermissions.fromString("rwx------"));
        }
        assertThat(parent).isEmptyDirectory();
    }

    @Test
    void deletesOnlyAbandonedDirectoriesAndFollowsNoLink() throws IOException {
        var unrelated = Files.createDirectory(parent.resolve("other"));
        var kept = Files.createFile(unrelated.resolve("file"));
        var inUse = ScratchDirectory.createIn(parent).path();
        var abandoned = ScratchDirectory.createIn(parent).path();
        Files.createSymbolicLink(abandoned.resolve("link"), unrelated);
        Files.setLastModifiedTime(abandoned, FileTime.fromMillis(0));
        Files.setLastModifiedTime(unrelated, FileTime.fromMillis(0));
        Files.setLastModifiedTime(inUse, FileTime.fromMillis(System.currentTimeMillis() + 3_600_000));

        ScratchDirectory.createIn(parent).close();

        assertThat(abandoned).doesNotExist();
        assertThat(inUse).exists();
        assertThat(kept).exists();
    }
}
