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
    private static final Boolean DONE = true;

    private static final int COPY_BUFFER_BYTES = 1 << 18;

    /// Disposes of the descriptor of a writable file when the file is closed and has no live mappings.
    interface Closing {
        void close(int fd, Path path) throws IOException;
    }

    private final Path path;
    private final Closing closing;

    /// The scopes of the file's mappings. A mapping can outlive the descriptor, and the file must then not be
    /// truncated.
    private final Queue<MemorySegment.Scope> mappings = new ConcurrentLinkedQueue<>();

    private final ReentrantReadWriteLock closeLock = new ReentrantReadWriteLock();
    private int fd;

    private PosixFile(Path path, int fd, Closing closing) {
        this.path = path;
        this.closing = closing;
        this.fd = fd;
    }

    static PosixFile open(Path path, OpenMode mode, Closing closing) throws IOException {
        int flags = switch (mode) {
            case READ -> Posix.O_RDONLY;
            case WRITE -> Posix.O_RDWR;
            case CREATE -> Posix.O_RDWR | Posix.O_CREAT;
            case CREATE_NEW -> Posix.O_RDWR | Posix.O_CREAT | Posix.O_EXCL;
        };
        return new PosixFile(path, Posix.open(path, flags), mode == OpenMode.READ ? Posix::close : closing);
    }

    @FunctionalInterface
    private interface Operation<T> {
        T on(int fd) throws IOException;
    }

    private <T> T withDescriptor(Operation<T> operation) throws IOException {
        closeLock.readLock().lock();
        try {
            if (fd < 0) {
                throw new ClosedChannelException();
            }
            return operation.on(fd);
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
        return withDescriptor(open -> Posix.size(open, path));
    }

    @Override
    public int read(ByteBuffer dst, long position) throws IOException {
        return withDescriptor(open -> {
            int wanted = dst.remaining();
            while (dst.hasRemaining()) {
                int got = readSome(open, dst, position + wanted - dst.remaining());
                if (got == 0) {
                    break;
                }
            }
            int read = wanted - dst.remaining();
            return read == 0 && wanted > 0 ? -1 : read;
        });
    }

    private int readSome(int open, ByteBuffer dst, long position) throws IOException {
        if (dst.isDirect()) {
            int got = Posix.read(open, MemorySegment.ofBuffer(dst), position, path);
            dst.position(dst.position() + got);
            return got;
        }
        // The garbage collector can move heap arrays, so copy through a native buffer.
        try (var arena = Arena.ofConfined()) {
            var buffer = arena.allocate(Math.min(dst.remaining(), COPY_BUFFER_BYTES));
            int got = Posix.read(open, buffer, position, path);
            dst.put(buffer.asSlice(0, got).asByteBuffer());
            return got;
        }
    }

    @Override
    public void write(ByteBuffer src, long position) throws IOException {
        withDescriptor(open -> {
            if (src.isDirect()) {
                Posix.write(open, MemorySegment.ofBuffer(src), position, path);
                src.position(src.limit());
                return DONE;
            }
            try (var arena = Arena.ofConfined()) {
                var buffer = arena.allocate(Math.min(src.remaining(), COPY_BUFFER_BYTES));
                for (long at = position; src.hasRemaining(); ) {
                    int length = Math.min(src.remaining(), COPY_BUFFER_BYTES);
                    MemorySegment.copy(MemorySegment.ofBuffer(src), 0, buffer, 0, length);
                    Posix.write(open, buffer.asSlice(0, length), at, path);
                    src.position(src.position() + length);
                    at += length;
                }
            }
            return DONE;
        });
    }

    @Override
    public void truncate(long size) throws IOException {
        withDescriptor(open -> {
            Posix.truncate(open, size, path);
            return DONE;
        });
    }

    @Override
    public void allocate(long size) throws IOException {
        withDescriptor(open -> {
            if (!Posix.allocate(open, size, path) && Posix.size(open, path) < size) {
                Posix.truncate(open, size, path);
            }
            return DONE;
        });
    }

    @Override
    public void sync() throws IOException {
        withDescriptor(open -> {
            Posix.syncData(open, path);
            return DONE;
        });
    }

    @Override
    public boolean tryLock(LockKind kind) throws IOException {
        return withDescriptor(open -> Posix.tryLock(open, kind, path));
    }

    @Override
    public MemorySegment map(long length, Arena arena) throws IOException {
        return withDescriptor(open -> {
            mappings.removeIf(scope -> !scope.isAlive());
            mappings.add(arena.scope());
            return Posix.map(open, length, arena, path);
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
                int open = fd;
                fd = -1;
                if (mappings.stream().anyMatch(MemorySegment.Scope::isAlive)) {
                    Posix.close(open, path);
                } else {
                    if (!mappings.isEmpty()) {
                        Posix.releaseFlock(open); // the Unmapper may not have finished
                    }
                    closing.close(open, path);
                }
            }
        } finally {
            closeLock.writeLock().unlock();
        }
    }
}
