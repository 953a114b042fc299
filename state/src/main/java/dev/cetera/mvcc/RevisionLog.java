package dev.cetera.mvcc;

import dev.cetera.bolt.Cursor;
import dev.cetera.schema.Bucket;
import dev.cetera.schema.KeyValue;
import dev.cetera.schema.Revision;
import dev.cetera.schema.Snapshot;
import java.io.Closeable;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/// Iterates over all changes up to a view's revision, in order: first those in the backend that precede the view's
/// tail, then the tail. Not thread-safe.
///
/// The backend snapshot is opened after the view was taken, so there is no gap between the two. A compaction accepted
/// after the view may have removed older changes; callers that care must check the store's compact revision after
/// opening the log.
final class RevisionLog implements Closeable {
    private final View view;
    private final Snapshot snapshot;
    private final byte[] from;
    private @Nullable Cursor cursor;
    private boolean started;
    private int nextInTail;
    private byte[] key = {};
    /// The current change if it comes from the tail; null if it comes from the backend.
    private @Nullable KeyValue tailEvent;

    RevisionLog(View view, Store store, long fromRevision) throws IOException {
        this.view = view;
        var first = Math.max(0, fromRevision);
        from = Revision.putKey(first, 0);
        nextInTail = view.tail().position(first);
        snapshot = store.snapshot();
        cursor = first < view.tail().firstMain() ? snapshot.cursor(Bucket.KEY) : null;
    }

    /// Returns false if the backend was replaced after the view was taken, in which case this log is invalid.
    boolean isOf(View which) {
        return which.isOf(snapshot);
    }

    /// Advances to the next change. Returns false if there is none up to the view's revision.
    boolean next() throws IOException {
        if (cursor != null) {
            var more = started ? cursor.next() : cursor.seek(from);
            started = true;
            if (more) {
                key = cursor.key();
                tailEvent = null;
                if (main() < view.tail().firstMain()) {
                    return main() <= view.revision();
                }
            }
            cursor = null;
        }
        var tail = view.tail();
        if (nextInTail == tail.size()) {
            return false;
        }
        key = tail.revisionKey(nextInTail);
        tailEvent = tail.kv(nextInTail);
        nextInTail++;
        return main() <= view.revision();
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
    KeyValue stored() throws IOException {
        if (cursor != null) {
            return KeyValue.of(cursor.value());
        }
        var kv = inTail();
        return isTombstone() ? KeyValue.tombstone(kv.key()) : kv;
    }

    /// Returns the current change as sent in a watch event.
    KeyValue eventKeyValue() throws IOException {
        if (cursor == null) {
            return inTail();
        }
        var kv = KeyValue.of(cursor.value());
        return isTombstone() ? KeyValue.deleted(kv.key(), main()) : kv;
    }

    private KeyValue inTail() {
        if (tailEvent == null) {
            throw new IllegalStateException("not at a change");
        }
        return tailEvent;
    }

    @Override
    public void close() {
        snapshot.close();
    }
}
