package dev.cetera.mvcc;

import dev.cetera.index.KeyVersion;
import dev.cetera.schema.KeyValue;
import dev.cetera.schema.Revision;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// A write transaction. Reads see its own changes, all changes share one main revision, and other readers see none of
/// them before [#end]. Confined to the applier. There is no rollback, so callers must validate first. Writes never read
/// the backend, because the index has all the prior state that they need.
public final class WriteTxn {
    private final Store store;
    private final long startRevision;
    private final List<Event> events = new ArrayList<>(1);

    WriteTxn(Store store, long startRevision) {
        this.store = store;
        this.startRevision = startRevision;
    }

    /// Returns the revision that this transaction sees: the starting revision, plus one once it has made a change.
    public long revision() {
        return events.isEmpty() ? startRevision : startRevision + 1;
    }

    /// Returns the current version of a key, or null if it does not exist.
    public @Nullable KeyValue get(byte[] key) throws IOException {
        return store.peek(revision()).get(key);
    }

    /// Like [View#range]. A revision of 0 or less includes the changes of this transaction.
    public Outcome<RangeResult> range(RangeQuery query) throws IOException {
        return store.peek(revision()).range(query);
    }

    /// Like [View#range(RangeQuery, Predicate)].
    public Outcome<RangeSummary> range(RangeQuery query, Predicate<KeyValue> taker) throws IOException {
        return store.peek(revision()).range(query, taker);
    }

    /// Puts a key. The arrays must not be modified afterward.
    ///
    /// @param lease 0 for none
    public void put(byte[] key, byte[] value, long lease) throws IOException {
        var main = startRevision + 1;
        var indexKey = IndexKeys.of(key);
        var alive = IndexKeys.live(store.index().peek().asOf(indexKey, main));
        var createRevision = alive == null ? main : alive.createRevision();
        var version = alive == null ? 1 : alive.version() + 1;
        var kv = KeyValue.put(key, createRevision, main, version, value, lease);
        add(indexKey, alive, kv, new Event(Event.Type.PUT, kv));
    }

    /// Deletes the keys of a range, with `end` as in [RangeQuery]. Writes one tombstone for each, in key order.
    ///
    /// @return the number of deleted keys
    public int deleteRange(byte[] key, byte[] end) throws IOException {
        record Found(byte[] indexKey, KeyVersion version) {}
        var found = new ArrayList<Found>();
        var view = store.peek(revision());
        if (end.length == 0) {
            var version = view.liveAt(key, revision());
            if (version != null) {
                found.add(new Found(IndexKeys.of(key), version));
            }
        } else {
            var live = view.live(key, RangeQuery.exclusiveEnd(key, end), revision());
            while (live.next()) {
                found.add(new Found(live.key(), live.version()));
            }
        }
        for (var each : found) {
            var deleted = IndexKeys.strip(each.indexKey, IndexKeys.KEY_PREFIX_BYTES);
            var event = new Event(Event.Type.DELETE, KeyValue.deleted(deleted, startRevision + 1));
            add(each.indexKey, each.version, KeyValue.tombstone(deleted), event);
        }
        return found.size();
    }

    private void add(byte[] indexKey, @Nullable KeyVersion alive, KeyValue stored, Event event) {
        var sub = events.size();
        if (sub > Revision.MAX_SUB) {
            throw new IllegalStateException("a transaction with more than " + Revision.MAX_SUB + " changes");
        }
        boolean tombstone = event.type() == Event.Type.DELETE;
        var version = IndexKeys.add(store.index(), indexKey, startRevision + 1, sub, tombstone, stored, alive);
        store.add(version, stored, event.kv());
        events.add(event);
    }

    /// Publishes the changes to readers atomically and returns them. If there are none, the store is unchanged.
    public Changes end() {
        store.end(revision());
        return new Changes(revision(), List.copyOf(events));
    }
}
