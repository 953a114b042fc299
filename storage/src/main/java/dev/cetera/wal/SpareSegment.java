package dev.cetera.wal;

import dev.cetera.disk.Disk;
import dev.cetera.disk.DiskFile;
import dev.cetera.disk.OpenMode;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/// Prepares the next segment file, which is empty, preallocated and locked. Names alternate between `0.tmp` and
/// `1.tmp`, so that a new file can be created before the previous one is renamed. Guarded by `this`: one thread may
/// prepare the file and another may take it.
final class SpareSegment implements Closeable {
    record Prepared(Path path, DiskFile file) {}

    private final Disk disk;
    private final Path dir;
    private final long bytes;
    private @Nullable Prepared prepared;
    private int createdCount;
    private boolean closed;

    SpareSegment(Disk disk, Path dir, long bytes) {
        this.disk = disk;
        this.dir = dir;
        this.bytes = bytes;
    }

    synchronized void prepare() throws IOException {
        if (prepared == null && !closed) {
            prepared = create();
        }
    }

    /// Returns the prepared file, or creates one if there is none. The caller takes ownership.
    synchronized Prepared take() throws IOException {
        var segment = prepared == null ? create() : prepared;
        prepared = null;
        return segment;
    }

    /// Deletes the prepared file if it was not taken.
    @Override
    public synchronized void close() throws IOException {
        closed = true;
        var unused = prepared;
        prepared = null;
        if (unused != null) {
            try (var _ = unused.file()) {
                disk.delete(unused.path());
            }
        }
    }

    private Prepared create() throws IOException {
        var path = dir.resolve(createdCount % 2 + ".tmp");
        // A crash may have left a file of this name, with arbitrary contents and length.
        var file = Segment.openLocked(disk, path, OpenMode.CREATE);
        try {
            file.truncate(0);
            file.allocate(bytes);
        } catch (IOException | RuntimeException e) {
            try (file) {
                disk.delete(path);
                throw e;
            }
        }
        createdCount++;
        return new Prepared(path, file);
    }
}
