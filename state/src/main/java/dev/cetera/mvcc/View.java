package dev.cetera.mvcc;

import dev.cetera.api.Refusal;
import dev.cetera.bolt.Cursor;
import dev.cetera.schema.Bucket;
import dev.cetera.schema.KeyValue;
import dev.cetera.schema.Revision;
import dev.cetera.schema.Snapshot;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// A point-in-time view of the store. Immutable, and free to take or drop. It does not block compaction: reads of data
/// compacted after the view was taken eventually fail with [Refusal#COMPACTED].
///
/// Reads are complete and atomic for the following reasons. The index root, the tail and both revisions are published
/// together, after the transaction has ended. A key-value leaves the tail of later views only once it is committed, and
/// a reader opens its backend snapshot after taking the view, so any revision that is in the index but not in the tail
/// was committed before the snapshot. If the snapshot lacks it, a compaction has removed it. That compaction was
/// published in a newer view before its first removal, and it removes only what is superseded at its revision. Its
/// revision is therefore above the requested one, and the read returns an error rather than a gap.
///
/// When the backend is replaced by another member's, the generation that views and snapshots both carry prevents mixing
/// an old view with the new backend.
public final class View {
    private static final byte[] NONE = {};

    private final Store store;
    private final KeyIndex.Root root;
    private final Tail.Slice tail;
    private final long revision;
    private final long compactRevision;
    private final long generation;

    View(Store store, KeyIndex.Root root, Tail.Slice tail, long revision, long compactRevision) {
        this.store = store;
        this.root = root;
        this.tail = tail;
        this.revision = revision;
        this.compactRevision = compactRevision;
        this.generation = store.generation();
    }

    /// Returns false if the store's contents were replaced after this view was taken. The view then serves only
    /// what is in memory and reports the rest as compacted, so the caller should take a new one.
    public boolean isCurrent() {
        return generation == store.generation();
    }

    /// Returns whether a compaction or a backend replacement may have removed data that this view refers to.
    public boolean isOvertaken() {
        return store.view().compactRevision > revision || !isCurrent();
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
            case Outcome.Done<RangeSummary>(var rangeSummary) ->
                new Outcome.Done<>(new RangeResult(kvs, rangeSummary.count(), rangeSummary.revision()));
        };
    }

    /// Like [#range(RangeQuery)], but passes the key-values to a consumer one at a time, without retaining them.
    ///
    /// @param taker returns false to stop; it must discard what it received if the result is an error
    public Outcome<RangeSummary> range(RangeQuery query, Predicate<KeyValue> taker) throws IOException {
        var at = query.revision() <= 0 ? revision : query.revision();
        var refusal = refusal(at);
        if (refusal != null) {
            return new Outcome.Refused<>(refusal);
        }
        var first = query.key();
        var end = query.exclusiveEnd();
        var most = query.maxKeyValues();
        var found = new ArrayList<KeyVersion>();
        long count;
        if (query.isOneKey()) {
            var version = liveAt(root.get(first), at);
            count = version == null ? 0 : 1;
            if (version != null && most > 0) {
                found.add(version);
            }
        } else if (at == revision) {
            count = count(first, end, at);
            collect(first, end, at, Math.min(count, most), found);
        } else {
            count = collect(first, end, at, most, found);
        }
        if (query.want() == RangeQuery.Projection.NUMBERS) {
            emitMetadata(found, taker);
        } else if (!fetch(found, at, taker)) {
            return new Outcome.Refused<>(Refusal.COMPACTED);
        }
        return new Outcome.Done<>(new RangeSummary(count, revision));
    }

    /// Returns the number of keys in a range, in O(log n) and without reading the backend.
    ///
    /// @param end as in [RangeQuery]
    public long count(byte[] key, byte[] end) {
        return count(key, RangeQuery.exclusiveEnd(key, end), revision);
    }

    /// Returns the version of a key that precedes the given one, for an event's `prev_kv`. Returns null if there
    /// was none, it is compacted, or this view is no longer current.
    public @Nullable KeyValue before(KeyValue kv) throws IOException {
        var at = kv.modRevision() - 1;
        var version = at < compactRevision ? null : liveAt(root.get(kv.key()), at);
        if (version == null) {
            return null;
        }
        return fetch(version, at);
    }

    /// Returns the first revision at or after `from` that changes a key in the range, or this view's revision plus
    /// one if there is none. Uses only the index, which has all changes from the compact revision on, including
    /// deletions.
    ///
    /// @param end as in [RangeQuery]
    /// @param most the maximum number of keys to visit; if there are more, or `from` is compacted, the result is
    ///     `from`
    public long firstChange(byte[] key, byte[] end, long from, int most) {
        if (from < compactRevision) {
            return from;
        }
        long[] first = {revision + 1};
        int[] seen = {0};
        walk(key, RangeQuery.exclusiveEnd(key, end), (_, newest) -> {
            var change = newest.since(from);
            if (++seen[0] > most) {
                first[0] = from;
            } else if (change != null) {
                first[0] = Math.min(first[0], change.main);
            }
            return first[0] > from;
        });
        return first[0];
    }

    /// Returns the index as of this view.
    KeyIndex.Root root() {
        return root;
    }

    Tail.Slice tail() {
        return tail;
    }

    /// Returns the current version of a key, or null if it does not exist.
    @Nullable
    KeyValue get(byte[] key) throws IOException {
        var version = liveAt(root.get(key), revision);
        if (version == null) {
            return null;
        }
        var kv = fetch(version, revision);
        if (kv == null) {
            throw new IllegalStateException("revision " + version.main + " is compacted, but was not superseded");
        }
        return kv;
    }

    static @Nullable KeyVersion liveAt(@Nullable KeyVersion newest, long at) {
        var version = newest == null ? null : newest.asOf(at);
        return version == null || version.isTombstone() ? null : version;
    }

    /// Visits the keys of a range in order, as of this view.
    void walk(byte[] first, byte @Nullable [] end, KeyIndex.Visitor visitor) {
        if (end == null || Arrays.compareUnsigned(first, end) < 0) {
            root.walk(first, end, visitor);
        }
    }

    /// Visits, in order, the keys of a range that are live at a revision. May also visit some that are not.
    void walkLive(byte[] first, byte @Nullable [] end, long at, KeyIndex.Visitor visitor) {
        if (at != revision) {
            walk(first, end, visitor);
        } else if (end == null || Arrays.compareUnsigned(first, end) < 0) {
            root.walkLive(first, end, visitor);
        }
    }

    /// Returns the error for a read at a revision, or null if it is readable.
    @Nullable
    Refusal refusal(long at) {
        if (at > revision) {
            return Refusal.FUTURE_REVISION;
        }
        return at < compactRevision ? Refusal.COMPACTED : null;
    }

    /// Counts the keys of a range that are live at a revision.
    long count(byte[] first, byte @Nullable [] end, long at) {
        return at == revision ? root.countLive(first, end) : collect(first, end, at, 0, new ArrayList<>());
    }

    /// Returns a version's key-value from the tail, or null if only the backend has it.
    @Nullable
    KeyValue inTail(KeyVersion version) {
        return version.main >= tail.firstMain() ? tail.find(version.main, version.sub()) : null;
    }

    /// Collects the first `most` versions that are live at a revision, and returns the count of live keys visited.
    /// At the view's own revision it stops early, because the index provides the count.
    private long collect(byte[] first, byte @Nullable [] end, long at, long most, List<KeyVersion> into) {
        var count = new long[1];
        if (at == revision && most == 0) {
            return 0;
        }
        walkLive(first, end, at, (_, newest) -> {
            var version = liveAt(newest, at);
            if (version != null) {
                count[0]++;
                if (into.size() < most) {
                    into.add(version);
                }
            }
            return at != revision || into.size() < most;
        });
        return count[0];
    }

    private static void emitMetadata(List<KeyVersion> versions, Predicate<KeyValue> consumer) {
        for (var version : versions) {
            var numbers = KeyValue.put(NONE, version.createRevision(), version.main, version.version(), NONE, 0);
            if (!consumer.test(numbers)) {
                return;
            }
        }
    }

    private @Nullable KeyValue fetch(KeyVersion version, long at) throws IOException {
        var kvs = new ArrayList<KeyValue>(1);
        return fetch(List.of(version), at, kvs::add) ? kvs.getFirst() : null;
    }

    /// Passes the key-values of these versions to the consumer. Returns false if a compaction or a backend
    /// replacement intervened.
    private boolean fetch(List<KeyVersion> versions, long at, Predicate<KeyValue> consumer) throws IOException {
        Snapshot snapshot = null;
        Cursor records = null;
        try {
            for (var version : versions) {
                var kv = inTail(version);
                if (kv == null) {
                    snapshot = snapshot == null ? store.snapshot() : snapshot;
                    if (!isOf(snapshot)) {
                        return false;
                    }
                    records = records == null ? snapshot.cursor(Bucket.KEY) : records;
                    var bytes = records.get(Revision.putKey(version.main, version.sub()));
                    if (bytes == null) {
                        if (at < store.view().compactRevision) {
                            return false;
                        }
                        throw store.missing(version.main, version.sub());
                    }
                    kv = KeyValue.of(bytes);
                }
                if (!consumer.test(kv)) {
                    return true;
                }
            }
        } finally {
            if (snapshot != null) {
                snapshot.close();
            }
        }
        return true;
    }
}
