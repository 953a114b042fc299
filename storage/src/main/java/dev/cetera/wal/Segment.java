package dev.cetera.wal;

import dev.cetera.disk.Disk;
import dev.cetera.disk.DiskFile;
import dev.cetera.disk.LockKind;
import dev.cetera.disk.OpenMode;
import java.io.IOException;
import java.nio.file.Path;

/// An open segment file. It is locked if it is open for writing.
record Segment(SegmentName name, DiskFile file) {
    /// Opens and locks a file. Fails if another process holds the lock.
    static DiskFile openLocked(Disk disk, Path path, OpenMode mode) throws IOException {
        var file = disk.open(path, mode);
        try {
            if (!file.tryLock(LockKind.RECORD)) {
                throw new IOException("fileutil: file already locked (" + path + ")");
            }
            return file;
        } catch (IOException | RuntimeException e) {
            try (file) {
                throw e;
            }
        }
    }
}
