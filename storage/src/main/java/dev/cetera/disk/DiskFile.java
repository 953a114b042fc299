package dev.cetera.disk;

import java.io.Closeable;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.file.Path;

/// An open file. Positions and sizes are in bytes. Reads may come from any thread; writes from one at a time.
public interface DiskFile extends Closeable {
    Path path();

    long size() throws IOException;

    /// Reads until `dst` is full or the file ends.
    ///
    /// @return the number of bytes read, or -1 at the end of the file
    int read(ByteBuffer dst, long position) throws IOException;

    /// Writes all of `src`. Nothing is durable before [#sync].
    void write(ByteBuffer src, long position) throws IOException;

    /// Sets the file's length, truncating it or extending it with zeros.
    void truncate(long size) throws IOException;

    /// Preallocates zeroed blocks up to `size`. The file becomes at least that long.
    void allocate(long size) throws IOException;

    /// Makes all written data and the file size durable (fdatasync). After an error the on-disk state is unknown:
    /// the caller must stop using the file and must not retry.
    void sync() throws IOException;

    /// Acquires a lock that is held until the file is closed.
    ///
    /// @return false if another open file holds the lock
    boolean tryLock(LockKind kind) throws IOException;

    /// Maps the first `length` bytes read-only for the lifetime of `arena`. Later writes are visible through the
    /// mapping. Bytes beyond the end of the file must not be accessed.
    MemorySegment map(long length, Arena arena) throws IOException;

    /// Like [#map], but a page fault reads only its own page, if the system supports that.
    default MemorySegment mapWithoutReadahead(long length, Arena arena) throws IOException {
        return map(length, arena);
    }

    @Override
    void close() throws IOException;
}
