package dev.cetera.index;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.FileSystemException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The files that a checkpoint names, kept open while they are sent with a snapshot, even if a merge deletes them. See
/// [IncomingRuns] for the receiver. Confined to one thread at a time.
public final class OutgoingRuns implements AutoCloseable {
    private final RunSet runs;
    private boolean closed;

    private OutgoingRuns(RunSet runs) {
        this.runs = runs;
    }

    /// Retains the latest runs of an index, or returns null if they are not those of the checkpoint.
    public static @Nullable OutgoingRuns retain(IndexMaintenance index, ByteString checkpoint) {
        var decoded = Checkpoint.decode(checkpoint);
        var latestRuns = index.runs();
        var ids = latestRuns.runs().stream().map(Run::id).toList();
        return decoded != null && decoded.files().equals(ids) && latestRuns.retain()
                ? new OutgoingRuns(latestRuns)
                : null;
    }

    /// Returns the sizes of the files, in the order of the checkpoint.
    public List<Long> sizes() {
        return runs.runs().stream().map(Run::fileBytes).toList();
    }

    /// Fills a buffer from the concatenation of the files, up to the end of one. Unreadable bytes become zeros: the
    /// receiver then rejects the file and rebuilds the index, but keeps the database.
    ///
    /// @return the number of bytes, or -1 at the end
    public int read(long position, ByteBuffer buffer) throws IOException {
        long offset = position;
        for (var run : runs.runs()) {
            if (offset < run.fileBytes()) {
                var target =
                        buffer.slice(buffer.position(), (int) Math.min(buffer.remaining(), run.fileBytes() - offset));
                fill(target, run, offset);
                buffer.position(buffer.position() + target.capacity());
                return target.capacity();
            }
            offset -= run.fileBytes();
        }
        return -1;
    }

    private static void fill(ByteBuffer target, Run run, long offset) throws IOException {
        try {
            var _ = run.file().read(target, offset);
        } catch (FileSystemException _) {
            target.clear();
        }
        target.put(new byte[target.remaining()]);
    }

    /// Releases the files. Idempotent.
    @Override
    public void close() {
        if (!closed) {
            closed = true;
            runs.release();
        }
    }
}
