package dev.cetera.bolt;

import dev.cetera.disk.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/// Coalesces adjacent pages in a buffer, so that a commit needs only a few large writes. Guarded by the write lock of
/// [Bolt].
final class PageWriter {
    /// Larger writes are no faster. A page run that exceeds this size gets a temporary buffer.
    private static final int BUFFER_BYTES = 1 << 20;

    private static final byte[] ZEROS = new byte[4096];

    private final DiskFile file;
    private final int bufferBytes;
    private ByteBuffer buffer = ByteBuffer.allocateDirect(0);
    private long start;
    private int used;
    private int reserved;

    PageWriter(DiskFile file) {
        this(file, BUFFER_BYTES);
    }

    PageWriter(DiskFile file, int bufferBytes) {
        this.file = file;
        this.bufferBytes = bufferBytes;
    }

    /// Reserves buffer space for the pages at a file position. The caller fills the returned little-endian buffer
    /// from its current position and then calls [#written].
    ByteBuffer reserve(long position, long bytes) throws IOException {
        reserved = Math.toIntExact(bytes);
        if (used > 0 && (position != start + used || used + bytes > buffer.capacity())) {
            flush();
        }
        if (buffer.capacity() < used + reserved) {
            buffer = ByteBuffer.allocateDirect(Math.max(bufferBytes, reserved)).order(ByteOrder.LITTLE_ENDIAN);
        }
        if (used == 0) {
            start = position;
        }
        buffer.clear().position(used);
        return buffer;
    }

    /// Completes the reservation, padding it with zeros from the buffer's position on.
    void written() {
        int end = used + reserved;
        while (buffer.position() < end) {
            buffer.put(ZEROS, 0, Math.min(ZEROS.length, end - buffer.position()));
        }
        used = end;
    }

    void flush() throws IOException {
        if (used > 0) {
            buffer.position(0).limit(used);
            used = 0;
            file.write(buffer, start);
        }
        if (buffer.capacity() > bufferBytes) {
            buffer = ByteBuffer.allocateDirect(0);
        }
    }

    /// Discards the unflushed pages.
    void reset() {
        used = 0;
    }
}
