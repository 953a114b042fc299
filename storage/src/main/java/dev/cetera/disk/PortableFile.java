package dev.cetera.disk;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.channels.AsynchronousFileChannel;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;

/// A [DiskFile] for platforms without [Posix]. Both lock kinds use the JDK's record lock, which conflicts with other
/// Cetera processes and with etcd's WAL locks, but not with bbolt's flock. A process loses its record locks when it
/// closes any handle of the file, so no handle is closed before [#close].
///
/// Guarded by `this`. Uses a [RandomAccessFile], because an interrupt would close a channel.
final class PortableFile implements DiskFile {
    private static final int COPY_BUFFER_BYTES = 1 << 16;

    private final Path path;
    private final RandomAccessFile file;

    /// Used only to sync. On macOS a channel's `force` flushes the drive's cache (F_FULLFSYNC), which
    /// [java.io.FileDescriptor#sync] does not. This kind of channel forces on the calling thread and is not closed
    /// by an interrupt. It stays open as long as `file`, because closing it drops the locks.
    private final AsynchronousFileChannel syncChannel;

    private PortableFile(Path path, RandomAccessFile file, AsynchronousFileChannel syncChannel) {
        this.syncChannel = syncChannel;
        this.path = path;
        this.file = file;
    }

    static PortableFile open(Path path, OpenMode mode) throws IOException {
        boolean exists = Files.exists(path);
        switch (mode) {
            case READ, WRITE -> {
                if (!exists) {
                    throw new NoSuchFileException(path.toString());
                }
            }
            case CREATE -> {
                if (!exists) {
                    create(path);
                }
            }
            case CREATE_NEW -> {
                if (exists) {
                    throw new FileAlreadyExistsException(path.toString());
                }
                create(path);
            }
        }
        var file = new RandomAccessFile(path.toFile(), mode == OpenMode.READ ? "r" : "rw");
        try {
            var access = mode == OpenMode.READ ? StandardOpenOption.READ : StandardOpenOption.WRITE;
            return new PortableFile(path, file, AsynchronousFileChannel.open(path, access));
        } catch (IOException | RuntimeException e) {
            try (file) {
                throw e;
            }
        }
    }

    private static void create(Path path) throws IOException {
        Files.createFile(path, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
    }

    @Override
    public Path path() {
        return path;
    }

    @Override
    public synchronized long size() throws IOException {
        return file.length();
    }

    @Override
    public synchronized int read(ByteBuffer dst, long position) throws IOException {
        int requestedBytes = dst.remaining();
        var buffer = new byte[Math.min(requestedBytes, COPY_BUFFER_BYTES)];
        file.seek(position);
        while (dst.hasRemaining()) {
            int count = file.read(buffer, 0, Math.min(dst.remaining(), buffer.length));
            if (count < 0) {
                break;
            }
            dst.put(buffer, 0, count);
        }
        int read = requestedBytes - dst.remaining();
        return read == 0 && requestedBytes > 0 ? -1 : read;
    }

    @Override
    public synchronized void write(ByteBuffer src, long position) throws IOException {
        var buffer = new byte[Math.min(src.remaining(), COPY_BUFFER_BYTES)];
        file.seek(position);
        while (src.hasRemaining()) {
            int length = Math.min(src.remaining(), buffer.length);
            src.get(buffer, 0, length);
            try {
                file.write(buffer, 0, length);
            } catch (IOException e) {
                throw translate(e);
            }
        }
    }

    /// Converts a disk-full error to [DiskFullException]. The JDK identifies that error only by its message.
    private IOException translate(IOException e) {
        var text = String.valueOf(e.getMessage());
        if (!text.contains("No space left on device") && !text.contains("quota exceeded")) {
            return e;
        }
        var diskFullError = new DiskFullException(path, text);
        diskFullError.initCause(e);
        return diskFullError;
    }

    @Override
    public synchronized void truncate(long size) throws IOException {
        file.setLength(size);
    }

    @Override
    public synchronized void allocate(long size) throws IOException {
        if (file.length() < size) {
            file.setLength(size);
        }
    }

    @Override
    public synchronized void sync() throws IOException {
        syncChannel.force(true);
    }

    @Override
    public synchronized boolean tryLock(LockKind kind) throws IOException {
        try {
            return file.getChannel().tryLock() != null;
        } catch (OverlappingFileLockException e) {
            return false;
        }
    }

    @Override
    public synchronized MemorySegment map(long length, Arena arena) throws IOException {
        // Mapping needs a channel, and a pending interrupt would make the channel close the file.
        boolean interrupted = Thread.interrupted();
        try {
            return file.getChannel().map(FileChannel.MapMode.READ_ONLY, 0, length, arena);
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    @Override
    public synchronized void close() throws IOException {
        try (syncChannel) {
            file.close();
        }
    }
}
