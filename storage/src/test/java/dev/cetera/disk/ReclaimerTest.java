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
    private static final long STEP_BYTES = Reclaimer.STEP_BYTES;
    private static final long LARGE_BYTES = Reclaimer.MAX_IMMEDIATE_BYTES + STEP_BYTES;

    @TempDir
    Path directory;

    private final Queue<Runnable> scheduledSteps = new ArrayDeque<>();
    private final List<IOException> failures = new ArrayList<>();
    private boolean failThreadStart;
    private long freeBytes = Long.MAX_VALUE;
    private final Reclaimer reclaimer = new Reclaimer(this::schedule, _ -> freeBytes, failures::add);
    private final Disk disk = reclaimer.disk();

    @AfterEach
    void assertNoFailuresAndNoOpenFiles() throws IOException {
        reclaimer.close();
        assertThat(failures).isEmpty();
        assertThat(heldFileSizes()).isEmpty();
    }

    @Test
    void deletedFilesAreTruncatedInStepsInOrder() throws IOException {
        delete("a", LARGE_BYTES);
        delete("b", 2 * LARGE_BYTES);
        assertThat(disk.list(directory)).isEmpty();
        for (long remaining = LARGE_BYTES; remaining > 0; remaining -= STEP_BYTES) {
            assertThat(heldFileSizes()).containsExactly(remaining, 2 * LARGE_BYTES);
            step();
        }
        for (long remaining = 2 * LARGE_BYTES; remaining > 0; remaining -= STEP_BYTES) {
            assertThat(heldFileSizes()).containsExactly(remaining);
            step();
        }
        assertThat(heldFileSizes()).isEmpty();
        assertThat(scheduledSteps).isEmpty();

        delete("c", LARGE_BYTES);
        step();
        assertThat(heldFileSizes()).containsExactly(LARGE_BYTES - STEP_BYTES);
    }

    @Test
    void renameTruncatesTheReplacedFileAndNotItsReplacement() throws IOException {
        try (var _ = createFile("db", LARGE_BYTES)) {
            createFile("new", 2 * LARGE_BYTES).close();
            disk.rename(directory.resolve("new"), directory.resolve("db"));
        }
        step();
        assertThat(heldFileSizes()).containsExactly(LARGE_BYTES - STEP_BYTES);
        assertThat(directory.resolve("db")).hasSize(2 * LARGE_BYTES);
    }

    @Test
    void fileIsNotTruncatedUnlessItsDeletionIsDurable() throws IOException {
        disk.createDirectories(directory.resolve("wal"));
        delete("wal/a", LARGE_BYTES);
        disk.delete(directory.resolve("wal"));
        step();
        assertThat(heldFileSizes()).isEmpty();
        assertThat(failures).singleElement().isInstanceOf(NoSuchFileException.class);
        failures.clear();
    }

    @Test
    void withoutAThreadFilesAreFreedAtOnce() throws IOException {
        delete("a", LARGE_BYTES);
        failThreadStart = true;
        step();
        assertThat(heldFileSizes()).isEmpty();
        delete("b", LARGE_BYTES);
        assertThat(heldFileSizes()).isEmpty();
    }

    @Test
    void aSmallFileIsFreedAtOnce() throws IOException {
        delete("a", Reclaimer.MAX_IMMEDIATE_BYTES);
        assertThat(heldFileSizes()).isEmpty();
    }

    @Test
    void fileWithAnotherHardLinkIsNotTruncated() throws IOException {
        try (var file = createFile("db", LARGE_BYTES)) {
            Files.createLink(directory.resolve("backup"), file.path());
            disk.delete(file.path());
        }
        assertThat(scheduledSteps).isEmpty();
        assertThat(directory.resolve("backup")).hasSize(LARGE_BYTES);
    }

    @Test
    void fileThatIsOpenElsewhereIsNotTruncated() throws IOException {
        var file = createFile("db", LARGE_BYTES);
        try (var reader = FileChannel.open(file.path())) {
            disk.delete(file.path());
            file.close();
            assertThat(scheduledSteps).isEmpty();
            assertThat(reader.size()).isEqualTo(LARGE_BYTES);
        }
    }

    @Test
    void mappedFileIsNotTruncated() throws IOException {
        var file = createFile("db", LARGE_BYTES);
        try (var arena = Arena.ofConfined()) {
            var mapped = file.map(LARGE_BYTES, arena);
            disk.delete(file.path());
            file.close();
            assertThat(scheduledSteps).isEmpty();
            assertThat(mapped.get(ValueLayout.JAVA_BYTE, LARGE_BYTES - 1)).isZero();
        }
    }

    @Test
    void previouslyMappedFileIsFreedGradually() throws IOException {
        try (var file = createFile("db", LARGE_BYTES);
                var arena = Arena.ofConfined()) {
            file.map(LARGE_BYTES, arena);
            disk.delete(file.path());
        }
        assertThat(heldFileSizes()).containsExactly(LARGE_BYTES);
    }

    @Test
    void fileThatIsBeingUnmappedIsFreedGradually() throws IOException {
        long size = 256 * Unmapper.STEP_BYTES;
        try (var file = createFile("db", size);
                var arena = Arena.ofConfined()) {
            file.map(size, arena);
            disk.delete(file.path());
        }
        assertThat(heldFileSizes()).containsExactly(size);
    }

    @Test
    void filesAreFreedAtOnceWhenDiskSpaceIsLow() throws IOException {
        freeBytes = 2 * LARGE_BYTES * Reclaimer.FREE_SPACE_FACTOR;
        for (var name : List.of("a", "b", "c")) {
            delete(name, LARGE_BYTES);
        }
        assertThat(heldFileSizes()).containsExactly(LARGE_BYTES, LARGE_BYTES);

        freeBytes = LARGE_BYTES;
        step();
        assertThat(heldFileSizes()).isEmpty();
        assertThat(scheduledSteps).isEmpty();
    }

    @Test
    void aLargeBackendIsFreedAtTheMinimumRateWhileTheReserveIsFree() throws IOException {
        long size = 2048 * STEP_BYTES;
        freeBytes = Reclaimer.RESERVE_BYTES;
        delete("db", size);
        step();
        assertThat(heldFileSizes()).containsExactly(size - STEP_BYTES);

        freeBytes = Reclaimer.RESERVE_BYTES - 1;
        step();
        assertThat(heldFileSizes()).isEmpty();
    }

    @Test
    void stepSizeGrowsWithQueuedBytes() throws IOException {
        delete("a", 100 * STEP_BYTES);
        delete("b", 1024 * STEP_BYTES);
        step();
        assertThat(heldFileSizes()).containsExactly(96 * STEP_BYTES, 1024 * STEP_BYTES);
    }

    @Test
    void closeFreesAllFiles() throws IOException {
        delete("a", LARGE_BYTES);
        reclaimer.close();
        delete("b", LARGE_BYTES);
        assertThat(heldFileSizes()).isEmpty();
        step();
        assertThat(scheduledSteps).isEmpty();
    }

    @Test
    void backgroundThreadEventuallyFreesDeletedFile() throws IOException {
        try (var threadedReclaimer = new Reclaimer(failures::add)) {
            try (var file = threadedReclaimer.disk().open(directory.resolve("a"), OpenMode.CREATE_NEW)) {
                file.truncate(LARGE_BYTES);
                Files.delete(file.path());
            }
            Await.await(
                    "the file is gone",
                    Duration.ofSeconds(30),
                    () -> heldFileSizes().isEmpty());
        }
    }

    private DiskFile createFile(String name, long bytes) throws IOException {
        var file = disk.open(directory.resolve(name), OpenMode.CREATE_NEW);
        file.truncate(bytes);
        return file;
    }

    private void delete(String name, long bytes) throws IOException {
        try (var file = createFile(name, bytes)) {
            disk.delete(file.path());
        }
    }

    private void schedule(Runnable step) {
        if (failThreadStart) {
            throw new OutOfMemoryError("unable to create native thread");
        }
        scheduledSteps.add(step);
    }

    private void step() {
        assertThat(scheduledSteps).hasSize(1);
        scheduledSteps.remove().run();
    }

    /// The sizes of the directory's files that this process has open, the smallest first.
    private List<Long> heldFileSizes() throws IOException {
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
