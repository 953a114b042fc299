package dev.cetera.mvcc;

import dev.cetera.bolt.Cursor;
import dev.cetera.index.KeyVersion;
import dev.cetera.scan.ScanMeter;
import dev.cetera.schema.Bucket;
import dev.cetera.schema.KeyValue;
import dev.cetera.schema.Revision;
import dev.cetera.schema.Snapshot;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/// Reads the key-values of versions that are live at one revision, from a view's tail or, verified, from the backend.
/// It opens a backend snapshot on first use and holds it until it is closed. Confined to one thread at a time.
final class RecordReader implements AutoCloseable {
    /// Thrown if a compaction or a backend replacement happened between taking the view and opening the snapshot.
    static final class StaleViewException extends Exception {
        private static final long serialVersionUID = 1;

        StaleViewException() {
            super("compacted", null, false, false);
        }
    }

    /// A longer record is read with readahead.
    private static final int READAHEAD_THRESHOLD_BYTES = 32 << 10;

    private final Store store;
    private final View view;
    private final long revision;
    private @Nullable Snapshot snapshot;

    /// Reused, because adjacent keys were often written consecutively.
    private @Nullable Cursor cursor;

    RecordReader(Store store, View view, long revision) {
        this.store = store;
        this.view = view;
        this.revision = revision;
    }

    /// Creates a reader that takes ownership of a snapshot.
    RecordReader(Store store, View view, long revision, Snapshot snapshot) {
        this(store, view, revision);
        this.snapshot = snapshot;
    }

    KeyValue read(KeyVersion version) throws IOException, StaleViewException {
        ScanMeter.chargeRecord(version.bytes());
        return readUnmetered(version);
    }

    KeyValue readUnmetered(KeyVersion version) throws IOException, StaleViewException {
        var tail = view.tail();
        var tailKv = version.main() >= tail.firstMain() ? tail.find(version.main(), version.sub()) : null;
        if (tailKv != null) {
            return tailKv;
        }
        var record = view.isOf(snapshot()) ? readStored(version) : null;
        if (record == null) {
            requireComplete();
            throw store.verifier().missing(version.main(), version.sub());
        }
        return store.verifier().verify(version, record);
    }

    private byte @Nullable [] readStored(KeyVersion version) throws IOException {
        var key = Revision.putKey(version.main(), version.sub());
        return version.bytes() > READAHEAD_THRESHOLD_BYTES ? snapshot().get(Bucket.KEY, key) : cursor().get(key);
    }

    /// Opens the snapshot, and checks that it has all records of the revision. A compaction is published in a view
    /// before it removes any record.
    void requireComplete() throws StaleViewException {
        if (!view.isOf(snapshot()) || revision < store.view().compactRevision()) {
            throw new StaleViewException();
        }
    }

    private Snapshot snapshot() {
        if (snapshot == null) {
            snapshot = view.openBackend();
        }
        return snapshot;
    }

    private Cursor cursor() throws IOException {
        if (cursor == null) {
            cursor = snapshot().lookupCursor(Bucket.KEY);
        }
        return cursor;
    }

    @Override
    public void close() {
        if (snapshot != null) {
            snapshot.close();
            snapshot = null;
            cursor = null;
        }
    }
}
