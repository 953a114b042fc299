package dev.cetera.disk;

import java.io.IOException;
import java.nio.file.Path;

/// A disk that skips every sync. What was written survives the end of the process, but not a power loss or a kernel
/// crash. As thread-safe as the disk that it wraps.
public final class UnsyncedDisk extends ForwardingDisk {
    public UnsyncedDisk(Disk disk) {
        super(disk);
    }

    @Override
    public DiskFile open(Path path, OpenMode mode) throws IOException {
        return new ForwardingFile(super.open(path, mode)) {
            @Override
            public void sync() {}
        };
    }

    @Override
    public void syncDirectory(Path directory) {}
}
