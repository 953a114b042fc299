package dev.cetera.disk;

import java.io.BufferedInputStream;
import java.io.FileDescriptor;
import java.io.FileInputStream;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedByInterruptException;
import java.nio.channels.FileChannel;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/// Blocking I/O on an inherited descriptor, which may be in non-blocking mode. That mode is shared with other
/// processes, so it is not changed.
///
/// The JDK's streams fail on EAGAIN without reporting how much they have written. A channel reports it, but an
/// interrupt closes it. The channels here therefore leave the descriptor open, and are replaced. Thread-safe.
public final class StandardStream {
    private static final int BUFFER_BYTES = 1 << 16;
    private static final long MIN_PAUSE_NANOS = 50_000;
    private static final long MAX_PAUSE_NANOS = 20_000_000;

    private final FileDescriptor descriptor;

    /// Allocated in advance, so that a lack of direct memory can still be logged.
    private final ByteBuffer buffer = ByteBuffer.allocateDirect(BUFFER_BYTES);

    private @Nullable FileChannel channel;
    private volatile @Nullable IOException failure;

    /// Wraps a descriptor for either [#input] or [#output].
    public StandardStream(FileDescriptor descriptor) {
        this.descriptor = descriptor;
    }

    /// Returns the last error, which a `PrintStream` would hide, or null.
    public @Nullable IOException failure() {
        return failure;
    }

    /// Returns a buffered stream.
    public InputStream input() {
        return new BufferedInputStream(new InputStream() {
            @Override
            public int read() throws IOException {
                var bytes = new byte[1];
                return read(bytes, 0, 1) < 0 ? -1 : bytes[0] & 0xff;
            }

            @Override
            public int read(byte[] bytes, int offset, int length) throws IOException {
                return length == 0 ? 0 : readSome(bytes, offset, length);
            }

            @Override
            public int available() throws IOException {
                return unclosableInput().available();
            }
        });
    }

    /// Returns an unbuffered stream.
    public OutputStream output() {
        return new OutputStream() {
            @Override
            public void write(int value) throws IOException {
                writeAll(new byte[] {(byte) value}, 0, 1);
            }

            @Override
            public void write(byte[] bytes, int offset, int length) throws IOException {
                writeAll(bytes, offset, length);
            }
        };
    }

    private synchronized int readSome(byte[] bytes, int offset, int length) throws IOException {
        buffer.clear().limit(Math.min(length, BUFFER_BYTES));
        int count = transfer(true);
        buffer.get(0, bytes, offset, buffer.position());
        return count;
    }

    private synchronized void writeAll(byte[] bytes, int offset, int length) throws IOException {
        int written = 0;
        while (written < length) {
            int count = Math.min(length - written, BUFFER_BYTES);
            buffer.clear().put(bytes, offset + written, count).flip();
            written += transfer(false);
        }
    }

    /// Waits until some bytes of the buffer have passed, and returns their number, or -1 at the end of the input.
    private int transfer(boolean isRead) throws IOException {
        boolean interrupted = false;
        try {
            for (long pause = MIN_PAUSE_NANOS; ; pause = Math.min(2 * pause, MAX_PAUSE_NANOS)) {
                interrupted |= Thread.interrupted();
                if (channel == null || !channel.isOpen()) {
                    channel = isRead ? unclosableInput().getChannel() : writeChannel();
                }
                int count;
                try {
                    count = isRead ? channel.read(buffer) : channel.write(buffer);
                } catch (ClosedByInterruptException _) {
                    count = buffer.position();
                }
                if (count != 0) {
                    return count;
                }
                LockSupport.parkNanos(pause);
            }
        } catch (IOException e) {
            failure = e;
            throw e;
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    private FileInputStream unclosableInput() {
        return new FileInputStream(descriptor) {
            @Override
            public void close() {}
        };
    }

    private FileChannel writeChannel() {
        return new FileOutputStream(descriptor) {
            @Override
            public void close() {}
        }.getChannel();
    }
}
