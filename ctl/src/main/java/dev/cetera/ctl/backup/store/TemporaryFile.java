package dev.cetera.ctl.backup.store;

import dev.cetera.disk.Disk;
import dev.cetera.disk.DiskFile;
import dev.cetera.disk.ForwardingDisk;
import dev.cetera.disk.IoErrors;
import dev.cetera.disk.OpenMode;
import dev.cetera.disk.UnsyncedDisk;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.UUID;

/// An unlinked file for unencrypted data, of which no process exit leaves anything behind. It is never synced. Confined
/// to one thread.
public final class TemporaryFile implements Closeable {
    private final Disk disk;
    private final DiskFile file;

    public TemporaryFile(Disk disk, Path directory) throws IOException {
        var path = directory.resolve("ceteractl-" + UUID.randomUUID() + ".tmp");
        this.disk = disk;
        this.file = new UnsyncedDisk(disk).open(path, OpenMode.CREATE_NEW);
        try {
            disk.delete(path);
        } catch (IOException e) {
            file.close();
            throw e;
        }
    }

    /// Creates a file in the directory that `TMPDIR` selects. A failure names that variable.
    public static TemporaryFile inTmpDir(Disk disk, Path directory) throws IOException {
        try {
            return new TemporaryFile(disk, directory);
        } catch (IOException e) {
            throw IoErrors.ofTemporaryFile(e);
        }
    }

    public DiskFile file() {
        return file;
    }

    /// Returns the file under a name for messages. Closing the result has no effect.
    public DiskFile withName(Path name) {
        return new ForwardingDisk.ForwardingFile(file) {
            @Override
            public Path path() {
                return name;
            }

            @Override
            public void close() {}
        };
    }

    /// Returns a disk on which `name` opens this file.
    public Disk asDisk(Path name) {
        return new ForwardingDisk(disk) {
            @Override
            public DiskFile open(Path path, OpenMode mode) throws IOException {
                return path.equals(name) ? withName(name) : super.open(path, mode);
            }
        };
    }

    @Override
    public void close() throws IOException {
        file.close();
    }
}
