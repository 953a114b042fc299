package dev.cetera.ctl.past;

import dev.cetera.ctl.backup.store.FileStreams;
import dev.cetera.ctl.backup.store.TemporaryFile;
import dev.cetera.disk.Disk;
import dev.cetera.disk.IoErrors;
import java.io.Closeable;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.PriorityQueue;
import org.jspecify.annotations.Nullable;

/// An external merge sort of records by key. Records of one key keep the order in which they were added. Its heap grows
/// with the square root of the input, and a small input needs no writable directory. Confined to one thread.
final class KeySorter implements Closeable {
    private static final int FIRST_RUN_BYTES = 4 << 20;

    /// Each run is longer than the last by the size of the buffer that the merge needs for it.
    private static final int RUN_GROWTH_BYTES = 1 << 16;

    /// A record is the length of its key, the length of its payload, the key and the payload.
    private static final int HEADER_BYTES = 2 * Integer.BYTES;

    /// Receives the records in order.
    interface Visitor {
        void accept(byte[] key, byte[] payload) throws IOException;
    }

    /// The position of a record in the buffer.
    private record Entry(int keyStart, int keyEnd, int end) {}

    private final Path scratch;
    private final int firstRunBytes;
    private final List<Entry> entries = new ArrayList<>();
    private final List<Long> runEnds = new ArrayList<>();
    private ByteBuffer buffer = ByteBuffer.allocate(0);
    private @Nullable TemporaryFile file;

    /// Creates an empty sorter.
    ///
    /// @param scratch a directory for a temporary file
    KeySorter(Path scratch) {
        this(scratch, FIRST_RUN_BYTES);
    }

    KeySorter(Path scratch, int firstRunBytes) {
        this.scratch = scratch;
        this.firstRunBytes = firstRunBytes;
    }

    void add(byte[] key, byte[] payload) throws IOException {
        int bytes = HEADER_BYTES + key.length + payload.length;
        if (bytes > buffer.remaining()) {
            spill();
            int runBytes = Math.max(bytes, Math.max(firstRunBytes, runEnds.size() * RUN_GROWTH_BYTES));
            buffer = runBytes > buffer.capacity() ? ByteBuffer.allocate(runBytes) : buffer.clear();
        }
        int keyStart = buffer.position() + HEADER_BYTES;
        buffer.putInt(key.length).putInt(payload.length).put(key).put(payload);
        entries.add(new Entry(keyStart, keyStart + key.length, buffer.position()));
    }

    /// Passes all records to `visitor`. Called once, after the last [#add].
    void forEach(Visitor visitor) throws IOException {
        if (file == null) {
            var bytes = sortBuffer();
            for (var entry : entries) {
                visitor.accept(
                        Arrays.copyOfRange(bytes, entry.keyStart, entry.keyEnd),
                        Arrays.copyOfRange(bytes, entry.keyEnd, entry.end));
            }
            return;
        }
        spill();
        var runs = new PriorityQueue<Run>();
        long start = 0;
        for (long end : runEnds) {
            var run = new Run(FileStreams.input(Objects.requireNonNull(file).file(), start, end), start, end);
            if (run.advance()) {
                runs.add(run);
            }
            start = end;
        }
        for (var run = runs.poll(); run != null; run = runs.poll()) {
            boolean hasMore;
            do {
                Meter.checkInterrupt();
                visitor.accept(run.key, run.read(run.payloadBytes));
                hasMore = run.advance();
            } while (hasMore && (runs.isEmpty() || run.compareTo(runs.element()) < 0));
            if (hasMore) {
                runs.add(run);
            }
        }
    }

    private byte[] sortBuffer() {
        var bytes = buffer.array();
        entries.sort((a, b) -> Arrays.compareUnsigned(bytes, a.keyStart, a.keyEnd, bytes, b.keyStart, b.keyEnd));
        return bytes;
    }

    private void spill() throws IOException {
        if (entries.isEmpty()) {
            return;
        }
        if (file == null) {
            file = TemporaryFile.inTmpDir(Disk.real(), scratch);
        }
        var bytes = sortBuffer();
        try {
            runEnds.add(FileStreams.write(file.file(), runEnds.isEmpty() ? 0 : runEnds.getLast(), out -> {
                for (var entry : entries) {
                    int start = entry.keyStart - HEADER_BYTES;
                    out.write(bytes, start, entry.end - start);
                }
            }));
        } catch (IOException e) {
            throw IoErrors.ofTemporaryFile(e);
        }
        entries.clear();
    }

    @Override
    public void close() throws IOException {
        if (file != null) {
            file.close();
        }
    }

    /// A sorted run in the file, positioned after the key of its current record. The payload is read only when it is
    /// that record's turn, so that many runs of large values fit the heap.
    private static final class Run implements Comparable<Run> {
        private final DataInputStream in;
        private final long end;
        private long position;
        private byte[] key = {};
        private int payloadBytes;

        Run(InputStream in, long start, long end) {
            this.in = new DataInputStream(in);
            this.position = start;
            this.end = end;
        }

        boolean advance() throws IOException {
            if (position == end) {
                return false;
            }
            long lengths = in.readLong();
            payloadBytes = (int) lengths;
            key = read((int) (lengths >>> Integer.SIZE));
            position += (long) HEADER_BYTES + key.length + payloadBytes;
            return true;
        }

        byte[] read(int length) throws IOException {
            var bytes = new byte[length];
            in.readFully(bytes);
            return bytes;
        }

        @Override
        public int compareTo(Run other) {
            int byKey = Arrays.compareUnsigned(key, other.key);
            return byKey != 0 ? byKey : Long.compare(end, other.end);
        }
    }
}
