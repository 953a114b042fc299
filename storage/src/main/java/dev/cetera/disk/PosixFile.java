package dev.cetera.disk;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.file.Path;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.locks.ReentrantReadWriteLock;

/// A [DiskFile] on Linux. An interrupt neither closes the file nor aborts an operation.
///
/// Operations hold the read lock of `closeLock` and [#close] holds its write lock, because a closed descriptor's number
/// can be reused for another file immediately.
final class PosixFile implements DiskFile {
    /// Mode 0600.
    static final int OWNER_ONLY = 0x180;

    /// The result of an operation that returns nothing.
    private static final Boolean NO_RESULT = true;

    private static final int COPY_BUFFER_BYTES = 1 << 18;

    /// Disposes of the descriptor of a writable file when the file is closed and has no live mappings.
    interface DescriptorCloser {
        void close(int fd, Path path) throws IOException;
    }

    private final Path path;
    private final DescriptorCloser closer;

    /// The scopes of the file's mappings. A mapping can outlive the descriptor, and the file must then not be
    /// truncated.
    private final Queue<MemorySegment.Scope> mappings = new ConcurrentLinkedQueue<>();

    private final ReentrantReadWriteLock closeLock = new ReentrantReadWriteLock();
    private int fd;

    private PosixFile(Path path, int fd, DescriptorCloser closer) {
        this.path = path;
        this.closer = closer;
        this.fd = fd;
    }

    static PosixFile open(Path path, OpenMode mode, DescriptorCloser closer) throws IOException {
        int flags = switch (mode) {
            case READ -> Posix.O_RDONLY;
            case WRITE -> Posix.O_RDWR;
            case CREATE -> Posix.O_RDWR | Posix.O_CREAT;
            case CREATE_NEW -> Posix.O_RDWR | Posix.O_CREAT | Posix.O_EXCL;
        };
        return new PosixFile(path, Posix.open(path, flags), mode == OpenMode.READ ? Posix::close : closer);
    }

    @FunctionalInterface
    private interface Operation<T> {
        T apply(int fd) throws IOException;
    }

    private <T> T withDescriptor(Operation<T> operation) throws IOException {
        closeLock.readLock().lock();
        try {
            if (fd < 0) {
                throw new ClosedChannelException();
            }
            return operation.apply(fd);
        } finally {
            closeLock.readLock().unlock();
        }
    }

    @Override
    public Path path() {
        return path;
    }

    @Override
    public long size() throws IOException {
        return withDescriptor(descriptor -> Posix.size(descriptor, path));
    }

    @Override
    public int read(ByteBuffer dst, long position) throws IOException {
        return withDescriptor(descriptor -> {
            int requestedBytes = dst.remaining();
            while (dst.hasRemaining()) {
                int count = readOnce(descriptor, dst, position + requestedBytes - dst.remaining());
                if (count == 0) {
                    break;
                }
            }
            int read = requestedBytes - dst.remaining();
            return read == 0 && requestedBytes > 0 ? -1 : read;
        });
    }

    private int readOnce(int descriptor, ByteBuffer dst, long position) throws IOException {
        if (dst.isDirect()) {
            int count = Posix.read(descriptor, MemorySegment.ofBuffer(dst), position, path);
            dst.position(dst.position() + count);
            return count;
        }
        // The garbage collector can move heap arrays, so copy through a native buffer.
        try (var arena = Arena.ofConfined()) {
            var buffer = arena.allocate(Math.min(dst.remaining(), COPY_BUFFER_BYTES));
            int count = Posix.read(descriptor, buffer, position, path);
            dst.put(buffer.asSlice(0, count).asByteBuffer());
            return count;
        }
    }

    @Override
    public void write(ByteBuffer src, long position) throws IOException {
        withDescriptor(descriptor -> {
            if (src.isDirect()) {
                Posix.write(descriptor, MemorySegment.ofBuffer(src), position, path);
                src.position(src.limit());
                return NO_RESULT;
            }
            try (var arena = Arena.ofConfined()) {
                var buffer = arena.allocate(Math.min(src.remaining(), COPY_BUFFER_BYTES));
                for (long offset = position; src.hasRemaining(); ) {
                    int length = Math.min(src.remaining(), COPY_BUFFER_BYTES);
                    MemorySegment.copy(MemorySegment.ofBuffer(src), 0, buffer, 0, length);
                    Posix.write(descriptor, buffer.asSlice(0, length), offset, path);
                    src.position(src.position() + length);
                    offset += length;
                }
            }
            return NO_RESULT;
        });
    }

    @Override
    public void truncate(long size) throws IOException {
        withDescriptor(descriptor -> {
            Posix.truncate(descriptor, size, path);
            return NO_RESULT;
        });
    }

    @Override
    public void allocate(long size) throws IOException {
        withDescriptor(descriptor -> {
            if (!Posix.allocate(descriptor, size, path) && Posix.size(descriptor, path) < size) {
                Posix.truncate(descriptor, size, path);
            }
            return NO_RESULT;
        });
    }

    @Override
    public void sync() throws IOException {
        withDescriptor(descriptor -> {
            Posix.syncData(descriptor, path);
            return NO_RESULT;
        });
    }

    @Override
    public boolean tryLock(LockKind kind) throws IOException {
        return withDescriptor(descriptor -> Posix.tryLock(descriptor, kind, path));
    }

    @Override
    public MemorySegment map(long length, Arena arena) throws IOException {
        return withDescriptor(descriptor -> {
            mappings.removeIf(scope -> !scope.isAlive());
            mappings.add(arena.scope());
            return Posix.map(descriptor, length, arena, path);
        });
    }

    @Override
    public MemorySegment mapWithoutReadahead(long length, Arena arena) throws IOException {
        var mapping = map(length, arena);
        Posix.adviseRandom(mapping);
        return mapping;
    }

    @Override
    public void close() throws IOException {
        closeLock.writeLock().lock();
        try {
            if (fd >= 0) {
                int descriptor = fd;
                fd = -1;
                if (mappings.stream().anyMatch(MemorySegment.Scope::isAlive)) {
                    Posix.close(descriptor, path);
                } else {
                    if (!mappings.isEmpty()) {
                        Posix.releaseFlock(descriptor); // the Unmapper may not have finished
                    }
                    closer.close(descriptor, path);
                }
            }
        } finally {
            closeLock.writeLock().unlock();
        }
    }
}
