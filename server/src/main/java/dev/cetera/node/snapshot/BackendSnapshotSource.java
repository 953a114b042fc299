package dev.cetera.node.snapshot;

import dev.cetera.mvcc.ReadPin;
import dev.cetera.node.SnapshotSource;
import dev.cetera.scan.ScanAbortedException;
import dev.cetera.scan.ScanMeter;
import dev.cetera.schema.Bucket;
import dev.cetera.schema.MetaKey;
import dev.cetera.schema.RecordCheck;
import dev.cetera.schema.Snapshot;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/// Streams the backend file once, as of one commit. It verifies the checksums at the same pace, and withholds the
/// last chunk until all are right, so that a damaged image is never complete. Confined to one thread at a time.
public final class BackendSnapshotSource implements SnapshotSource {
    private final Snapshot file;
    private final ReadPin pin;
    private final LongConsumer onComplete;
    private final Consumer<Throwable> onFatalError;
    private long position;
    private @Nullable RecordCheck recordCheck;
    private boolean completed;

    /// Creates a source that owns `pin`, the pin of `file`.
    ///
    /// @param onComplete receives the size once the whole image has been read
    /// @param onFatalError receives a read error, which stops the member like any other unreadable page
    public BackendSnapshotSource(
            Snapshot file, ReadPin pin, LongConsumer onComplete, Consumer<Throwable> onFatalError) {
        this.file = file;
        this.pin = pin;
        this.onComplete = onComplete;
        this.onFatalError = onFatalError;
    }

    @Override
    public long size() {
        return file.size();
    }

    @Override
    public String storageVersion() throws IOException {
        return readPinned(() -> {
            var stored = file.get(Bucket.META, MetaKey.STORAGE_VERSION.bytes());
            return stored == null ? "" : new String(stored, StandardCharsets.UTF_8);
        });
    }

    @Override
    public int read(ByteBuffer buffer) throws IOException {
        int length = readChunk(buffer);
        position += Math.max(0, length);
        if (position == size() && !completed) {
            completed = true;
            onComplete.accept(position);
        }
        return length;
    }

    private int readChunk(ByteBuffer buffer) throws IOException {
        return readPinned(() -> {
            if (position < size()) {
                verifyThrough(position + buffer.remaining());
            }
            return file.readCopy(position, buffer, false);
        });
    }

    /// Reads the file. It is memory-mapped, so a disk error surfaces as an [InternalError]. An eviction fails only
    /// this image.
    <T> T readPinned(ScanMeter.Read<T> read) throws IOException {
        try {
            return pin.read(read);
        } catch (ScanAbortedException e) {
            throw new IOException(e.getMessage(), e);
        } catch (IOException | RuntimeException | Error failure) {
            onFatalError.accept(failure);
            throw failure;
        }
    }

    private void verifyThrough(long end) throws IOException {
        if (recordCheck == null) {
            recordCheck = new RecordCheck(file);
        }
        if (end < size()) {
            recordCheck.scanTo(end);
        } else {
            recordCheck.finish();
        }
    }

    @Override
    public void close() {
        pin.close();
    }
}
