package dev.cetera.mvcc;

import dev.cetera.bolt.Cursor;
import dev.cetera.disk.DiskFullException;
import dev.cetera.index.IndexMaintenance;
import dev.cetera.index.IndexSnapshot;
import dev.cetera.index.KeyVersion;
import dev.cetera.index.load.IndexKeys;
import dev.cetera.schema.Backend;
import dev.cetera.schema.Bucket;
import dev.cetera.schema.KeyValue;
import dev.cetera.schema.MetaKey;
import dev.cetera.schema.Revision;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/// A physical compaction, which deletes the records that can no longer be read from the backend. Confined to the thread
/// that [maintains the index][Store#maintain]. Compactions run sequentially, in order.
///
/// It keeps each key's newest revision at or below the compact revision, unless that is a tombstone from an earlier
/// revision. As in etcd 3.4.34 and later, a tombstone exactly at the compact revision is kept, because a watch may
/// still start there and must see the deletion.
///
/// It scans only the revisions since the previous compaction. Each of them makes its predecessor obsolete, and a
/// tombstone also itself. A round collects such records for some steps, and then removes them oldest first, so it
/// rewrites each leaf once. If more rounds may follow, it also takes the scanned records that those would find, so that
/// they need not rewrite the same leaves again.
///
/// After every commit, each key has lost only its oldest records. etcd would revive a put whose tombstone is gone, and
/// a resumed compaction finds an older record only through its successor.
///
/// Nothing is deleted until two things are durable. One is the scheduled compact revision, so that the compaction
/// resumes after a crash. The other is the index up to that revision, because a restart could not redo entries whose
/// records are gone.
///
/// A batch needs space for the leaves that it rewrites before it frees any. On a nearly full disk it is therefore
/// halved until it fits, down to one leaf. The pages that it frees make room for a larger one.
///
/// A compaction scans at least two records for each one that is written meanwhile. While it is behind, it delays
/// commits by up to 500 ms at a time, which slows the writers down.
public final class Compaction {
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

    /// The key of the next record to scan; null before the first scan.
    private byte @Nullable [] nextKey;

    private ObsoleteRecords round = new ObsoleteRecords();
    private int roundSteps;
    private boolean scanComplete;

    /// The most leaves in a batch. A full disk lowers it, and each committed batch doubles it.
    private long maxLeaves = Integer.MAX_VALUE;

    private long removedRecords;

    /// The number of records that the finished rounds have scanned, and that the current one has.
    private long earlierScannedRecords;

    private long roundScannedRecords;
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
        return progress() < SCANS_PER_WRITE * (store.writtenRecords.get() - writtenAtStart);
    }

    /// Returns the number of records processed so far. A record counts half when it is scanned, and the other half as
    /// the removals of its round proceed.
    public double progress() {
        return earlierScannedRecords + roundScannedRecords * (1 + round.removedFraction()) / 2;
    }

    /// Returns whether the backend was replaced, which aborts this compaction. The new backend records its own
    /// compaction progress.
    public boolean isAborted() {
        return backend.generation() != generation;
    }

    /// Scans some records, and durably removes one batch if the round has all of its own. The caller may pause between
    /// steps. Does nothing until the entry that requested the compaction has been applied completely, or while the
    /// backend is being defragmented.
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
        if (!round.isSealed() && !store.withView(view -> scan(view, maxRecords))) {
            return true;
        }
        purge(maxRecords);
        return !finished;
    }

    /// Removes one batch of the round.
    ///
    /// @throws DiskFullException if not even one leaf fits; the next step then tries no more than that
    private void purge(int maxRecords) throws IOException {
        while (true) {
            var batch = nextBatch(maxRecords);
            try {
                commit(batch);
                maxLeaves = Math.min(2 * maxLeaves, Integer.MAX_VALUE);
                return;
            } catch (DiskFullException e) {
                maxLeaves = Math.max(1, batch.leaves() / 2);
                if (batch.leaves() <= 1 || !backend.isWritable()) {
                    throw e;
                }
            }
        }
    }

    private ObsoleteRecords.Batch nextBatch(int maxRecords) throws IOException {
        try (var snapshot = backend.snapshot()) {
            return round.nextBatch(
                    snapshot.lookupCursor(Bucket.KEY),
                    maxRecords,
                    store.limits().compactionBatchBytes(),
                    maxLeaves);
        }
    }

    /// The state advances only after the commit, so that a batch that failed for lack of disk space can be replaced.
    private void commit(ObsoleteRecords.Batch batch) throws IOException {
        boolean isLast = scanComplete && round.endsWith(batch);
        if (!backend.purge(generation, batch.revisionKeys(), batch.sums(), isLast ? new Revision(revision, 0) : null)) {
            return;
        }
        removedRecords += batch.revisionKeys().size();
        round.onRemoved(batch);
        if (round.endsWith(batch)) {
            round = new ObsoleteRecords();
            earlierScannedRecords += roundScannedRecords;
            roundScannedRecords = 0;
            roundSteps = 0;
        }
        if (isLast) {
            finished = true;
            maintenance.onPurged(revision, removedRecords);
            if (hasher != null) {
                hasher.finish();
            }
        }
    }

    /// Adds to the round, and returns whether it is complete.
    private boolean scan(View view, int maxRecords) throws IOException {
        int stepsLeft = store.limits().compactionRoundSteps() - roundSteps;
        try (var snapshot = backend.snapshot()) {
            if (snapshot.generation() != generation || !view.isOf(snapshot)) {
                return false;
            }
            scanComplete = !scanStep(view.index(), snapshot.cursor(Bucket.KEY), maxRecords, stepsLeft);
        }
        roundSteps++;
        if (scanComplete || stepsLeft == 1 || round.capacity() <= 0) {
            round.seal();
        }
        return round.isSealed();
    }

    /// Returns whether records are left to scan.
    private boolean scanStep(IndexSnapshot index, Cursor cursor, int maxRecords, int stepsLeft) throws IOException {
        long firstRevision = hasher == null ? Math.max(0, maintenance.purgedRevision()) : 0;
        long maxBytes = store.limits().compactionBatchBytes();
        long bytes = 0;
        var hasNext = cursor.seek(nextKey == null ? Revision.putKey(firstRevision, 0) : nextKey);
        for (int count = 0; hasNext; count++, hasNext = cursor.next()) {
            var key = cursor.key();
            if (!Revision.isKey(key)) {
                throw store.verifier().corrupt("invalid revision in bucket key");
            }
            long main = Revision.mainOf(key);
            if (main > revision) {
                return false;
            }
            if (count == maxRecords || bytes >= maxBytes || round.capacity() <= 0) {
                return true;
            }
            var record = KeyValue.of(cursor.value());
            bytes += record.encoded().length;
            // An estimate, since a revision can have many records. It affects only the cost.
            long recordsPerStep = Math.min(maxRecords, maxBytes / (1 + bytes / (count + 1)));
            boolean isLastRound = revision - main < Math.min(round.capacity(), stepsLeft * recordsPerStep - count);
            examineRecord(index, key, record, isLastRound);
            nextKey = Revision.putKey(main, Revision.subOf(key) + 1);
            roundScannedRecords++;
        }
        return false;
    }

    private void examineRecord(IndexSnapshot index, byte[] revisionKey, KeyValue record, boolean isLastRound)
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
            round.add(index.versionBefore(key, main, version.sub()));
        }
        if ((version.tombstone() || !isLastRound) && !isRetained(index, key, version)) {
            round.add(version);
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
