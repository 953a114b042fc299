package dev.cetera.lab.campaign;

import dev.cetera.lab.cluster.Program;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// Sets the wall clock of one process through libfaketime (the Debian package of that name). The monotonic clock is not
/// affected.
///
/// Confined to its owner's thread.
final class FakeTimeClock {
    private final Path library;
    private final Path file;

    /// Creates a clock with offset zero. The offset is stored in `file`.
    FakeTimeClock(Path library, Path file) throws IOException {
        this.library = library;
        this.file = file;
        setOffset(0);
    }

    /// Returns the path of libfaketime, or null if it is not installed.
    static @Nullable Path library() throws IOException {
        for (Path root : List.of(Path.of("/usr/lib"), Path.of("/usr/local/lib"))) {
            if (!Files.isDirectory(root)) {
                continue;
            }
            try (DirectoryStream<Path> subdirectories = Files.newDirectoryStream(root, Files::isDirectory)) {
                for (Path directory : subdirectories) {
                    // Either lib/x86_64-linux-gnu/faketime or lib/faketime.
                    for (Path candidate : List.of(directory, directory.resolve("faketime"))) {
                        Path library = candidate.resolve("libfaketimeMT.so.1");
                        if (Files.isReadable(library)) {
                            return library;
                        }
                    }
                }
            }
        }
        return null;
    }

    /// Returns `program` configured to use this clock.
    Program applyTo(Program program) {
        return program.withEnvironment(Map.of(
                "LD_PRELOAD",
                library.toString(),
                "FAKETIME_TIMESTAMP_FILE",
                file.toString(),
                // Cache the offset for one second; otherwise every clock read would read the file.
                "FAKETIME_CACHE_DURATION",
                "1",
                "FAKETIME_DONT_FAKE_MONOTONIC",
                "1",
                // With this workaround enabled, timed waits in the JVM return too early.
                "FAKETIME_FORCE_MONOTONIC_FIX",
                "0"));
    }

    /// Sets the offset from real time, in seconds. The process picks it up within about a second.
    void setOffset(long seconds) throws IOException {
        Path temporary = file.resolveSibling(file.getFileName() + ".next");
        Files.writeString(temporary, String.format("%+d%n", seconds));
        Files.move(temporary, file, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
    }
}
