package dev.cetera.mvcc;

import dev.cetera.schema.KeyValue;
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
    /// @return whether the previous version of the key had a lease
    public boolean put(byte[] key, byte[] value, long lease) {
        var old = store.index().get(key);
        var main = startRevision + 1;
        var sub = events.size();
        var alive = old == null || old.isTombstone() ? null : old;
        var createRevision = alive == null ? main : alive.createRevision();
        var version = alive == null ? 1 : alive.version() + 1;
        var kv = KeyValue.put(key, createRevision, main, version, value, lease);
        store.add(
                key, KeyVersion.put(main, sub, createRevision, version, lease != 0, kv.encoded().length, old), kv, kv);
        events.add(new Event(Event.Type.PUT, kv));
        return old != null && old.isLeased();
    }

    /// Deletes the keys of a range, with `end` as in [RangeQuery]. Writes one tombstone for each, in key order.
    public List<DeletedKey> deleteRange(byte[] key, byte[] end) {
        record Found(byte[] key, KeyVersion newest) {}
        var found = new ArrayList<Found>();
        var view = store.peek(revision());
        view.walk(key, RangeQuery.exclusiveEnd(key, end), (each, newest) -> {
            if (!newest.isTombstone()) {
                found.add(new Found(each, newest));
            }
            return true;
        });
        var deleted = new ArrayList<DeletedKey>(found.size());
        for (var each : found) {
            deleted.add(new DeletedKey(each.key, each.newest.isLeased()));
            var main = startRevision + 1;
            var event = KeyValue.deleted(each.key, main);
            store.add(
                    each.key,
                    KeyVersion.tombstone(main, events.size(), each.newest),
                    KeyValue.tombstone(each.key),
                    event);
            events.add(new Event(Event.Type.DELETE, event));
        }
        return deleted;
    }

    /// Publishes the changes to readers atomically and returns them. If there are none, the store is unchanged.
    public Changes end() {
        store.end(revision());
        return new Changes(revision(), List.copyOf(events));
    }
}
