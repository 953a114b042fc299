package dev.cetera.ctl.backup.store;

import dev.cetera.disk.DiskFile;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;

/// Streams on a [DiskFile]. Closing one leaves the file open.
public final class FileStreams {
    private static final int BUFFER_BYTES = 1 << 16;

    private FileStreams() {}

    /// Reads the bytes from `start` to just before `end`, or to the end of the file.
    public static InputStream input(DiskFile file, long start, long end) {
        var unbuffered = new InputStream() {
            private long position = start;

            @Override
            public int read() throws IOException {
                var singleByte = new byte[1];
                return read(singleByte, 0, 1) < 0 ? -1 : singleByte[0] & 0xff;
            }

            @Override
            public int read(byte[] buffer, int offset, int length) throws IOException {
                if (position >= end) {
                    return -1;
                }
                int count =
                        file.read(ByteBuffer.wrap(buffer, offset, (int) Math.min(length, end - position)), position);
                position += Math.max(0, count);
                return count;
            }
        };
        return new BufferedInputStream(unbuffered, BUFFER_BYTES);
    }

    /// Passes a stream that writes from `start` on to `content`, and returns the position after its bytes.
    public static long write(DiskFile file, long start, ObjectStore.Content content) throws IOException {
        var unbuffered = new OutputStream() {
            long position = start;

            @Override
            public void write(int value) throws IOException {
                write(new byte[] {(byte) value}, 0, 1);
            }

            @Override
            public void write(byte[] bytes, int offset, int length) throws IOException {
                if (Thread.currentThread().isInterrupted()) {
                    throw new InterruptedIOException("interrupted");
                }
                file.write(ByteBuffer.wrap(bytes, offset, length), position);
                position += length;
            }
        };
        var out = new BufferedOutputStream(unbuffered, BUFFER_BYTES);
        content.writeTo(out);
        out.flush();
        return unbuffered.position;
    }
}
