package dev.cetera.mvcc;

import dev.cetera.bolt.Cursor;
import dev.cetera.index.load.RecordVerifier;
import dev.cetera.scan.ScanMeter;
import dev.cetera.schema.Bucket;
import dev.cetera.schema.KeyValue;
import dev.cetera.schema.RecordSums;
import dev.cetera.schema.Revision;
import dev.cetera.schema.Snapshot;
import java.io.Closeable;
import java.io.IOException;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// Iterates over all changes up to a view's revision, in order: first those in the backend that precede the view's
/// tail, then the tail. It verifies each record, and that none is missing after the compact revision. Not thread-safe.
///
/// The backend snapshot is opened after the view was retained, so there is no gap between the two. A compaction
/// accepted after the view may have removed older changes; callers that care must check the store's compact revision
/// after opening the log.
final class RevisionLog implements Closeable {
    private final View view;
    private final RecordVerifier verifier;
    private final Snapshot snapshot;
    private final byte[] startKey;

    /// The last main revision to read from the backend.
    private final long lastInBackend;

    /// The first main revision that must be complete in the backend.
    private final long firstComplete;

    private @Nullable Cursor cursor;
    private @Nullable Revision previous;
    private int nextInTail;

    /// The sum of the records that were read, if the log verifies them together; otherwise null.
    private @Nullable RecordSums sums;

    /// The key of the last record in `sums`.
    private byte[] lastSummedKey = {};

    private byte[] key = {};

    /// The current change, as the backend or the tail holds it.
    private KeyValue current = KeyValue.of(new byte[0]);

    RevisionLog(View view, Store store, long fromRevision) throws IOException {
        this(view, store, view.openBackend(), new Revision(Math.max(0, fromRevision), 0));
    }

    /// Starts at any change of a revision.
    ///
    /// @param snapshot opened after the view was retained; closing the log closes it
    RevisionLog(View view, Store store, Snapshot snapshot, Revision start) throws IOException {
        this.view = view;
        this.snapshot = snapshot;
        var first = start.main();
        verifier = store.verifier();
        startKey = start.key();
        var tail = view.tail();
        nextInTail = (int) Math.min(tail.position(first) + start.sub(), tail.position(first + 1));
        lastInBackend = Math.min(view.revision(), tail.firstMain() - 1);
        long lastIncomplete = Math.max(store.view().compactRevision(), store.irregularRevision());
        // After a replacement, these two describe the gaps of another file.
        if (!view.isCurrent()) {
            lastIncomplete = Long.MAX_VALUE;
        }
        firstComplete = Math.max(first, Math.clamp(lastIncomplete, 1, Long.MAX_VALUE - 1) + 1);
        cursor = first <= lastInBackend ? snapshot.cursor(Bucket.KEY) : null;
    }

    /// Opens the whole log. Its records are unverified unless [#sumsMatch] returns true afterward.
    static RevisionLog summing(View view, Store store) throws IOException {
        var log = new RevisionLog(view, store, 0);
        log.sums = RecordSums.EMPTY;
        return log;
    }

    /// Reads the rest of the backend, and returns whether all its records have the checksum of its annotation.
    boolean sumsMatch() throws IOException {
        var annotation = snapshot.annotation();
        var total = sums;
        if (total == null || annotation == null || !annotation.hasRecordSums()) {
            return false;
        }
        var rest = snapshot.cursor(Bucket.KEY);
        for (boolean hasNext = rest.seek(Arrays.copyOf(lastSummedKey, lastSummedKey.length + 1));
                hasNext;
                hasNext = rest.next()) {
            var record = rest.value();
            ScanMeter.chargeRecord(record.length);
            if (!Revision.isKey(rest.key())) {
                return false;
            }
            total = total.plus(rest.key(), record);
        }
        return total.equals(annotation.recordSums());
    }

    /// Returns false if the backend was replaced after the view was taken, in which case this log is invalid.
    boolean isOf(View readerView) {
        return readerView.isOf(snapshot);
    }

    /// Advances to the next change. Returns false if there is none up to the view's revision.
    boolean next() throws IOException {
        ScanMeter.chargeRecord(current.encoded().length);
        if (cursor != null && nextInBackend(cursor)) {
            return true;
        }
        cursor = null;
        var tail = view.tail();
        if (nextInTail == tail.size()) {
            return false;
        }
        key = tail.revisionKey(nextInTail);
        current = tail.kv(nextInTail);
        nextInTail++;
        return main() <= view.revision();
    }

    private boolean nextInBackend(Cursor records) throws IOException {
        var previousRevision = previous;
        boolean hasNext = previousRevision == null ? seek(records) : records.next();
        var nextKey = hasNext ? records.key() : Revision.putKey(lastInBackend + 1, 0);
        if (!Revision.isKey(nextKey)
                || Arrays.compareUnsigned(nextKey, previousRevision == null ? startKey : key) < 0) {
            throw verifier.corrupt(
                    "invalid revision in bucket key after revision " + (previousRevision == null ? 0 : main()));
        }
        var revision = Revision.of(nextKey);
        if (revision.main() <= lastInBackend) {
            current = KeyValue.of(records.value());
            // A reader parses only the records up to the compact revision.
            if (sums != null && (revision.main() > view.compactRevision() || current.isWellFormed())) {
                sums = sums.plus(nextKey, current.encoded());
                lastSummedKey = nextKey;
            } else {
                var _ = verifier.verify(view.index(), nextKey, current);
            }
        }
        var last = previousRevision == null ? revisionBeforeStart() : previousRevision;
        var expected = last.main() < firstComplete ? new Revision(firstComplete - 1, 0) : last;
        if (revision.main() >= firstComplete && firstComplete <= lastInBackend && !revision.follows(expected)) {
            throw revision.main() == expected.main()
                    ? verifier.missing(expected.main(), expected.sub() + 1)
                    : verifier.missing(expected.main() + 1, 0);
        }
        key = nextKey;
        previous = revision;
        return revision.main() <= lastInBackend;
    }

    /// Returns a revision that the first record may follow.
    private Revision revisionBeforeStart() {
        var start = Revision.of(startKey);
        return start.sub() == 0 ? new Revision(start.main() - 1, 0) : new Revision(start.main(), start.sub() - 1);
    }

    /// Where gaps are normal, a damaged revision could hide a record just before the start. That one is verified too.
    private boolean seek(Cursor records) throws IOException {
        if (Revision.mainOf(startKey) < firstComplete) {
            var _ = records.seek(startKey);
            if (records.prev()) {
                if (!Revision.isKey(records.key())) {
                    throw verifier.corrupt(
                            "invalid revision in bucket key before revision " + Revision.mainOf(startKey));
                }
                var _ = verifier.verify(view.index(), records.key(), KeyValue.of(records.value()));
            }
        }
        return records.seek(startKey);
    }

    long main() {
        return Revision.mainOf(key);
    }

    long sub() {
        return Revision.subOf(key);
    }

    boolean isTombstone() {
        return Revision.isTombstone(key);
    }

    /// Returns the current change's key in the bucket `key`.
    byte[] revisionKey() {
        return key;
    }

    /// Returns the current change as stored in the backend.
    KeyValue storedKv() {
        return cursor == null && isTombstone() ? KeyValue.tombstone(current.key()) : current;
    }

    /// Returns the current change as sent in a watch event.
    Event event() {
        if (!isTombstone()) {
            return new Event(Event.Type.PUT, current);
        }
        return new Event(Event.Type.DELETE, cursor == null ? current : KeyValue.deleteEvent(current.key(), main()));
    }

    @Override
    public void close() {
        snapshot.close();
    }
}
