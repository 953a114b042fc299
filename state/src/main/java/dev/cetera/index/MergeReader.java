package dev.cetera.index;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/// Reads the entries of several runs in index order, in batches. A worker reads the next batch while the caller
/// processes the current one. Confined to one thread.
final class MergeReader {
    /// The heap usage of an entry beyond its key.
    private static final int ENTRY_BYTES = 128;

    private static final int BATCHES_PER_MEM_TABLE = 8;

    /// An entry and the preceding version of its key, or null if there is none.
    record Entry(EntryKey key, KeyVersion version, @Nullable KeyVersion olderVersion) {}

    private final MergingCursor cursor;
    private final Workers workers;
    private final long batchBytes;
    private Future<List<Entry>> nextBatch;

    /// @param startAfter the entry after which to start, or null to start at the first
    MergeReader(List<Run> runs, RunWriter.@Nullable Position startAfter, Workers workers, IndexLimits limits)
            throws IOException {
        this.workers = workers;
        this.batchBytes = Math.ceilDiv(limits.memTableBytes(), BATCHES_PER_MEM_TABLE);
        cursor = new MergingCursor(runs);
        if (startAfter == null) {
            cursor.seek(new byte[0]);
        } else {
            cursor.seek(startAfter.key().bytes(), startAfter.main(), startAfter.sub() - 1);
        }
        nextBatch = workers.submit(this::read);
    }

    /// Returns the next entries; none at the end.
    List<Entry> next() throws IOException {
        var batch = Workers.join(nextBatch);
        if (!batch.isEmpty()) {
            nextBatch = workers.submit(this::read);
        }
        return batch;
    }

    private List<Entry> read() throws IOException {
        var batch = new ArrayList<Entry>();
        for (long bytes = 0; bytes < batchBytes && cursor.isValid(); ) {
            var key = cursor.key();
            var version = cursor.version();
            cursor.next();
            boolean hasOlder = cursor.isValid() && key.isSameAs(cursor.key());
            batch.add(new Entry(key, version, hasOlder ? cursor.version() : null));
            bytes += key.length() + ENTRY_BYTES;
        }
        return batch;
    }
}
