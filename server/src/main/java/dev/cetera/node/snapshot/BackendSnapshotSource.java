package dev.cetera.node.snapshot;

import dev.cetera.node.SnapshotSource;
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
    private final LongConsumer whenRead;
    private final Consumer<Throwable> fatal;
    private long position;
    private @Nullable RecordCheck check;
    private boolean read;

    /// Creates a source that owns `file`.
    ///
    /// @param whenRead receives the size once the whole image has been read
    /// @param fatal receives a read error, which stops the member like any other unreadable page
    public BackendSnapshotSource(Snapshot file, LongConsumer whenRead, Consumer<Throwable> fatal) {
        this.file = file;
        this.whenRead = whenRead;
        this.fatal = fatal;
    }

    @Override
    public long size() {
        return file.size();
    }

    @Override
    public String storageVersion() throws IOException {
        var stored = file.get(Bucket.META, MetaKey.STORAGE_VERSION.bytes());
        return stored == null ? "" : new String(stored, StandardCharsets.UTF_8);
    }

    @Override
    public int read(ByteBuffer into) throws IOException {
        int length = readChunk(into);
        position += Math.max(0, length);
        if (position == size() && !read) {
            read = true;
            whenRead.accept(position);
        }
        return length;
    }

    /// Reads the next chunk. The file is memory-mapped, so a disk error surfaces as an [InternalError].
    private int readChunk(ByteBuffer into) throws IOException {
        try {
            if (position < size()) {
                verifyThrough(position + into.remaining());
            }
            return file.readCopy(position, into, false);
        } catch (IOException | RuntimeException | Error failure) {
            fatal.accept(failure);
            throw failure;
        }
    }

    private void verifyThrough(long end) throws IOException {
        if (check == null) {
            check = new RecordCheck(file);
        }
        if (end < size()) {
            check.scanTo(end);
        } else {
            check.finish();
        }
    }

    @Override
    public void close() {
        file.close();
    }
}
