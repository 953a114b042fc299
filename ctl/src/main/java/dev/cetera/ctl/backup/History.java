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
    interface Rows {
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

    private long scanned;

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

    /// Whether the row holds the current value of its key.
    boolean isLive(Row row) {
        return live.isLive(row.number, row.value);
    }

    boolean hasLiveRows() {
        return live.liveKeys() > 0;
    }

    /// Passes all rows up to revision `upTo`, which must not be below the snapshot's, to `rows`.
    ///
    /// @throws DamagedLogException if the log does not reach that revision
    void scan(long upTo, Rows rows) throws IOException {
        scanned = 0;
        try (var tx = Bolt.view(disk, base.path())) {
            KeyHistory.scan(tx, base.path(), upTo, (revisionKey, value) -> {
                if (Thread.currentThread().isInterrupted()) {
                    throw new InterruptedIOException("interrupted");
                }
                rows.accept(new Row(++scanned, revisionKey, value));
            });
        }
        var log = new LogVisitor() {
            long reached = base.revision();

            @Override
            public void change(long revision, int sub, boolean delete, byte[] row) throws IOException {
                var revisionKey = delete ? Revision.tombstoneKey(revision, sub) : Revision.putKey(revision, sub);
                rows.accept(new Row(++scanned, revisionKey, row));
            }

            @Override
            public boolean endOfRevision(long revision, long receivedMillis, long completeMillis) {
                reached = revision;
                return revision < upTo;
            }
        };
        if (upTo > base.revision()) {
            chain.read(disk, base.revision(), log);
        }
        if (log.reached < upTo) {
            throw chain.missingAfter(log.reached);
        }
    }

    @Override
    public void close() {
        live.close();
    }
}
