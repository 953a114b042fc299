package dev.cetera.ctl.backup;

import dev.cetera.bolt.Bolt;
import dev.cetera.ctl.snapshot.KeyHistory;
import dev.cetera.ctl.snapshot.LiveRows;
import dev.cetera.disk.Disk;
import dev.cetera.schema.Revision;
import java.io.Closeable;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Path;

/// The rows of the key bucket, reconstructed from a snapshot and the log after it, with an index of the rows that are
/// live at a revision. Each scan streams the rows from the files, and the index is off-heap. Confined to one thread.
final class History implements Closeable {
    /// Receives rows in revision order.
    interface RowVisitor {
        void accept(Row row) throws IOException;
    }

    /// A row of the key bucket.
    ///
    /// @param number the row's position in a scan, starting at 1
    record Row(long number, byte[] revisionKey, byte[] value) {
        long revision() {
            return Revision.mainOf(revisionKey);
        }
    }

    private final Disk disk;
    private final Chain chain;
    private final BaseSnapshot base;
    private final LiveRows live;

    private long scannedRows;

    /// Creates the history that starts at a snapshot.
    ///
    /// @param base a snapshot that has been verified
    History(Disk disk, Chain chain, BaseSnapshot base, Path scratch) {
        this.disk = disk;
        this.chain = chain;
        this.base = base;
        this.live = new LiveRows(base.path(), scratch);
    }

    /// Advances the index behind [#isLive] to `revision`, which must not decrease between calls.
    void advanceTo(long revision) throws IOException {
        scan(revision, row -> {
            if (row.number > live.rows()) {
                live.add(row.revisionKey, row.value);
            }
        });
    }

    /// Advances the index by the next change of the log, for a caller that reads the log anyway.
    void advanceBy(long revision, int sub, boolean delete, byte[] row) throws IOException {
        live.add(Chain.rowKey(revision, sub, delete), row);
    }

    /// Whether the row holds the current value of its key.
    boolean isLive(Row row) {
        return live.isLive(row.number, row.value);
    }

    boolean hasLiveRows() {
        return live.liveKeys() > 0;
    }

    /// Passes all rows up to revision `maxRevision`, which must not be below the snapshot's, to `rows`.
    ///
    /// @throws DamagedLogException if the log does not reach that revision
    void scan(long maxRevision, RowVisitor rows) throws IOException {
        scannedRows = 0;
        try (var tx = Bolt.view(disk, base.path())) {
            KeyHistory.scan(tx, base.path(), maxRevision, (revisionKey, value) -> {
                if (Thread.currentThread().isInterrupted()) {
                    throw new InterruptedIOException("interrupted");
                }
                rows.accept(new Row(++scannedRows, revisionKey, value));
            });
        }
        chain.readRows(
                disk,
                base.revision(),
                maxRevision,
                (revisionKey, value) -> rows.accept(new Row(++scannedRows, revisionKey, value)));
    }

    @Override
    public void close() {
        live.close();
    }
}
