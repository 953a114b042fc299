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
    /// Filters or trims each key-value for the response.
    @FunctionalInterface
    public interface Shape {
        Shape AS_STORED = kv -> kv;

        /// Returns the key-value to include, or null to omit it.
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
    private final long rangeCount;
    private final Summary summary;

    // State confined to the thread that reads a chunk; the lock taken before and after each chunk publishes it
    private final Queue<KeyVersion> prefetched = new ArrayDeque<>();

    /// The key at which the index walk resumes, or null if it is complete.
    private byte @Nullable [] next;

    /// The number of key-values not yet returned.
    private long remaining;

    private @Nullable Snapshot file;

    /// A cursor in the backend snapshot. It is reused because adjacent keys were often written consecutively.
    private @Nullable Cursor records;

    /// Whether a chunk is being read, which needs the backend snapshot until it ends.
    @GuardedBy("this")
    private boolean reading;

    /// Written under the lock; the thread that reads a chunk checks it without the lock.
    private volatile boolean closed;

    private RangeCursor(Store store, View view, RangeQuery query, long at, Shape shape, long keep)
            throws IOException, GoneException {
        this.store = store;
        this.view = view;
        this.end = query.exclusiveEnd();
        this.at = at;
        this.lookAhead = store.limits().lookAhead();
        this.shape = shape;
        this.rangeCount = view.count(query.key(), end, at);
        synchronized (this) {
            next = query.key();
            long most = query.maxKeyValues();
            summary = shape.equals(Shape.AS_STORED) ? summarizeFromIndex(most, keep) : summarizeFromValues(most, keep);
            remaining = summary.number();
            prefetched.clear();
            next = query.key();
            if (summary.whole() != null) {
                close();
            }
        }
    }

    /// Computes the summary from the index alone, which suffices for unmodified key-values.
    private Summary summarizeFromIndex(long most, long keep) throws IOException, GoneException {
        long total = 0;
        long sum = 0;
        var kept = new ArrayList<KeyVersion>();
        for (var version = nextVersion(); version != null && total < most; version = nextVersion()) {
            total++;
            sum += KeyValue.listedBytes(version.bytes);
            if (sum <= keep) {
                kept.add(version);
            }
        }
        if (sum > keep) {
            // A compaction is published in a view before it removes any record.
            if (mayBeCompactedIn(file())) {
                close();
                throw new GoneException();
            }
            return new Summary(total, sum, total < rangeCount, null);
        }
        var whole = new ArrayList<KeyValue>(kept.size());
        for (var version : kept) {
            whole.add(read(version));
        }
        return new Summary(total, sum, total < rangeCount, whole);
    }

    private Summary summarizeFromValues(long most, long keep) throws IOException, GoneException {
        long total = 0;
        long sum = 0;
        var kept = new ArrayList<KeyValue>();
        var kv = nextShaped();
        for (; kv != null && total < most; kv = nextShaped()) {
            total++;
            sum += kv.listedBytes();
            if (sum <= keep) {
                kept.add(kv);
            } else if (!kept.isEmpty()) {
                kept = new ArrayList<>();
            }
        }
        return new Summary(total, sum, kv != null, sum <= keep ? kept : null);
    }

    /// Opens a cursor. Fails with the same errors as [View#range].
    ///
    /// @param keep the size up to which the result is read at once; see [#whole]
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

    /// Returns the store revision of the cursor's view.
    public long revision() {
        return view.revision();
    }

    /// Returns the number of keys in the range, before filters and limit.
    public long count() {
        return rangeCount;
    }

    /// Returns whether the limit truncated the result.
    public boolean more() {
        return summary.more();
    }

    /// Returns the total number of key-values in the result.
    public long number() {
        return summary.number();
    }

    /// Returns the sum of [KeyValue#listedBytes] over the result.
    public long bytes() {
        return summary.bytes();
    }

    /// Returns the complete result if its size is within `keep`, otherwise null. If it is not null, the cursor is
    /// already closed.
    public @Nullable List<KeyValue> whole() {
        return summary.whole();
    }

    /// Returns the next chunk: at least one key-value, and as many as it takes to reach `most` bytes. Returns an
    /// empty list after the last chunk and once the cursor is closed, never a partial chunk.
    public List<KeyValue> next(long most) throws IOException {
        synchronized (this) {
            if (closed) {
                return List.of();
            }
            reading = true;
        }
        try {
            return readChunk(most);
        } finally {
            synchronized (this) {
                reading = false;
                if (closed || remaining == 0) {
                    close();
                }
            }
        }
    }

    private List<KeyValue> readChunk(long most) throws IOException {
        var chunk = new ArrayList<KeyValue>();
        for (long total = 0; total < most && remaining > 0; remaining--) {
            var kv = nextExpected();
            if (kv == null) {
                return List.of();
            }
            total += kv.listedBytes();
            chunk.add(kv);
        }
        return chunk;
    }

    /// Returns the next key-value of the result, which must exist. Returns null once the cursor is closed.
    private @Nullable KeyValue nextExpected() throws IOException {
        try {
            var kv = nextShaped();
            if (kv != null || closed) {
                return kv;
            }
        } catch (GoneException impossible) {
            throw new IllegalStateException("data is missing from a backend snapshot", impossible);
        }
        throw new IllegalStateException("data is missing from a store view");
    }

    /// Returns the next key-value that passes the shape; null at the end and once the cursor is closed.
    private @Nullable KeyValue nextShaped() throws IOException, GoneException {
        for (var version = nextVersion(); version != null; version = nextVersion()) {
            var kv = shape.of(read(version));
            if (kv != null) {
                return kv;
            }
        }
        return null;
    }

    private @Nullable KeyVersion nextVersion() {
        while (!closed && prefetched.isEmpty() && next != null) {
            lookAhead(next);
        }
        return closed ? null : prefetched.poll();
    }

    private void lookAhead(byte[] from) {
        var last = new byte[1][];
        int[] seen = {0};
        view.walkLive(from, end, at, (key, newest) -> {
            last[0] = key;
            var version = View.liveAt(newest, at);
            if (version != null) {
                prefetched.add(version);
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
        var compacted = mayBeCompactedIn(from);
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

    /// Returns whether an already open backend snapshot may lack records of the cursor's revision.
    private boolean mayBeCompactedIn(Snapshot open) {
        return !view.isOf(open) || at < store.view().compactRevision();
    }

    /// Releases the backend snapshot, or leaves that to the reader if a chunk is being read. Unread key-values are
    /// discarded.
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

    /// Thrown if a compaction or a backend replacement happened between taking the view and opening the snapshot.
    private static final class GoneException extends Exception {
        private static final long serialVersionUID = 1;

        GoneException() {
            super("compacted", null, false, false);
        }
    }
}
