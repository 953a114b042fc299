package dev.cetera.lab.campaign;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SmallDiskTest {
    @TempDir
    private Path directory = Path.of("");

    @Test
    void tryingWhetherOneMayMountLeavesNothingBehind() throws Exception {
        boolean first = SmallDisk.possible(directory);
        assertThat(directory).isEmptyDirectory();
        assertThat(SmallDisk.possible(directory)).isEqualTo(first);
    }

    @Test
    void aDiskGoesWhileSomebodyStillUsesIt() throws Exception {
        assumeTrue(SmallDisk.possible(directory), "needs permission to mount");
        Path mounted = directory.resolve("m1.etcd");
        SmallDisk disk = SmallDisk.mount(mounted);
        try (var _ = Files.newOutputStream(mounted.resolve("log"))) {
            disk.close();
            assertThat(mounted).isEmptyDirectory();
        }
    }
}
