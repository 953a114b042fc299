package dev.cetera.bolt;

import dev.cetera.disk.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/// Coalesces adjacent pages in a buffer, so that a commit needs only a few large writes. Guarded by the write lock of
/// [Bolt].
final class PageWriter {
    /// Larger writes are no faster. A page run that exceeds this size enlarges the buffer.
    private static final int BUFFER_BYTES = 1 << 20;

    /// A buffer up to this size is kept, which suffices for a leaf under the default request limit. A dropped one stays
    /// in memory until a garbage collection, so one for each commit can exhaust a small container.
    private static final int MAX_RETAINED_BYTES = 8 << 20;

    private static final byte[] ZEROS = new byte[4096];

    private final DiskFile file;
    private final int bufferBytes;
    private ByteBuffer buffer = ByteBuffer.allocateDirect(0);
    private long start;
    private int usedBytes;
    private int reservedBytes;

    PageWriter(DiskFile file) {
        this(file, BUFFER_BYTES);
    }

    PageWriter(DiskFile file, int bufferBytes) {
        this.file = file;
        this.bufferBytes = bufferBytes;
    }

    /// Reserves buffer space for the pages at a file position. The caller fills the returned little-endian buffer
    /// from its current position and then calls [#finishReservation].
    ByteBuffer reserve(long position, long bytes) throws IOException {
        reservedBytes = Math.toIntExact(bytes);
        if (usedBytes > 0 && (position != start + usedBytes || usedBytes + bytes > bufferBytes)) {
            writeBuffer();
        }
        if (buffer.capacity() < usedBytes + reservedBytes) {
            buffer = ByteBuffer.allocateDirect(Math.ceilDiv(reservedBytes, bufferBytes) * bufferBytes)
                    .order(ByteOrder.LITTLE_ENDIAN);
        }
        if (usedBytes == 0) {
            start = position;
        }
        buffer.clear().position(usedBytes);
        return buffer;
    }

    /// Completes the reservation, padding it with zeros from the buffer's position on.
    void finishReservation() {
        int end = usedBytes + reservedBytes;
        while (buffer.position() < end) {
            buffer.put(ZEROS, 0, Math.min(ZEROS.length, end - buffer.position()));
        }
        usedBytes = end;
    }

    private void writeBuffer() throws IOException {
        if (usedBytes > 0) {
            buffer.position(0).limit(usedBytes);
            usedBytes = 0;
            file.write(buffer, start);
        }
    }

    /// Writes the remaining pages, and drops an oversized buffer.
    void flush() throws IOException {
        writeBuffer();
        if (buffer.capacity() > MAX_RETAINED_BYTES) {
            buffer = ByteBuffer.allocateDirect(0);
        }
    }

    /// Discards the unflushed pages.
    void reset() {
        usedBytes = 0;
    }
}
