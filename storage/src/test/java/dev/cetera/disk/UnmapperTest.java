package dev.cetera.disk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.cetera.testkit.Await;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class UnmapperTest {
    @TempDir
    Path directory;

    @Test
    void aLargeFileIsUnlockedAtOnceAndUnmappedCompletely() throws IOException {
        assumeTrue(Posix.AVAILABLE);
        var path = directory.toRealPath().resolve("db");
        long size = 256 * Unmapper.STEP_BYTES + 100;
        try (var file = Disk.real().open(path, OpenMode.CREATE);
                var arena = Arena.ofConfined()) {
            assertThat(file.tryLock(LockKind.FLOCK)).isTrue();
            file.truncate(size);
            file.map(size, arena);
            assertThat(isMapped(path)).isTrue();
        }
        try (var file = Disk.real().open(path, OpenMode.WRITE)) {
            assertThat(file.tryLock(LockKind.FLOCK)).isTrue();
        }
        Await.await("the file is unmapped", Duration.ofSeconds(30), () -> !isMapped(path));
    }

    private static boolean isMapped(Path path) throws IOException {
        return Files.readString(Path.of("/proc/self/maps")).contains(path.toString());
    }
}
