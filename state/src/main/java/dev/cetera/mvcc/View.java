package dev.cetera.mvcc;

import dev.cetera.api.Refusal;
import dev.cetera.index.IndexSnapshot;
import dev.cetera.index.KeyCursor;
import dev.cetera.index.KeyVersion;
import dev.cetera.index.load.IndexKeys;
import dev.cetera.scan.ScanMeter;
import dev.cetera.schema.KeyValue;
import dev.cetera.schema.Snapshot;
import java.io.IOException;
import java.util.ArrayList;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// A point-in-time view of the store. Immutable, and free to take or drop. It does not block compaction: reads of data
/// compacted after the view was taken eventually fail with [Refusal#COMPACTED], and so do all reads once the index has
/// closed its files. [Store#read] prevents the latter, and retries after the former.
///
/// Reads are complete and atomic for the following reasons. The index, the tail and both revisions are published
/// together, after the transaction has ended. A key-value leaves the tail of later views only once it is committed, and
/// a reader opens its backend snapshot after taking the view, so any revision that is in the index but not in the tail
/// was committed before the snapshot. If the snapshot lacks it, a compaction has removed it. That compaction was
/// published in a newer view before its first removal, and it removes only what is superseded at its revision. Its
/// revision is therefore above the requested one, and the read returns an error rather than a gap.
///
/// When the backend is replaced by another member's, the generation that views and snapshots both carry prevents mixing
/// an old view with the new backend.
public final class View {
    private static final byte[] EMPTY = {};

    private final Store store;
    private final IndexSnapshot index;
    private final Tail.Slice tail;
    private final long revision;
    private final long compactRevision;
    private final long generation;

    /// Opens a snapshot with the records that the tail lacks; null if the backend's last commit has them.
    private final @Nullable Supplier<Snapshot> records;

    View(Store store, IndexSnapshot index, Tail.Slice tail, long revision, long compactRevision) {
        this(store, index, tail, revision, compactRevision, store.generation(), null);
    }

    View(
            Store store,
            IndexSnapshot index,
            Tail.Slice tail,
            long revision,
            long compactRevision,
            long generation,
            @Nullable Supplier<Snapshot> records) {
        this.records = records;
        this.store = store;
        this.index = index;
        this.tail = tail;
        this.revision = revision;
        this.compactRevision = compactRevision;
        this.generation = generation;
    }

    /// Returns this view with all its reads on one snapshot, which must have been opened after it and stay open.
    View on(Snapshot snapshot) {
        return new View(
                store,
                index,
                tail.size() == 0 ? Tail.Slice.EMPTY : tail,
                revision,
                compactRevision,
                generation,
                snapshot::duplicate);
    }

    /// Returns this view for reads of the index alone, or of a snapshot that has all changes of the tail.
    View withoutTail() {
        return new View(store, index, Tail.Slice.EMPTY, revision, compactRevision, generation, null);
    }

    /// Returns a newer view with the records of this one. It may be read only at revisions that both can read.
    View withIndexOf(View newer) {
        return new View(store, newer.index, tail, newer.revision, newer.compactRevision, generation, records);
    }

    /// Returns false if the store's contents were replaced after this view was taken. The view then serves only
    /// what is in memory and reports the rest as compacted, so the caller should take a new one.
    public boolean isCurrent() {
        return generation == store.generation();
    }

    /// Returns whether a compaction, an index merge or a backend replacement may have removed data that this view
    /// refers to.
    public boolean isStale() {
        return store.view().compactRevision > revision || !isCurrent() || index.isReleased();
    }

    /// Opens the backend snapshot from which this view reads records. The caller must close it.
    Snapshot openBackend() {
        return records == null ? store.snapshot() : records.get();
    }

    boolean isOf(Snapshot snapshot) {
        return generation == snapshot.generation();
    }

    public long revision() {
        return revision;
    }

    /// Returns the revision of the last accepted compaction, or -1 if there was none. It is the oldest readable
    /// revision.
    public long compactRevision() {
        return compactRevision;
    }

    /// Returns the key-values of a range. The latest revision means this view's revision. The query fails as
    /// compacted if a later compaction has removed data that the view needs, or if the view is no longer current.
    /// The caller should then take a new view, as [Store#range] does.
    public Outcome<RangeResult> range(RangeQuery query) throws IOException {
        var kvs = new ArrayList<KeyValue>();
        return switch (range(query, kvs::add)) {
            case Outcome.Refused<RangeSummary>(var reason) -> new Outcome.Refused<>(reason);
            case Outcome.Success<RangeSummary>(var rangeSummary) ->
                new Outcome.Success<>(new RangeResult(kvs, rangeSummary.count(), rangeSummary.revision()));
        };
    }

    /// Like [#range(RangeQuery)], but passes the key-values to a consumer one at a time, without retaining them.
    ///
    /// @param visitor returns false to stop; it must discard what it received if the result is an error
    public Outcome<RangeSummary> range(RangeQuery query, Predicate<KeyValue> visitor) throws IOException {
        var readRevision = query.revision() <= 0 ? revision : query.revision();
        var refusal = checkRevision(readRevision);
        if (refusal != null) {
            return new Outcome.Refused<>(refusal);
        }
        if (!index.retain()) {
            return new Outcome.Refused<>(Refusal.COMPACTED);
        }
        try (var reader = new RecordReader(store, this, readRevision)) {
            long count = read(query, readRevision, reader, visitor);
            return new Outcome.Success<>(new RangeSummary(count, revision));
        } catch (RecordReader.StaleViewException _) {
            return new Outcome.Refused<>(Refusal.COMPACTED);
        } finally {
            index.release();
        }
    }

    /// Returns the number of keys in the range.
    private long read(RangeQuery query, long readRevision, RecordReader reader, Predicate<KeyValue> visitor)
            throws IOException, RecordReader.StaleViewException {
        long maxKvs = query.maxKeyValues();
        if (query.isOneKey()) {
            var version = liveAt(query.key(), readRevision);
            if (version != null && maxKvs > 0) {
                var _ = visitor.test(project(query, version, reader));
            }
            return version == null ? 0 : 1;
        }
        if (maxKvs > 0) {
            var cursor = liveKeys(query.key(), query.exclusiveEnd(), readRevision);
            long visited = 0;
            do {
                if (!cursor.next()) {
                    return visited;
                }
            } while (visitor.test(project(query, cursor.version(), reader)) && ++visited < maxKvs);
        }
        return count(query.key(), query.exclusiveEnd(), readRevision).keys();
    }

    private static KeyValue project(RangeQuery query, KeyVersion version, RecordReader reader)
            throws IOException, RecordReader.StaleViewException {
        return query.projection() == RangeQuery.Projection.NUMBERS ? numbersOf(version) : reader.read(version);
    }

    static KeyValue numbersOf(KeyVersion version) {
        return KeyValue.put(EMPTY, version.createRevision(), version.main(), version.version(), EMPTY, 0);
    }

    // The following methods require the applier's thread, or a view from Store.withView.

    /// See [Store#previousKv]. Returns null also if this view is no longer current.
    @Nullable
    KeyValue previousKv(KeyValue kv) throws IOException {
        var readRevision = kv.modRevision() - 1;
        var version = readRevision < compactRevision ? null : liveAt(kv.key(), readRevision);
        try (var reader = new RecordReader(store, this, readRevision)) {
            return version == null ? null : reader.read(version);
        } catch (RecordReader.StaleViewException _) {
            return null;
        }
    }

    /// See [Store#firstChange].
    long firstChange(byte[] key, byte[] end, long fromRevision, int maxKeys) throws IOException {
        if (fromRevision < compactRevision) {
            return fromRevision;
        }
        long first = revision + 1;
        var keys = index.changedSince(
                IndexKeys.of(key), IndexKeys.rangeEnd(RangeQuery.exclusiveEnd(key, end)), fromRevision);
        for (int visited = 1; first > fromRevision && keys.next(); visited++) {
            if (visited > maxKeys) {
                return fromRevision;
            }
            if (keys.version().main() >= fromRevision) {
                first = firstChange(keys.key(), fromRevision, first);
            }
        }
        return first;
    }

    /// Returns the first revision in `[from, limit)` that changes a key, or `limit`, by binary search.
    private long firstChange(byte[] indexKey, long fromRevision, long limit) throws IOException {
        long low = fromRevision;
        long earliest = limit;
        for (long probe = limit - 1; low < earliest; probe = (low + earliest - 1) >>> 1) {
            var version = index.versionAsOf(indexKey, probe);
            if (version != null && version.main() >= fromRevision) {
                earliest = version.main();
            } else {
                low = probe + 1;
            }
        }
        return earliest;
    }

    IndexSnapshot index() {
        return index;
    }

    Tail.Slice tail() {
        return tail;
    }

    /// Returns the current version of a key, or null if it does not exist.
    @Nullable
    KeyValue get(byte[] key) throws IOException {
        var version = liveAt(key, revision);
        try (var reader = new RecordReader(store, this, revision)) {
            return version == null ? null : reader.read(version);
        } catch (RecordReader.StaleViewException e) {
            throw new IllegalStateException("a key's current version is compacted", e);
        }
    }

    /// Returns the version that a key has at a revision, or null if it does not exist then.
    @Nullable
    KeyVersion liveAt(byte[] key, long readRevision) throws IOException {
        ScanMeter.charge(ScanMeter.LOOKUP);
        return IndexKeys.liveOrNull(index.versionAsOf(IndexKeys.of(key), readRevision));
    }

    /// Returns a cursor over the keys of a range that are live at a revision. A null `end` is unbounded.
    KeyCursor liveKeys(byte[] first, byte @Nullable [] end, long readRevision) {
        return index.liveKeys(IndexKeys.of(first), IndexKeys.rangeEnd(end), readRevision);
    }

    /// Counts the keys of a range that are live at a revision.
    RangeSize count(byte[] first, byte @Nullable [] end, long readRevision) throws IOException {
        return RangeSize.of(
                index.count(IndexKeys.of(first), IndexKeys.rangeEnd(end), readRevision), IndexKeys.KEY_PREFIX_BYTES);
    }

    /// Returns the error for a read at a revision, or null if it is readable.
    @Nullable
    Refusal checkRevision(long readRevision) {
        if (readRevision > revision) {
            return Refusal.FUTURE_REVISION;
        }
        return readRevision < compactRevision ? Refusal.COMPACTED : null;
    }
}
