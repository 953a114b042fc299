package dev.cetera.ctl.backup;

import dev.cetera.bolt.Bolt;
import dev.cetera.ctl.snapshot.KeyHistory;
import dev.cetera.ctl.snapshot.ScratchTable;
import dev.cetera.disk.CorruptionException;
import dev.cetera.disk.Disk;
import dev.cetera.schema.KeyValue;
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

        boolean isTombstone() {
            return Revision.isTombstone(revisionKey);
        }
    }

    private static final long DELETED = -1;

    private final Disk disk;
    private final Chain chain;
    private final BaseSnapshot base;
    /// The number of each key's newest row, or [#DELETED].
    private final ScratchTable newest;

    private long indexedRows;
    private long liveKeys;
    private long scanned;

    /// Creates the history that starts at a snapshot.
    ///
    /// @param base a snapshot that has been verified
    History(Disk disk, Chain chain, BaseSnapshot base, Path scratch) {
        this.disk = disk;
        this.chain = chain;
        this.base = base;
        this.newest = new ScratchTable(scratch);
    }

    /// Advances the index behind [#isLive] to `revision`, which must not decrease between calls.
    void advanceTo(long revision) throws IOException {
        scan(revision, row -> {
            if (row.number <= indexedRows) {
                return;
            }
            var keyValue = KeyValue.of(row.value);
            if (!keyValue.isSound()) {
                throw new CorruptionException(base.path(), -1, "invalid key-value record in bucket key");
            }
            var key = keyValue.key();
            liveKeys += (row.isTombstone() ? 0 : 1) - (newest.get(key) > 0 ? 1 : 0);
            newest.put(key, row.isTombstone() ? DELETED : row.number);
            indexedRows = row.number;
        });
    }

    /// Whether the row holds the current value of its key.
    boolean isLive(Row row) {
        return newest.get(KeyValue.of(row.value).key()) == row.number;
    }

    boolean hasLiveRows() {
        return liveKeys > 0;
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
        newest.close();
    }
}
