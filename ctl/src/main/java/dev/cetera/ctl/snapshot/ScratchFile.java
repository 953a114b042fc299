package dev.cetera.ctl.snapshot;

import dev.cetera.disk.IoErrors;
import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// A list of byte strings that spills into an unlinked file, so that the heap does not grow with it. A short list needs
/// no writable directory. Confined to one thread.
public final class ScratchFile implements Closeable {
    private static final int BUFFER_BYTES = 1 << 20;
    private static final int WINDOW_BYTES = 1 << 16;

    /// Receives the records in order.
    public interface Visitor {
        void accept(byte[] record) throws IOException;
    }

    private final Path directory;
    private final ByteBuffer buffer = ByteBuffer.allocate(BUFFER_BYTES);
    private @Nullable FileChannel file;

    /// The length of the file. The buffer holds the whole records after it.
    private long spilledBytes;

    public ScratchFile(Path directory) {
        this.directory = directory;
    }

    /// Appends a record and returns its offset.
    public long add(byte[] record) throws IOException {
        long offset = spilledBytes + buffer.position();
        int bytes = Integer.BYTES + record.length;
        if (bytes > buffer.remaining()) {
            spill(buffer.flip());
            buffer.clear();
        }
        if (bytes > buffer.remaining()) {
            spill(ByteBuffer.allocate(bytes).putInt(record.length).put(record).flip());
        } else {
            buffer.putInt(record.length).put(record);
        }
        return offset;
    }

    public byte[] get(long offset) throws IOException {
        return read(
                offset + Integer.BYTES,
                ByteBuffer.wrap(read(offset, Integer.BYTES)).getInt());
    }

    public void forEach(Visitor visitor) throws IOException {
        var reader = reader();
        for (var record = reader.next(); record != null; record = reader.next()) {
            visitor.accept(record);
        }
    }

    /// Returns a reader at the first record. It is invalid after [#clear].
    public Reader reader() {
        return new Reader();
    }

    /// Reads the records in order, many with one system call.
    public final class Reader {
        /// The bytes of the file from `offset` on that have been read ahead.
        private ByteBuffer window = ByteBuffer.allocate(0);

        private long offset;

        private Reader() {}

        /// Returns null after the last record.
        public byte @Nullable [] next() throws IOException {
            if (offset == spilledBytes + buffer.position()) {
                return null;
            }
            if (!hasWholeRecord() && offset < spilledBytes) {
                window = ByteBuffer.wrap(read(offset, (int) Math.min(WINDOW_BYTES, spilledBytes - offset)));
            }
            byte[] record;
            if (hasWholeRecord()) {
                record = new byte[window.getInt()];
                window.get(record);
            } else {
                record = get(offset);
                window.limit(0);
            }
            offset += Integer.BYTES + record.length;
            return record;
        }

        private boolean hasWholeRecord() {
            return window.remaining() >= Integer.BYTES
                    && window.getInt(window.position()) <= window.remaining() - Integer.BYTES;
        }
    }

    public void clear() {
        spilledBytes = 0;
        buffer.clear();
    }

    private byte[] read(long offset, int length) throws IOException {
        var bytes = ByteBuffer.allocate(length);
        if (offset >= spilledBytes) {
            buffer.get((int) (offset - spilledBytes), bytes.array());
            return bytes.array();
        }
        while (bytes.hasRemaining()) {
            if (Objects.requireNonNull(file).read(bytes, offset + bytes.position()) < 0) {
                throw new EOFException("a temporary file in " + directory + " was truncated");
            }
        }
        return bytes.array();
    }

    private void spill(ByteBuffer bytes) throws IOException {
        try {
            append(bytes);
        } catch (IOException e) {
            throw IoErrors.ofTemporaryFile(e);
        }
    }

    private void append(ByteBuffer bytes) throws IOException {
        if (file == null) {
            file = FileChannel.open(
                    Files.createTempFile(directory, "ceteractl-", ".tmp"),
                    StandardOpenOption.READ,
                    StandardOpenOption.WRITE,
                    StandardOpenOption.DELETE_ON_CLOSE);
        }
        while (bytes.hasRemaining()) {
            spilledBytes += file.write(bytes, spilledBytes);
        }
    }

    @Override
    public void close() throws IOException {
        if (file != null) {
            file.close();
        }
    }
}
