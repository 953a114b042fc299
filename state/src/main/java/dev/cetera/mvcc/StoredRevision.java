package dev.cetera.mvcc;

import dev.cetera.api.Refusal;
import dev.cetera.index.KeyCursor;
import dev.cetera.index.KeyVersion;
import dev.cetera.mvcc.RecordReader.StaleViewException;
import dev.cetera.schema.Bucket;
import dev.cetera.schema.KeyValue;
import dev.cetera.schema.Revision;
import dev.cetera.schema.Snapshot;
import java.io.IOException;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// Reads [RevisionChanges] from a backend snapshot and the index files, which it holds until it is closed. Between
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
    private final View view;
    private final Snapshot snapshot;
    private final long revision;
    private final byte[] first;
    private final byte @Nullable [] end;

    /// Null if the preceding revision is compacted.
    private @Nullable RecordReader previousRecords;

    /// Null once the span is final.
    private @Nullable KeyCursor searchCursor;

    private long searchBudget;
    private long firstSub = END;
    private long lastSub = -1;
    private long examinedCount;

    private StoredRevision(Store store, View view, long revision, byte[] first, byte @Nullable [] end) {
        this.store = store;
        this.view = view;
        this.revision = revision;
        this.first = first;
        this.end = end;
        this.snapshot = store.snapshot();
    }

    /// Opens a revision, or fails if it is compacted or the view is out of date.
    ///
    /// @param end exclusive; null if there is none
    static Outcome<RevisionChanges> open(Store store, View view, long revision, byte[] first, byte @Nullable [] end)
            throws IOException {
        var refusal = view.checkRevision(revision);
        if (refusal != null || !view.index().retain()) {
            return new Outcome.Refused<>(refusal == null ? Refusal.COMPACTED : refusal);
        }
        var changes = new StoredRevision(store, view, revision, first, end);
        boolean isComplete = false;
        try {
            isComplete = changes.begin();
            return isComplete ? new Outcome.Success<>(changes) : new Outcome.Refused<>(Refusal.COMPACTED);
        } finally {
            if (!isComplete) {
                changes.close();
            }
        }
    }

    /// Returns whether the snapshot has the revision. A compaction is published before it removes any record.
    private boolean begin() throws IOException {
        var reader = new RecordReader(store, view, revision - 1);
        try {
            reader.requireComplete();
            previousRecords = reader;
        } catch (StaleViewException _) {
            reader.close();
        }
        if (!view.isOf(snapshot) || !view.isCurrent() || revision < store.view().compactRevision()) {
            return false;
        }
        searchCursor = view.index().changedSince(IndexKeys.of(first), IndexKeys.rangeEnd(end), revision);
        searchBudget = COST_PER_RECORD * countRecords();
        return true;
    }

    /// Returns the number of records that the revision had before any compaction, as an estimate.
    private long countRecords() throws IOException {
        var tail = view.tail();
        if (revision >= tail.firstMain()) {
            return (long) tail.position(revision + 1) - tail.position(revision);
        }
        var records = snapshot.cursor(Bucket.KEY);
        var _ = records.seek(Revision.putKey(revision + 1, 0));
        return records.prev() && Revision.isKey(records.key()) ? Revision.subOf(records.key()) + 1 : 0;
    }

    @Override
    public long scan(long position, int maxSteps, Visitor visitor) throws IOException {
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
        var log = new RevisionLog(view, store, snapshot, new Revision(revision, nextSub));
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
                    : view.index().versionAsOf(key, revision);
            while (version != null && version.main() == revision) {
                firstSub = Math.min(firstSub, version.sub());
                lastSub = Math.max(lastSub, version.sub());
                version = view.index().versionBefore(key, revision, version.sub());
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
        try {
            return version == null || previousRecords == null ? null : previousRecords.read(version);
        } catch (StaleViewException _) {
            throw store.verifier().missing(revision, 0); // the snapshot was complete when it was opened
        }
    }

    @Override
    public int previousBytes(byte[] key) throws IOException {
        var version = previousVersion(key);
        return version == null ? 0 : version.bytes();
    }

    private @Nullable KeyVersion previousVersion(byte[] key) throws IOException {
        return previousRecords == null ? null : view.liveAt(key, revision - 1);
    }

    @Override
    public void close() {
        if (previousRecords != null) {
            previousRecords.close();
        }
        snapshot.close();
        view.index().release();
    }
}
