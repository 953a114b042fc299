package dev.cetera.mvcc;

import dev.cetera.api.Refusal;
import dev.cetera.index.KeyCursor;
import dev.cetera.index.KeyVersion;
import dev.cetera.index.load.IndexKeys;
import dev.cetera.schema.Bucket;
import dev.cetera.schema.KeyValue;
import dev.cetera.schema.Revision;
import java.io.IOException;
import java.util.Arrays;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Reads [RevisionChanges] from a [ReadPin], which it holds until it is closed. Between
/// scans it keeps no record in memory. Confined to one thread at a time.
///
/// Records are ordered by sub revision, not by key. The first scans therefore search the index for the span of sub
/// revisions that concern the range, so that a range of a few keys costs a few lookups in a revision of any size. The
/// search is abandoned once it has cost about a tenth of reading every record.
final class StoredRevision implements RevisionChanges {
    /// The cost of a key that needs an index lookup, relative to one that the search only passes.
    private static final int LOOKUP_COST = 8;

    /// The cost that the search may have for each record of the revision.
    private static final int COST_PER_RECORD = 2;

    private final Store store;
    private final ReadPin pin;
    private final long revision;
    private final byte[] first;
    private final byte @Nullable [] end;

    /// False if the preceding revision is compacted.
    private final boolean hasPrevious;

    /// Null once the span is final.
    private @Nullable KeyCursor searchCursor;

    private long searchBudget;
    private long firstSub = END;
    private long lastSub = -1;
    private long examinedCount;

    private StoredRevision(
            Store store, ReadPin pin, long revision, byte[] first, byte @Nullable [] end, boolean hasPrevious) {
        this.store = store;
        this.pin = pin;
        this.revision = revision;
        this.first = first;
        this.end = end;
        this.hasPrevious = hasPrevious;
        pin.onRelease(() -> searchCursor = null);
    }

    /// Opens a revision, or fails if it is compacted or the view is out of date.
    ///
    /// @param end exclusive; null if there is none
    /// @param compactRevision returns the newest compaction that can have affected the view's backend snapshots
    static Outcome<RevisionChanges> open(
            Store store, View view, long revision, byte[] first, byte @Nullable [] end, LongSupplier compactRevision)
            throws IOException {
        var refusal = view.checkRevision(revision);
        if (refusal != null || !view.index().retain()) {
            return new Outcome.Refused<>(refusal == null ? Refusal.COMPACTED : refusal);
        }
        var pin = new ReadPin(store, ReadPin.Kind.REVISION, view.openBackend(), view, revision - 1);
        try {
            // A compaction is published before it removes any record.
            long compacted = compactRevision.getAsLong();
            if (!view.isCurrent() || revision < compacted) {
                pin.close();
                return new Outcome.Refused<>(Refusal.COMPACTED);
            }
            var changes = new StoredRevision(store, pin, revision, first, end, revision > compacted);
            changes.searchCursor = view.index().changedSince(IndexKeys.of(first), IndexKeys.rangeEnd(end), revision);
            changes.searchBudget = COST_PER_RECORD * changes.countRecords();
            store.pins().add(pin);
            return new Outcome.Success<>(changes);
        } catch (IOException | RuntimeException e) {
            pin.close();
            throw e;
        }
    }

    /// Returns the number of records that the revision had before any compaction, as an estimate.
    private long countRecords() throws IOException {
        var tail = pin.view().tail();
        if (revision >= tail.firstMain()) {
            return (long) tail.position(revision + 1) - tail.position(revision);
        }
        var records = pin.snapshot().cursor(Bucket.KEY);
        var _ = records.seek(Revision.putKey(revision + 1, 0));
        return records.prev() && Revision.isKey(records.key()) ? Revision.subOf(records.key()) + 1 : 0;
    }

    @Override
    public long scan(long position, int maxSteps, Visitor visitor) throws IOException {
        return pin.read(() -> scanPinned(position, maxSteps, visitor));
    }

    private long scanPinned(long position, int maxSteps, Visitor visitor) throws IOException {
        long examinedLimit = examinedCount + maxSteps;
        for (var keys = searchCursor; keys != null; keys = searchCursor) {
            if (examinedCount >= examinedLimit) {
                return position;
            }
            examinedCount++;
            searchNextKey(keys);
        }
        long nextSub = Math.max(position, firstSub);
        if (nextSub > lastSub) {
            return END;
        }
        var log = new RevisionLog(pin.view(), store, pin.snapshot(), new Revision(revision, nextSub));
        while (nextSub <= lastSub && log.next() && log.main() == revision) {
            var event = log.event();
            if (examinedCount++ >= examinedLimit || (isInRange(event.kv().key()) && !visitor.visit(log.sub(), event))) {
                return log.sub();
            }
            nextSub = log.sub() + 1;
        }
        return END;
    }

    private void searchNextKey(KeyCursor keys) throws IOException {
        if (searchBudget-- <= 0) {
            firstSub = 0;
            lastSub = Revision.MAX_SUB;
            searchCursor = null;
        } else if (!keys.next()) {
            searchCursor = null;
        } else if (keys.version().main() >= revision) {
            searchBudget -= LOOKUP_COST;
            var key = keys.key();
            var version = keys.version().main() == revision
                    ? keys.version()
                    : pin.view().index().versionAsOf(key, revision);
            while (version != null && version.main() == revision) {
                firstSub = Math.min(firstSub, version.sub());
                lastSub = Math.max(lastSub, version.sub());
                version = pin.view().index().versionBefore(key, revision, version.sub());
            }
        }
    }

    private boolean isInRange(byte[] key) {
        return Arrays.compareUnsigned(first, key) <= 0 && (end == null || Arrays.compareUnsigned(key, end) < 0);
    }

    @Override
    public long examinedCount() {
        return examinedCount;
    }

    @Override
    public @Nullable KeyValue previous(byte[] key) throws IOException {
        var version = previousVersion(key);
        return version == null ? null : pin.read(() -> pin.readRecord(version));
    }

    @Override
    public int previousBytes(byte[] key) throws IOException {
        var version = previousVersion(key);
        return version == null ? 0 : version.bytes();
    }

    private @Nullable KeyVersion previousVersion(byte[] key) throws IOException {
        return hasPrevious ? pin.<@Nullable KeyVersion>read(() -> pin.view().liveAt(key, revision - 1)) : null;
    }

    @Override
    public void close() {
        pin.close();
    }
}
