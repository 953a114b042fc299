package dev.cetera.disk;

import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.stream.Stream;

/// A disk of real files that are never synced, so that benchmarks measure the program and the operating system rather
/// than the device. Closing it deletes the files and their directory.
public final class NoSyncDisk extends ForwardingDisk implements Closeable {
    private final Path directory = Files.createTempDirectory("cetera-bench-");

    public NoSyncDisk() throws IOException {
        super(new UnsyncedDisk(Disk.real()));
    }

    /// A directory for the files.
    public Path directory() {
        return directory;
    }

    @Override
    public void close() throws IOException {
        try (Stream<Path> paths = Files.walk(directory)) {
            for (var path : paths.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(path);
            }
        }
    }
}
