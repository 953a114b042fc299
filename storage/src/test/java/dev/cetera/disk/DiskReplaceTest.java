package dev.cetera.disk;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

final class DiskReplaceTest {
    private static final Path FILE = Path.of("/d/f");
    private static final String OLD = "old".repeat(500);
    private static final String NEW = "new".repeat(400);
    private static final int SEEDS = 40;

    /// Returns a disk on which an earlier crash has left a longer temporary file.
    private static FakeDisk newDisk(long seed) {
        var disk = new FakeDisk(seed);
        disk.put(FILE, OLD.getBytes(UTF_8));
        disk.put(Disk.replacementOf(FILE), new byte[5000]);
        return disk;
    }

    private static String afterPowerLoss(FakeDisk disk) throws IOException {
        return new String(disk.crash().bytes(FILE), UTF_8);
    }

    @Test
    void theNewContentSurvivesAPowerLoss() throws IOException {
        for (int seed = 0; seed < SEEDS; seed++) {
            var disk = newDisk(seed);
            disk.replace(FILE, NEW.getBytes(UTF_8));
            assertThat(afterPowerLoss(disk)).isEqualTo(NEW);
        }
    }

    @Test
    void aPowerLossAtAnyStepLeavesTheOldOrTheNewContent() throws IOException {
        var counted = newDisk(0);
        long first = counted.operations();
        counted.replace(FILE, NEW.getBytes(UTF_8));
        assertThat(counted.operations()).isGreaterThan(first);
        for (long step = first + 1; step <= counted.operations(); step++) {
            for (int seed = 0; seed < SEEDS; seed++) {
                var disk = newDisk(seed);
                disk.failAt(step, Fault.CRASH);
                assertThatThrownBy(() -> disk.replace(FILE, NEW.getBytes(UTF_8)))
                        .isInstanceOf(SimulatedCrash.class);
                assertThat(afterPowerLoss(disk)).isIn(OLD, NEW);
            }
        }
    }
}
