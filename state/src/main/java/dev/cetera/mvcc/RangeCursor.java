package dev.cetera.mvcc;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cetera.api.Refusal;
import dev.cetera.index.KeyCursor;
import dev.cetera.index.KeyVersion;
import dev.cetera.mvcc.RecordReader.GoneException;
import dev.cetera.schema.KeyValue;
import java.io.Closeable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Reads the key-values of a range at one revision, in key order and in chunks, so that unread data uses no memory. The
/// count and total size are computed up front, by walking the index or, if the key-values are filtered or trimmed, the
/// key-values themselves.
///
/// From then until it is closed, the cursor holds a backend snapshot and the index files. Neither a compaction nor a
/// replacement of the file can affect it between chunks, and the file cannot reuse pages in the meantime.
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

    private final View view;
    private final Shape shape;
    private final long rangeCount;
    private final Summary summary;

    // State confined to the thread that reads a chunk; the lock taken before and after each chunk publishes it
    private final RecordReader reader;
    private KeyCursor keys;

    /// The number of key-values not yet returned.
    private long remaining;

    /// Whether a chunk is being read, which needs the backend snapshot until it ends.
    @GuardedBy("this")
    private boolean reading;

    @GuardedBy("this")
    private boolean released;

    /// Written under the lock; the thread that reads a chunk checks it without the lock.
    private volatile boolean closed;

    /// Takes ownership of the reader, and of one reference to the view's index.
    private RangeCursor(View view, RecordReader reader, RangeQuery query, long at, Shape shape, long keep)
            throws IOException, GoneException {
        this.view = view;
        this.reader = reader;
        this.shape = shape;
        synchronized (this) {
            keys = view.live(query.key(), query.exclusiveEnd(), at);
            long most = query.maxKeyValues();
            boolean unmodified = shape.equals(Shape.AS_STORED);
            summary = unmodified ? summarizeFromIndex(most, keep) : summarizeFromValues(most, keep);
            rangeCount = unmodified && !summary.more()
                    ? summary.number()
                    : view.count(query.key(), query.exclusiveEnd(), at).keys();
            remaining = summary.number();
            if (summary.whole() != null) {
                close();
            } else {
                keys = view.live(query.key(), query.exclusiveEnd(), at);
            }
        }
    }

    /// Computes the summary from the index alone, which suffices for unmodified key-values.
    private Summary summarizeFromIndex(long most, long keep) throws IOException, GoneException {
        long total = 0;
        long sum = 0;
        var kept = new ArrayList<KeyVersion>();
        var version = nextVersion();
        for (; version != null && total < most; version = nextVersion()) {
            total++;
            sum += KeyValue.listedBytes(version.bytes());
            if (sum <= keep) {
                kept.add(version);
            }
        }
        if (sum > keep) {
            reader.requireComplete();
            return new Summary(total, sum, version != null, null);
        }
        var whole = new ArrayList<KeyValue>(kept.size());
        for (var each : kept) {
            whole.add(reader.read(each));
        }
        return new Summary(total, sum, version != null, whole);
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
        if (!view.index().retain()) {
            return new Outcome.Refused<>(Refusal.COMPACTED);
        }
        var reader = new RecordReader(store, view, at);
        RangeCursor cursor = null;
        try {
            cursor = new RangeCursor(view, reader, query, at, shape, keep);
            return new Outcome.Done<>(cursor);
        } catch (GoneException _) {
            return new Outcome.Refused<>(Refusal.COMPACTED);
        } finally {
            if (cursor == null) {
                reader.close();
                view.index().release();
            }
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
            var kv = shape.of(reader.read(version));
            if (kv != null) {
                return kv;
            }
        }
        return null;
    }

    private @Nullable KeyVersion nextVersion() throws IOException {
        return !closed && keys.next() ? keys.version() : null;
    }

    /// Releases the backend snapshot and the index, or leaves that to the reader if a chunk is being read. Unread
    /// key-values are discarded.
    @Override
    public synchronized void close() {
        closed = true;
        if (!reading && !released) {
            released = true;
            reader.close();
            view.index().release();
        }
    }
}
