package dev.cetera.lab.campaign;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("release")
class SmallDiskTest {
    @TempDir
    private Path directory = Path.of("");

    @Test
    void mountProbeLeavesNoFiles() throws Exception {
        boolean canMount = SmallDisk.isSupported(directory);
        assertThat(directory).isEmptyDirectory();
        assertThat(SmallDisk.isSupported(directory)).isEqualTo(canMount);
    }

    @Test
    void diskUnmountsWhileAFileIsOpen() throws Exception {
        assumeTrue(SmallDisk.isSupported(directory), "needs permission to mount");
        Path mountPoint = directory.resolve("m1.etcd");
        SmallDisk disk = SmallDisk.mount(mountPoint);
        try (var _ = Files.newOutputStream(mountPoint.resolve("log"))) {
            disk.close();
            assertThat(mountPoint).isEmptyDirectory();
        }
    }
}
