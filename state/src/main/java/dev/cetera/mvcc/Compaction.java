package dev.cetera.mvcc;

import dev.cetera.bolt.Cursor;
import dev.cetera.index.IndexMaintenance;
import dev.cetera.index.IndexSnapshot;
import dev.cetera.index.KeyVersion;
import dev.cetera.indexing.IndexKeys;
import dev.cetera.schema.Backend;
import dev.cetera.schema.Bucket;
import dev.cetera.schema.KeyValue;
import dev.cetera.schema.MetaKey;
import dev.cetera.schema.RecordSums;
import dev.cetera.schema.Revision;
import java.io.IOException;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/// A physical compaction, which deletes the records that can no longer be read from the backend. Confined to the thread
/// that [maintains the index][Store#maintain]. Compactions run sequentially, in order.
///
/// It keeps each key's newest revision at or below the compact revision, unless that is a tombstone from an earlier
/// revision. As in etcd 3.4.34 and later, a tombstone exactly at the compact revision is kept, because a watch may
/// still start there and must see the deletion.
///
/// It scans only the revisions since the previous compaction. Each of them makes its predecessor obsolete, and a
/// tombstone also itself. Both are removed in one transaction, so no crash leaves a put without its tombstone.
///
/// Nothing is deleted until two things are durable. One is the scheduled compact revision, so that the compaction
/// resumes after a crash. The other is the index up to that revision, because a restart could not redo entries whose
/// records are gone.
///
/// A compaction scans at least two records for each one that is written meanwhile. While it is behind, it delays
/// commits by up to 500 ms at a time, which slows the writers down.
public final class Compaction {
    /// What each rewritten leaf adds to the size of a batch. By default a batch thus has about a thousand scattered
    /// pages, whose sync delays the WAL's only briefly.
    private static final long LEAF_BYTES = 16 << 10;

    /// The number of consecutive revisions that are assumed to share a leaf.
    private static final int RECORDS_PER_LEAF = 8;

    /// The records to scan for each one that is written meanwhile. Above 1, each compaction leaves the next less to do.
    private static final int SCANS_PER_WRITE = 2;

    private final Store store;
    private final Backend backend;
    private final IndexMaintenance maintenance;
    private final long revision;

    /// The revision up to which the index must be flushed.
    private final long indexRevision;

    /// The generation of the backend that the index belongs to.
    private final long generation;

    private final @Nullable CompactionHasher hasher;
    private final long writtenAtStart;

    /// The key of the next record to scan; null before the first batch.
    private byte @Nullable [] nextKey;

    private long removedRecords;
    private long scannedRecords;
    private boolean finished;

    Compaction(Store store, Backend backend, long revision, long indexRevision, @Nullable CompactionHasher hasher) {
        this.store = store;
        this.backend = backend;
        this.maintenance = store.index().maintenance();
        this.generation = backend.generation();
        this.revision = revision;
        this.indexRevision = indexRevision;
        this.hasher = hasher;
        this.writtenAtStart = store.writtenRecords.get();
    }

    public long revision() {
        return revision;
    }

    /// Returns the number of records removed so far.
    public long removedRecords() {
        return removedRecords;
    }

    /// Returns whether writes have outpaced this compaction, so that its next step should follow without a pause.
    public boolean isBehind() {
        return scannedRecords < SCANS_PER_WRITE * (store.writtenRecords.get() - writtenAtStart);
    }

    /// Returns the number of records scanned so far.
    public long scannedRecords() {
        return scannedRecords;
    }

    /// Returns whether the backend was replaced, which aborts this compaction. The new backend records its own
    /// compaction progress.
    public boolean isAborted() {
        return backend.generation() != generation;
    }

    /// Durably removes one batch. The caller may pause between steps. Does nothing until the entry that requested
    /// the compaction has been applied completely, or while the backend is being defragmented.
    ///
    /// @return true if there is more to do
    public boolean step() throws IOException {
        return step(store.limits().compactionBatchRevisions());
    }

    boolean step(int maxRecords) throws IOException {
        store.maintenanceLock().lock();
        try {
            return removeBatch(maxRecords);
        } finally {
            store.maintenanceLock().unlock();
        }
    }

    private boolean removeBatch(int maxRecords) throws IOException {
        if (finished || isAborted()) {
            return false;
        }
        if (backend.isDefragmenting()) {
            return true;
        }
        if (!isScheduledInBackend()) {
            backend.commit();
            if (!isScheduledInBackend()) {
                return true;
            }
        }
        if (maintenance.flushedRevision() < indexRevision) {
            var _ = maintenance.step();
            if (maintenance.flushedRevision() < indexRevision) {
                return true;
            }
        }
        var batch = store.withView(view -> scan(view, maxRecords));
        var finishedRevision = batch.isLast ? new Revision(revision, 0) : null;
        if (batch.resumeKey == null
                || !backend.purge(generation, List.copyOf(batch.removedKeys), batch.sums, finishedRevision)) {
            return true;
        }
        removedRecords += batch.removedKeys.size();
        scannedRecords += batch.scanned;
        // Advance only after the purge, so that a step that failed for lack of disk space can be retried.
        nextKey = batch.resumeKey;
        if (batch.isLast) {
            finished = true;
            maintenance.onPurged(revision, removedRecords);
            if (hasher != null) {
                hasher.finish();
            }
        }
        return !finished;
    }

    /// The result of scanning some records.
    private static final class Batch {
        final TreeSet<byte[]> removedKeys = new TreeSet<>(Arrays::compareUnsigned);
        final Set<Revision> leaves = new HashSet<>();
        RecordSums sums = RecordSums.EMPTY;
        int scanned;
        long bytes;
        boolean isLast;

        /// Null if the backend was replaced.
        byte @Nullable [] resumeKey;

        /// Adds a version's record, unless an interrupted compaction has already removed it.
        void remove(@Nullable KeyVersion version, Cursor records) throws IOException {
            if (version == null) {
                return;
            }
            var key = version.tombstone()
                    ? Revision.tombstoneKey(version.main(), version.sub())
                    : Revision.putKey(version.main(), version.sub());
            if (records.seek(key) && Arrays.equals(records.key(), key) && removedKeys.add(key)) {
                sums = sums.plus(version.main(), version.sub(), version.tombstone(), version.checksum());
                long main = version.sub() == 0 ? version.main() - version.main() % RECORDS_PER_LEAF : version.main();
                var leaf = new Revision(main, version.sub() / RECORDS_PER_LEAF);
                bytes += version.bytes() + (leaves.add(leaf) ? LEAF_BYTES : 0);
            }
        }
    }

    private Batch scan(View view, int maxRecords) throws IOException {
        var batch = new Batch();
        try (var snapshot = backend.snapshot()) {
            if (snapshot.generation() != generation || !view.isOf(snapshot)) {
                return batch;
            }
            long firstRevision = hasher == null ? Math.max(0, maintenance.purgedRevision()) : 0;
            var resumeKey = nextKey == null ? Revision.putKey(firstRevision, 0) : nextKey;
            var cursor = snapshot.cursor(Bucket.KEY);
            var lookups = snapshot.lookupCursor(Bucket.KEY);
            long maxBytes = store.limits().compactionBatchBytes();

            for (var hasNext = cursor.seek(resumeKey);
                    hasNext && batch.scanned < maxRecords && batch.bytes < maxBytes;
                    batch.scanned++) {
                var key = cursor.key();
                if (!Revision.isKey(key)) {
                    throw store.verifier().corrupt("invalid revision in bucket key");
                }
                if (Revision.mainOf(key) > revision) {
                    break;
                }
                resumeKey = Revision.putKey(Revision.mainOf(key), Revision.subOf(key) + 1);
                var record = KeyValue.of(cursor.value());
                batch.bytes += record.encoded().length;
                examineRecord(view.index(), key, record, batch, lookups);
                hasNext = cursor.next();
            }
            batch.isLast = batch.scanned < maxRecords && batch.bytes < maxBytes;
            batch.resumeKey = resumeKey;
        }
        return batch;
    }

    private void examineRecord(IndexSnapshot index, byte[] revisionKey, KeyValue record, Batch batch, Cursor lookups)
            throws IOException {
        long main = Revision.mainOf(revisionKey);
        boolean createsKey = !Revision.isTombstone(revisionKey)
                && main > maintenance.irregularRevision()
                && record.isWellFormed()
                && record.version() == 1;
        if (createsKey && hasher == null) {
            return; // its predecessor is at most a tombstone, which removes itself
        }
        var version = store.verifier().verify(index, revisionKey, record);
        var key = IndexKeys.of(record.key());
        if (main > maintenance.purgedRevision()) {
            batch.remove(index.versionBefore(key, main, version.sub()), lookups);
        }
        if (version.tombstone() && !isRetained(index, key, version)) {
            batch.remove(version, lookups);
        }
        if (hasher != null) {
            hasher.add(revisionKey, record.encoded(), isRetained(index, key, version));
        }
    }

    private boolean isRetained(IndexSnapshot index, byte[] key, KeyVersion version) throws IOException {
        if (version.tombstone() && version.main() != revision) {
            return false;
        }
        var newest = index.versionAsOf(key, revision);
        return newest != null && newest.isAt(version.main(), version.sub());
    }

    private boolean isScheduledInBackend() throws IOException {
        try (var snapshot = backend.snapshot()) {
            var scheduled = snapshot.get(Bucket.META, MetaKey.SCHEDULED_COMPACTION.bytes());
            return scheduled != null && Revision.mainOf(scheduled) >= revision;
        }
    }
}
