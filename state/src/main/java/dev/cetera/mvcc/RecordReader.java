package dev.cetera.mvcc;

import dev.cetera.bolt.Cursor;
import dev.cetera.index.KeyVersion;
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
    static final class GoneException extends Exception {
        private static final long serialVersionUID = 1;

        GoneException() {
            super("compacted", null, false, false);
        }
    }

    /// A longer record is read with readahead.
    private static final int SHORT_BYTES = 32 << 10;

    private final Store store;
    private final View view;
    private final long at;
    private @Nullable Snapshot file;

    /// Reused, because adjacent keys were often written consecutively.
    private @Nullable Cursor records;

    RecordReader(Store store, View view, long at) {
        this.store = store;
        this.view = view;
        this.at = at;
    }

    KeyValue read(KeyVersion version) throws IOException, GoneException {
        var tail = view.tail();
        var recent = version.main() >= tail.firstMain() ? tail.find(version.main(), version.sub()) : null;
        if (recent != null) {
            return recent;
        }
        var stored = view.isOf(file()) ? stored(version) : null;
        if (stored == null) {
            requireComplete();
            throw store.verifier().missing(version.main(), version.sub());
        }
        return store.verifier().verify(version, stored);
    }

    private byte @Nullable [] stored(KeyVersion version) throws IOException {
        var key = Revision.putKey(version.main(), version.sub());
        return version.bytes() > SHORT_BYTES
                ? file().get(Bucket.KEY, key)
                : records().get(key);
    }

    /// Opens the snapshot, and checks that it has all records of the revision. A compaction is published in a view
    /// before it removes any record.
    void requireComplete() throws GoneException {
        if (!view.isOf(file()) || at < store.view().compactRevision()) {
            throw new GoneException();
        }
    }

    private Snapshot file() {
        if (file == null) {
            file = view.openBackend();
        }
        return file;
    }

    private Cursor records() throws IOException {
        if (records == null) {
            records = file().lookups(Bucket.KEY);
        }
        return records;
    }

    @Override
    public void close() {
        if (file != null) {
            file.close();
            file = null;
            records = null;
        }
    }
}
