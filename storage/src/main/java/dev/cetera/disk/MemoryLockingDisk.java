package dev.cetera.disk;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/// A real disk whose mappings are locked in memory until they are unmapped. A mapping that cannot be locked is used
/// unlocked. Thread-safe.
public final class MemoryLockingDisk extends ForwardingDisk {
    private final Consumer<IOException> errorHandler;
    private final AtomicBoolean failing = new AtomicBoolean();

    /// Wraps a disk.
    ///
    /// @param errorHandler called for the first of consecutive failures
    public MemoryLockingDisk(Disk disk, Consumer<IOException> errorHandler) {
        super(disk);
        this.errorHandler = errorHandler;
    }

    @Override
    public DiskFile open(Path path, OpenMode mode) throws IOException {
        return new ForwardingFile(super.open(path, mode)) {
            @Override
            public MemorySegment map(long length, Arena arena) throws IOException {
                var mapping = super.map(length, arena);
                lock(mapping, path);
                return mapping;
            }
        };
    }

    private void lock(MemorySegment mapping, Path path) {
        try {
            if (!Posix.AVAILABLE) {
                throw new IOException("mlock is supported only on Linux");
            }
            Posix.lockInMemory(mapping, path);
            failing.set(false);
        } catch (IOException e) {
            if (!failing.getAndSet(true)) {
                errorHandler.accept(e);
            }
        }
    }
}
