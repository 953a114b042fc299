package dev.cetera.proxy.grpc.call;

import dev.cetera.client.call.MessageSpool;
import java.io.EOFException;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.ref.Cleaner;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/// The storage of one response in a [Spool]: a file that is mapped once it is complete, or a heap buffer after the file
/// has failed. It starts with one reference, and is freed with the last. gRPC drops the response of a call that is
/// canceled just as it arrives; the garbage collector frees that one.
///
/// One thread writes the entry. After [#toPayload] it is thread-safe.
final class SpoolEntry implements MessageSpool.Message {
    private static final Cleaner CLEANER = Cleaner.create();

    /// The size of one read, for which the JDK keeps a direct buffer.
    private static final int READ_BYTES = 64 << 10;

    private final Storage storage;
    private final Cleaner.Cleanable cleanable;
    private final AtomicInteger references = new AtomicInteger(1);

    /// Null while the response is in a file.
    private @Nullable ByteBuffer heap;

    private int size;

    /// What must be freed. It has no reference to the entry, as the cleaner requires.
    private static final class Storage {
        final Spool spool;
        final int maxBytes;

        volatile @Nullable FileChannel file;
        volatile @Nullable Arena mapping;
        volatile int heapBytes;

        Storage(Spool spool, int maxBytes) {
            this.spool = spool;
            this.maxBytes = maxBytes;
        }

        void freeFile() {
            var channel = file;
            file = null;
            if (channel != null) {
                spool.releaseFile(channel, maxBytes);
            }
        }

        void free() {
            var arena = mapping;
            if (arena != null) {
                arena.close();
            }
            freeFile();
            spool.releaseHeap(heapBytes);
        }
    }

    /// @param maxBytes the most that will be written
    SpoolEntry(Spool spool, int maxBytes) throws IOException {
        storage = new Storage(spool, maxBytes);
        cleanable = CLEANER.register(this, storage::free);
        try {
            storage.file = spool.openFile(maxBytes);
        } catch (IOException e) {
            moveToHeap(e);
        }
    }

    Spool spool() {
        return storage.spool;
    }

    @Override
    public void write(ByteBuffer bytes) throws IOException {
        try {
            while (heap == null && bytes.hasRemaining()) {
                size += file().write(bytes);
            }
        } catch (IOException e) {
            moveToHeap(e);
        }
        if (heap != null) {
            size += bytes.remaining();
            heap.put(bytes);
        }
    }

    private FileChannel file() {
        return Objects.requireNonNull(storage.file);
    }

    private void moveToHeap(IOException fileFailure) throws IOException {
        var buffer = storage.spool.allocateHeap(storage.maxBytes, fileFailure);
        storage.heapBytes = storage.maxBytes;
        while (buffer.position() < size) {
            buffer.limit(buffer.position() + Math.min(READ_BYTES, size - buffer.position()));
            if (file().read(buffer, buffer.position()) < 0) {
                throw new EOFException("a spool file is shorter than what was written to it");
            }
        }
        heap = buffer.limit(buffer.capacity());
        storage.freeFile();
    }

    /// Ends the writing and returns the content, without adding a reference.
    @SuppressWarnings("MustBeClosedChecker") // the storage closes the arena
    Payload toPayload() throws IOException {
        if (heap != null) {
            return new Payload(heap.slice(0, size), this);
        }
        var arena = Arena.ofShared();
        storage.mapping = arena;
        try (var file = file()) {
            return new Payload(
                    file.map(FileChannel.MapMode.READ_ONLY, 0, size, arena).asByteBuffer(), this);
        }
    }

    @Override
    public byte[] finish() throws IOException {
        return Spool.placeholder(toPayload());
    }

    void retain() {
        references.incrementAndGet();
    }

    /// Releases one reference.
    @Override
    public void discard() {
        if (references.decrementAndGet() == 0) {
            cleanable.clean();
        }
    }
}
