package dev.cetera.index.load;

import dev.cetera.bolt.Cursor;
import dev.cetera.schema.Bucket;
import dev.cetera.schema.KeyValue;
import dev.cetera.schema.Revision;
import dev.cetera.schema.Snapshot;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/// Reads the records of a backend file in revision order, and rejects malformed ones. Confined to one thread.
final class RecordScan {
    /// One record of [Bucket#KEY].
    record Item(long main, int sub, boolean tombstone, KeyValue record) {}

    private final Snapshot snapshot;
    private final Cursor cursor;
    private @Nullable Revision previous;
    private boolean hasNext;

    /// @param first the revision at which to start, or null for the whole bucket
    RecordScan(Snapshot snapshot, @Nullable Revision first) throws IOException {
        this.snapshot = snapshot;
        cursor = snapshot.cursor(Bucket.KEY);
        hasNext = first == null ? cursor.first() : cursor.seek(first.key());
    }

    /// Returns null at the end.
    @Nullable
    Item next() throws IOException {
        if (!hasNext) {
            return null;
        }
        var key = cursor.key();
        if (!Revision.isKey(key) || (previous != null && Revision.of(key).compareTo(previous) <= 0)) {
            throw snapshot.corruptionError(
                    "invalid revision in bucket key after revision " + (previous == null ? 1 : previous.main()));
        }
        var revision = Revision.of(key);
        var record = KeyValue.of(cursor.value());
        if (!record.isWellFormed()) {
            throw snapshot.corruptionError(
                    "invalid key-value record in bucket key at key revision " + revision.main() + "_" + revision.sub());
        }
        previous = revision;
        hasNext = cursor.next();
        return new Item(revision.main(), (int) revision.sub(), Revision.isTombstone(key), record);
    }

    boolean hasNext() {
        return hasNext;
    }

    /// Estimates the fraction of the bucket that precedes the next record.
    double fraction() {
        return hasNext ? cursor.fraction() : 1;
    }
}
