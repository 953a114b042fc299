package dev.cetera.mvcc;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cetera.api.Refusal;
import dev.cetera.bolt.Cursor;
import dev.cetera.schema.Bucket;
import dev.cetera.schema.KeyValue;
import dev.cetera.schema.Revision;
import dev.cetera.schema.Snapshot;
import java.io.Closeable;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/// Reads the key-values of a range at one revision, in key order and in chunks, so that unread data uses no memory. The
/// count and total size are computed up front, by walking the index or, if the key-values are filtered or trimmed, the
/// key-values themselves.
///
/// From then until it is closed, the cursor holds a backend snapshot. Neither a compaction nor a replacement of the
/// file can affect it between chunks, and the file cannot reuse pages in the meantime.
///
/// Thread-safe: any thread may close the cursor, without waiting for a read in progress. Chunks are read sequentially,
/// on any thread.
public final class RangeCursor implements Closeable {
    /// What becomes of a key-value in the answer.
    @FunctionalInterface
    public interface Shape {
        Shape AS_STORED = kv -> kv;

        /// Null leaves it out.
        @Nullable
        KeyValue of(KeyValue stored);
    }

    /// The values computed up front; see the cursor's methods of the same names.
    private record Summary(
            long number, long bytes, boolean more, @Nullable List<KeyValue> whole) {}

    private final Store store;
    private final View view;
    private final byte @Nullable [] end;
    private final long at;
    private final int lookAhead;
    private final Shape shape;
    private final long inRange;
    private final Summary summary;

    // ---- whoever reads a piece has these to itself; the lock before and behind it hands them on ----
    private final Queue<KeyVersion> ahead = new ArrayDeque<>();

    /// From which key on the index is still to be walked, null for nothing.
    private byte @Nullable [] next;

    /// Not handed out yet.
    private long left;

    private @Nullable Snapshot file;

    /// In that file. Keys that are neighbours were often written one after the other.
    private @Nullable Cursor records;

    /// A piece is being read, and needs the file until its end.
    @GuardedBy("this")
    private boolean reading;

    /// Set under the lock; who reads a piece looks at it without.
    private volatile boolean closed;

    private RangeCursor(Store store, View view, RangeQuery query, long at, Shape shape, long keep)
            throws IOException, GoneException {
        this.store = store;
        this.view = view;
        this.end = query.exclusiveEnd();
        this.at = at;
        this.lookAhead = store.limits().lookAhead();
        this.shape = shape;
        this.inRange = view.count(query.key(), end, at);
        synchronized (this) {
            next = query.key();
            long most = query.mostKeyValues();
            summary = shape.equals(Shape.AS_STORED) ? surveyIndex(most, keep) : surveyValues(most, keep);
            left = summary.number();
            ahead.clear();
            next = query.key();
            if (summary.whole() != null) {
                close();
            }
        }
    }

    /// What is as it is stored, the index can measure.
    private Summary surveyIndex(long most, long keep) throws IOException, GoneException {
        long taken = 0;
        long sum = 0;
        var kept = new ArrayList<KeyVersion>();
        for (var version = following(); version != null && taken < most; version = following()) {
            taken++;
            sum += KeyValue.listedBytes(version.bytes);
            if (sum <= keep) {
                kept.add(version);
            }
        }
        if (sum > keep) {
            // A compaction says that it is there before it removes anything.
            if (isGoneFrom(file())) {
                close();
                throw new GoneException();
            }
            return new Summary(taken, sum, taken < inRange, null);
        }
        var whole = new ArrayList<KeyValue>(kept.size());
        for (var version : kept) {
            whole.add(read(version));
        }
        return new Summary(taken, sum, taken < inRange, whole);
    }

    private Summary surveyValues(long most, long keep) throws IOException, GoneException {
        long taken = 0;
        long sum = 0;
        var kept = new ArrayList<KeyValue>();
        var kv = shaped();
        for (; kv != null && taken < most; kv = shaped()) {
            taken++;
            sum += kv.listedBytes();
            if (sum <= keep) {
                kept.add(kv);
            } else if (!kept.isEmpty()) {
                kept = new ArrayList<>();
            }
        }
        return new Summary(taken, sum, kv != null, sum <= keep ? kept : null);
    }

    /// Refused as [View#range] is.
    ///
    /// @param keep as of [#whole]
    static Outcome<RangeCursor> of(Store store, View view, RangeQuery query, Shape shape, long keep)
            throws IOException {
        long at = query.revision() <= 0 ? view.revision() : query.revision();
        var refusal = view.refusal(at);
        if (refusal != null) {
            return new Outcome.Refused<>(refusal);
        }
        try {
            return new Outcome.Done<>(new RangeCursor(store, view, query, at, shape, keep));
        } catch (GoneException _) {
            return new Outcome.Refused<>(Refusal.COMPACTED);
        }
    }

    /// Of the store when this moment was taken.
    public long revision() {
        return view.revision();
    }

    /// Keys in the range, whatever shape and limit make of them.
    public long count() {
        return inRange;
    }

    /// Whether the limit has cut something off.
    public boolean more() {
        return summary.more();
    }

    /// Key-values in all.
    public long number() {
        return summary.number();
    }

    /// The sum of [KeyValue#listedBytes] over all that is to come.
    public long bytes() {
        return summary.bytes();
    }

    /// All of it, when that comes to no more bytes than were to be kept, else null. Then there is nothing to
    /// be read, and nothing to be closed.
    public @Nullable List<KeyValue> whole() {
        return summary.whole();
    }

    /// The next ones: as many as it takes to come to a number of bytes, one at least. Empty after the last
    /// one, and once this is closed: nobody gets half a piece.
    public List<KeyValue> next(long most) throws IOException {
        synchronized (this) {
            if (closed) {
                return List.of();
            }
            reading = true;
        }
        try {
            return piece(most);
        } finally {
            synchronized (this) {
                reading = false;
                if (closed || left == 0) {
                    close();
                }
            }
        }
    }

    private List<KeyValue> piece(long most) throws IOException {
        var piece = new ArrayList<KeyValue>();
        for (long taken = 0; taken < most && left > 0; left--) {
            var kv = again();
            if (kv == null) {
                return List.of();
            }
            taken += kv.listedBytes();
            piece.add(kv);
        }
        return piece;
    }

    /// Null once this is closed.
    private @Nullable KeyValue again() throws IOException {
        try {
            var kv = shaped();
            if (kv != null || closed) {
                return kv;
            }
        } catch (GoneException impossible) {
            throw new IllegalStateException("data is missing from a backend snapshot", impossible);
        }
        throw new IllegalStateException("data is missing from a store view");
    }

    /// The next one that the shape lets through, null at the end and once this is closed.
    private @Nullable KeyValue shaped() throws IOException, GoneException {
        for (var version = following(); version != null; version = following()) {
            var kv = shape.of(read(version));
            if (kv != null) {
                return kv;
            }
        }
        return null;
    }

    private @Nullable KeyVersion following() {
        while (!closed && ahead.isEmpty() && next != null) {
            lookAhead(next);
        }
        return closed ? null : ahead.poll();
    }

    private void lookAhead(byte[] from) {
        var last = new byte[1][];
        int[] seen = {0};
        view.walkLive(from, end, at, (key, newest) -> {
            last[0] = key;
            var version = View.liveAt(newest, at);
            if (version != null) {
                ahead.add(version);
            }
            return ++seen[0] < lookAhead;
        });
        next = seen[0] < lookAhead ? null : Arrays.copyOf(last[0], last[0].length + 1);
    }

    private KeyValue read(KeyVersion version) throws IOException, GoneException {
        var inMemory = view.inTail(version);
        if (inMemory != null) {
            return inMemory;
        }
        var from = file();
        var stored = view.isOf(from) ? records(from).get(Revision.putKey(version.main, version.sub())) : null;
        if (stored != null) {
            return KeyValue.of(stored);
        }
        var compacted = isGoneFrom(from);
        close();
        if (compacted) {
            throw new GoneException();
        }
        throw store.missing(version.main, version.sub());
    }

    private Cursor records(Snapshot from) throws IOException {
        if (records == null) {
            records = from.cursor(Bucket.KEY);
        }
        return records;
    }

    private Snapshot file() {
        var open = file;
        if (open == null) {
            open = store.snapshot();
            file = open;
        }
        return open;
    }

    /// Whether a snapshot that is open by now may lack something of this moment.
    private boolean isGoneFrom(Snapshot open) {
        return !view.isOf(open) || at < store.view().compactRevision();
    }

    /// Lets go of the file; where a piece is being read, its reader does so. What has not been read is lost.
    @Override
    public synchronized void close() {
        closed = true;
        if (reading) {
            return;
        }
        var held = file;
        file = null;
        records = null;
        if (held != null) {
            held.close();
        }
    }

    /// A compaction or another file came between the view and the snapshot.
    private static final class GoneException extends Exception {
        private static final long serialVersionUID = 1;

        GoneException() {
            super("compacted", null, false, false);
        }
    }
}
