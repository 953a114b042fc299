package dev.cetera.mvcc;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.cetera.index.KeyIndex;
import dev.cetera.index.KeyVersion;
import dev.cetera.index.load.IndexKeys;
import dev.cetera.schema.KeyValue;
import dev.cetera.schema.Revision;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// A write transaction. Reads see its own changes, all changes share one main revision, and other readers see none of
/// them before it ends. Confined to the applier. Callers must validate first. Writes never read the backend, because
/// the index has all the prior state that they need.
///
/// A transaction whose changes exceed its memory limit [spills][TxnSpill] them to disk, and ends with [#commit] instead
/// of [#end]. Its writes can then fail for lack of disk space, after which it can be rolled back.
public final class WriteTxn implements AutoCloseable {
    /// The heap that one change uses in the backend, the index, the tail and its event, excluding its key and value.
    private static final long CHANGE_BYTES = 450;

    /// A key is copied for its record, for its event, and for both key spaces of the index.
    private static final int KEY_COPIES = 4;

    /// The estimated size of the changes that a delete collects before it makes them.
    private static final long DELETE_BATCH_BYTES = 1 << 20;

    private final Store store;
    private final long startRevision;
    private final long maxBytes;
    private final Runnable onSpill;
    private final KeyIndex.Savepoint savepoint;

    /// The events of all changes; empty once the transaction has spilled.
    private final List<Event> events = new ArrayList<>(1);

    private int changeCount;

    /// The estimated heap usage of the changes that are in memory.
    private long bytes;

    private @Nullable TxnSpill spill;

    /// The last lookup, until the next change. A transaction usually puts the key that it has compared.
    private @Nullable Lookup lastLookup;

    private record Lookup(byte[] indexKey, @Nullable KeyVersion liveVersion) {}

    WriteTxn(Store store, long startRevision, long maxBytes, Runnable onSpill) {
        this.store = store;
        this.startRevision = startRevision;
        this.maxBytes = maxBytes;
        this.onSpill = onSpill;
        this.savepoint = store.index().savepoint();
    }

    /// Returns the store as this transaction sees it. Valid until the next change.
    View peek() {
        return store.peek(revision(), spill == null ? null : spill.writeThrough());
    }

    /// Returns the number of changes so far, which is the sub revision of the next one.
    int changeCount() {
        return changeCount;
    }

    /// Returns the revision that this transaction sees: the starting revision, plus one once it has made a change.
    public long revision() {
        return changeCount == 0 ? startRevision : startRevision + 1;
    }

    /// Returns the current version of a key, or null if it does not exist.
    public @Nullable KeyValue get(byte[] key) throws IOException {
        return peek().get(key);
    }

    /// Like [View#range]. A revision of 0 or less includes the changes of this transaction.
    public Outcome<RangeResult> range(RangeQuery query) throws IOException {
        return peek().range(query);
    }

    /// Like [View#range(RangeQuery, Predicate)].
    public Outcome<RangeSummary> range(RangeQuery query, Predicate<KeyValue> visitor) throws IOException {
        if (!query.isOneKey() || query.revision() > 0 || query.projection() != RangeQuery.Projection.NUMBERS) {
            return peek().range(query, visitor);
        }
        var version = liveVersion(IndexKeys.of(query.key()));
        if (version != null) {
            var _ = visitor.test(View.numbersOf(version));
        }
        return new Outcome.Success<>(new RangeSummary(version == null ? 0 : 1, revision()));
    }

    private @Nullable KeyVersion liveVersion(byte[] indexKey) throws IOException {
        if (lastLookup == null || !Arrays.equals(lastLookup.indexKey, indexKey)) {
            var version = store.index().peek().versionAsOf(indexKey, startRevision + 1);
            lastLookup = new Lookup(indexKey, IndexKeys.liveOrNull(version));
        }
        return lastLookup.liveVersion;
    }

    /// Puts a key. The arrays must not be modified afterward.
    ///
    /// @param lease 0 for none
    public void put(byte[] key, byte[] value, long lease) throws IOException {
        put(key, UnsafeByteOperations.unsafeWrap(value), lease);
    }

    public void put(byte[] key, ByteString value, long lease) throws IOException {
        var main = startRevision + 1;
        var indexKey = IndexKeys.of(key);
        var liveVersion = liveVersion(indexKey);
        var createRevision = liveVersion == null ? main : liveVersion.createRevision();
        var version = liveVersion == null ? 1 : liveVersion.version() + 1;
        var kv = KeyValue.put(key, createRevision, main, version, value, lease);
        add(indexKey, liveVersion, kv, new Event(Event.Type.PUT, kv));
    }

    /// Deletes the keys of a range, with `end` as in [RangeQuery]. Writes one tombstone for each, in key order.
    ///
    /// @return the number of deleted keys
    public int deleteRange(byte[] key, byte[] end) throws IOException {
        if (end.length == 0) {
            var version = peek().liveAt(key, revision());
            if (version != null) {
                delete(IndexKeys.of(key), version);
            }
            return version == null ? 0 : 1;
        }
        int changesBefore = changeCount;
        var exclusiveEnd = RangeQuery.exclusiveEnd(key, end);
        for (var from = key; from != null; ) {
            from = deleteBatch(from, exclusiveEnd);
        }
        return changeCount - changesBefore;
    }

    /// Deletes the first keys of a range. They are collected first, because a change invalidates the cursor.
    ///
    /// @return the key at which to continue, or null if none is left
    private byte @Nullable [] deleteBatch(byte[] from, byte @Nullable [] end) throws IOException {
        record LiveKey(byte[] indexKey, KeyVersion version) {}
        var batch = new ArrayList<LiveKey>();
        var cursor = peek().liveKeys(from, end, revision());
        boolean hasNext = cursor.next();
        for (long size = 0; hasNext && size < Math.min(maxBytes, DELETE_BATCH_BYTES); hasNext = cursor.next()) {
            batch.add(new LiveKey(cursor.key(), cursor.version()));
            size += CHANGE_BYTES + cursor.keyLength();
        }
        var nextKey = hasNext ? IndexKeys.stripPrefix(cursor.key(), IndexKeys.KEY_PREFIX_BYTES) : null;
        for (var liveKey : batch) {
            delete(liveKey.indexKey, liveKey.version);
        }
        return nextKey;
    }

    private void delete(byte[] indexKey, KeyVersion liveVersion) throws IOException {
        var key = IndexKeys.stripPrefix(indexKey, IndexKeys.KEY_PREFIX_BYTES);
        var event = new Event(Event.Type.DELETE, KeyValue.deleteEvent(key, startRevision + 1));
        add(indexKey, liveVersion, KeyValue.tombstone(key), event);
    }

    private void add(byte[] indexKey, @Nullable KeyVersion liveVersion, KeyValue stored, Event event)
            throws IOException {
        if (changeCount > Revision.MAX_SUB) {
            throw new IllegalStateException("a transaction with more than " + Revision.MAX_SUB + " changes");
        }
        lastLookup = null;
        boolean tombstone = event.type() == Event.Type.DELETE;
        var version = IndexKeys.add(
                store.index(), indexKey, startRevision + 1, changeCount++, tombstone, stored, liveVersion);
        store.add(version, stored, event.kv());
        if (spill == null) {
            events.add(event);
        }
        bytes += CHANGE_BYTES + (long) (KEY_COPIES - 1) * indexKey.length + stored.encoded().length;
        if (bytes > maxBytes) {
            spill();
        }
    }

    private void spill() throws IOException {
        if (spill == null) {
            store.setSpilling(true);
            onSpill.run();
            events.clear();
            spill = store.beginSpill();
        }
        spill.write();
        store.onSpilled();
        bytes = 0;
    }

    /// Returns whether changes were written to disk, so that the transaction must end with [#commit].
    public boolean hasSpilled() {
        return spill != null;
    }

    /// Ends a transaction that has spilled, and with it the backend's open entry. Makes the changes durable, and then
    /// publishes them to readers atomically.
    public void commit(long entryIndex) throws IOException {
        if (spill == null) {
            throw new IllegalStateException("the transaction has not spilled");
        }
        spill.commit(entryIndex, revision(), () -> store.publish(revision()));
        store.writtenRecords.addAndGet(changeCount());
    }

    /// Discards all changes, after a write or [#commit] has found the disk full.
    public void rollBack() throws IOException {
        store.rollBack(savepoint);
    }

    /// Lets commits and the maintenance of the index continue, if the transaction has spilled.
    @Override
    public void close() {
        if (spill != null) {
            store.setSpilling(false);
            spill.close();
            spill = null;
        }
    }

    /// Publishes the changes to readers atomically and returns them. If there are none, the store is unchanged.
    public Changes end() {
        if (spill != null) {
            throw new IllegalStateException("the transaction has spilled");
        }
        store.writtenRecords.addAndGet(changeCount());
        store.endTxn(revision());
        return new Changes(revision(), List.copyOf(events));
    }
}
