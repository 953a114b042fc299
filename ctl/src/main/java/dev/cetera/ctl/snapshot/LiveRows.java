package dev.cetera.ctl.snapshot;

import dev.cetera.disk.CorruptionException;
import dev.cetera.schema.KeyValue;
import dev.cetera.schema.Revision;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;

/// Tracks which rows of the key bucket hold the current value of their key, outside the heap. Rows are added in
/// revision order and identified by their number in that order, starting at 1. Confined to one thread.
public final class LiveRows implements Closeable {
    private static final long DELETED = -1;

    private final Path source;

    /// The number of each key's newest row, or [#DELETED].
    private final ScratchTable newestRowByKey;

    private long rows;
    private long liveKeys;

    /// Creates an empty set.
    ///
    /// @param source the file to name when a row is invalid
    /// @param scratch a directory for temporary files
    public LiveRows(Path source, Path scratch) {
        this.source = source;
        this.newestRowByKey = new ScratchTable(scratch);
    }

    /// Adds the next row.
    ///
    /// @throws CorruptionException if it is not a key-value record
    public void add(byte[] revisionKey, byte[] value) throws IOException {
        var keyValue = KeyValue.of(value);
        if (!keyValue.isWellFormed()) {
            throw new CorruptionException(source, -1, "invalid key-value record in bucket key");
        }
        boolean deleted = Revision.isTombstone(revisionKey);
        long previous = newestRowByKey.put(keyValue.key(), deleted ? DELETED : rows + 1);
        liveKeys += (deleted ? 0 : 1) - (previous > 0 ? 1 : 0);
        rows++;
    }

    /// Returns the number of rows added.
    public long rows() {
        return rows;
    }

    /// Returns the number of keys that exist after the last row.
    public long liveKeys() {
        return liveKeys;
    }

    /// Returns whether the row with this number and value holds the current value of its key.
    public boolean isLive(long rowNumber, byte[] value) {
        return newestRowByKey.get(KeyValue.of(value).key()) == rowNumber;
    }

    @Override
    public void close() {
        newestRowByKey.close();
    }
}
