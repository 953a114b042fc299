package dev.cetera.disk;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.testkit.Await;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.ValueLayout;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ReclaimerTest {
    private static final long STEP = Reclaimer.STEP_BYTES;
    private static final long LARGE = Reclaimer.SMALL_BYTES + STEP;

    @TempDir
    Path directory;

    private final Queue<Runnable> due = new ArrayDeque<>();
    private final List<IOException> failures = new ArrayList<>();
    private boolean threadless;
    private long freeBytes = Long.MAX_VALUE;
    private final Reclaimer reclaimer = new Reclaimer(this::later, _ -> freeBytes, failures::add);
    private final Disk disk = reclaimer.disk();

    @AfterEach
    void nothingHasFailedAndNothingStays() throws IOException {
        reclaimer.close();
        assertThat(failures).isEmpty();
        assertThat(held()).isEmpty();
    }

    @Test
    void deletedFilesGetShorterOneAfterTheOtherUntilTheyAreGone() throws IOException {
        delete("a", LARGE);
        delete("b", 2 * LARGE);
        assertThat(disk.list(directory)).isEmpty();
        for (long left = LARGE; left > 0; left -= STEP) {
            assertThat(held()).containsExactly(left, 2 * LARGE);
            step();
        }
        for (long left = 2 * LARGE; left > 0; left -= STEP) {
            assertThat(held()).containsExactly(left);
            step();
        }
        assertThat(held()).isEmpty();
        assertThat(due).isEmpty();

        delete("c", LARGE);
        step();
        assertThat(held()).containsExactly(LARGE - STEP);
    }

    @Test
    void aFileThatWasReplacedIsCutAndNotTheOneThatHasItsName() throws IOException {
        try (var _ = make("db", LARGE)) {
            make("new", 2 * LARGE).close();
            disk.rename(directory.resolve("new"), directory.resolve("db"));
        }
        step();
        assertThat(held()).containsExactly(LARGE - STEP);
        assertThat(directory.resolve("db")).hasSize(2 * LARGE);
    }

    @Test
    void aFileIsNotCutUnlessItsDeletionIsSynced() throws IOException {
        disk.createDirectories(directory.resolve("wal"));
        delete("wal/a", LARGE);
        disk.delete(directory.resolve("wal"));
        step();
        assertThat(held()).isEmpty();
        assertThat(failures).singleElement().isInstanceOf(NoSuchFileException.class);
        failures.clear();
    }

    @Test
    void withoutAThreadFilesAreFreedAtOnce() throws IOException {
        delete("a", LARGE);
        threadless = true;
        step();
        assertThat(held()).isEmpty();
        delete("b", LARGE);
        assertThat(held()).isEmpty();
    }

    @Test
    void aSmallFileIsFreedAtOnce() throws IOException {
        delete("a", Reclaimer.SMALL_BYTES);
        assertThat(held()).isEmpty();
    }

    @Test
    void aFileWithAnotherNameIsLeftAlone() throws IOException {
        try (var file = make("db", LARGE)) {
            Files.createLink(directory.resolve("backup"), file.path());
            disk.delete(file.path());
        }
        assertThat(due).isEmpty();
        assertThat(directory.resolve("backup")).hasSize(LARGE);
    }

    @Test
    void whoeverIsStillCopyingAFileGetsAllOfIt() throws IOException {
        var file = make("db", LARGE);
        try (var copying = FileChannel.open(file.path())) {
            disk.delete(file.path());
            file.close();
            assertThat(due).isEmpty();
            assertThat(copying.size()).isEqualTo(LARGE);
        }
    }

    @Test
    void aFileThatIsStillMappedIsLeftAlone() throws IOException {
        var file = make("db", LARGE);
        try (var arena = Arena.ofConfined()) {
            var mapped = file.map(LARGE, arena);
            disk.delete(file.path());
            file.close();
            assertThat(due).isEmpty();
            assertThat(mapped.get(ValueLayout.JAVA_BYTE, LARGE - 1)).isZero();
        }
    }

    @Test
    void aFileThatOnceWasMappedIsHeld() throws IOException {
        try (var file = make("db", LARGE);
                var arena = Arena.ofConfined()) {
            file.map(LARGE, arena);
            disk.delete(file.path());
        }
        assertThat(held()).containsExactly(LARGE);
    }

    @Test
    void aFileThatIsBeingUnmappedIsHeld() throws IOException {
        long size = 256 * Unmapper.STEP_BYTES;
        try (var file = make("db", size);
                var arena = Arena.ofConfined()) {
            file.map(size, arena);
            disk.delete(file.path());
        }
        assertThat(held()).containsExactly(size);
    }

    @Test
    void nothingIsHeldOfADiskThatHasLittleRoom() throws IOException {
        freeBytes = 2 * LARGE * Reclaimer.FREE_SPACE_FACTOR;
        for (var name : List.of("a", "b", "c")) {
            delete(name, LARGE);
        }
        assertThat(held()).containsExactly(LARGE, LARGE);

        freeBytes = LARGE;
        step();
        assertThat(held()).isEmpty();
        assertThat(due).isEmpty();
    }

    @Test
    void aLargeBackendIsFreedAtTheMinimumRateWhileTheReserveIsFree() throws IOException {
        long size = 2048 * STEP;
        freeBytes = Reclaimer.RESERVE_BYTES;
        delete("db", size);
        step();
        assertThat(held()).containsExactly(size - STEP);

        freeBytes = Reclaimer.RESERVE_BYTES - 1;
        step();
        assertThat(held()).isEmpty();
    }

    @Test
    void theMoreIsQueuedTheLongerAreTheSteps() throws IOException {
        delete("a", 100 * STEP);
        delete("b", 1024 * STEP);
        step();
        assertThat(held()).containsExactly(96 * STEP, 1024 * STEP);
    }

    @Test
    void afterTheEndNothingIsHeld() throws IOException {
        delete("a", LARGE);
        reclaimer.close();
        delete("b", LARGE);
        assertThat(held()).isEmpty();
        step();
        assertThat(due).isEmpty();
    }

    @Test
    void leftToItselfItComesToAnEnd() throws IOException {
        try (var real = new Reclaimer(failures::add)) {
            try (var file = real.disk().open(directory.resolve("a"), OpenMode.CREATE_NEW)) {
                file.truncate(LARGE);
                Files.delete(file.path());
            }
            Await.await("the file is gone", Duration.ofSeconds(30), () -> held().isEmpty());
        }
    }

    private DiskFile make(String name, long bytes) throws IOException {
        var file = disk.open(directory.resolve(name), OpenMode.CREATE_NEW);
        file.truncate(bytes);
        return file;
    }

    private void delete(String name, long bytes) throws IOException {
        try (var file = make(name, bytes)) {
            disk.delete(file.path());
        }
    }

    private void later(Runnable step) {
        if (threadless) {
            throw new OutOfMemoryError("unable to create native thread");
        }
        due.add(step);
    }

    private void step() {
        assertThat(due).hasSize(1);
        due.remove().run();
    }

    /// The sizes of the directory's files that this process has open, the smallest first.
    private List<Long> held() throws IOException {
        var sizes = new ArrayList<Long>();
        try (var descriptors = Files.newDirectoryStream(Path.of("/proc/self/fd"))) {
            for (var descriptor : descriptors) {
                try {
                    if (Files.readSymbolicLink(descriptor).startsWith(directory.toRealPath())) {
                        sizes.add(Files.size(descriptor));
                    }
                } catch (NoSuchFileException _) {
                    // Closed since it was listed.
                }
            }
        }
        sizes.sort(null);
        return sizes;
    }
}
