package dev.cetera.schema;

import dev.cetera.bolt.Bolt;
import dev.cetera.bolt.BoltOptions;
import dev.cetera.bolt.BucketWriter;
import dev.cetera.bolt.CommitPhases;
import dev.cetera.bolt.ShrinkPolicy;
import dev.cetera.bolt.WriteTx;
import dev.cetera.disk.CorruptionException;
import dev.cetera.disk.Disk;
import dev.cetera.disk.DiskFullException;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.locks.ReentrantLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/// The bolt file, plus the changes that are applied but not yet committed to it.
///
/// The applier writes to memory, except for a [WriteThrough]. [PendingChanges] collects what the next commit writes,
/// and `overlay` makes uncommitted changes readable. A change leaves the overlay once it is committed, and readers
/// check the overlay before they open a snapshot, so they never miss it. ([Bucket#KEY] has no overlay, because its
/// reader, `mvcc`, keeps its own tail.)
///
/// Locks, in the order of acquisition: `defragmentLock` is held for a whole defragmentation; `commitLock` guards writes
/// to the file and is held for a whole commit; `swapLock` guards swapping the file and is held only briefly.
public final class Backend implements Closeable {
    /// Revision keys only ascend, so their pages can be filled almost completely, as in etcd.
    private static final double ASCENDING_FILL = 0.9;

    private final Disk disk;
    private final Path path;
    private final BoltOptions options;
    private final PendingChanges pending;
    private final Map<Bucket, NavigableMap<byte[], Change>> overlay = new EnumMap<>(Bucket.class);
    private final ReentrantLock defragmentLock = new ReentrantLock();
    private final ReentrantLock commitLock = new ReentrantLock();
    private final ReentrantReadWriteLock swapLock = new ReentrantReadWriteLock();
    private volatile Bolt bolt;
    /// The failure that made the backend unwritable, or null.
    private volatile @Nullable IOException failure;

    /// Incremented when the file is replaced by another member's, but not by a defragmentation. Invariant:
    /// in-memory state read under one generation is never combined with a file of another generation.
    private volatile long generation;

    private volatile long committedIndex;
    private volatile long committedRevision;

    /// The annotation for the next commit. Written under `commitLock`.
    private volatile Annotation annotation;

    /// Whether the annotation has changed since the last commit. Guarded by `commitLock`.
    private boolean annotationDirty;

    /// Whether a defragmentation is copying the file. Set under `commitLock`, so no purge overlaps the copy.
    private volatile boolean defragmenting;

    /// Whether a bolt commit is in progress. Written under `commitLock`.
    private volatile boolean committing;

    private volatile boolean defragmentationStopped;
    private volatile Consumer<CommitPhases> commitObserver = _ -> {};

    private volatile CommitBarrier commitBarrier = _ -> {};

    /// Keeps the file from getting ahead of the WAL.
    @FunctionalInterface
    public interface CommitBarrier {
        /// Blocks until the effects of the entries up to `index` may become durable.
        void await(long index) throws IOException;
    }

    private Backend(Disk disk, Path path, BoltOptions options, Bolt bolt) throws IOException {
        this.disk = disk;
        this.path = path;
        this.options = options;
        this.bolt = bolt;
        for (var bucket : Bucket.values()) {
            overlay.put(bucket, new ConcurrentSkipListMap<>(Arrays::compareUnsigned));
        }
        var position = BackendPosition.of(bolt);
        committedIndex = position.index();
        committedRevision = position.revision();
        annotation = position.annotation();
        pending = new PendingChanges(committedIndex);
    }

    /// Like [#open(Disk,Path,ShrinkPolicy)], without automatic shrinking.
    public static Backend open(Disk disk, Path path) throws IOException {
        return open(disk, path, ShrinkPolicy.NEVER);
    }

    /// Opens the file, creating it and any missing buckets.
    public static Backend open(Disk disk, Path path, ShrinkPolicy shrinkPolicy) throws IOException {
        var options = BoltOptions.DEFAULTS.withShrinkPolicy(shrinkPolicy);
        var bolt = Bolt.open(disk, path, options);
        try {
            createBuckets(bolt);
            return new Backend(disk, path, options, bolt);
        } catch (IOException | RuntimeException e) {
            bolt.close();
            throw e;
        }
    }

    static void createBuckets(Bolt bolt) throws IOException {
        var existing = new TreeSet<byte[]>(Arrays::compareUnsigned);
        try (var tx = bolt.read()) {
            existing.addAll(tx.buckets());
            // An annotated commit has all buckets. Creating one would drop the checksums and hide the loss.
            for (var bucket : Bucket.values()) {
                if (!existing.contains(bucket.bytes()) && Annotation.decode(tx.annotation()) != null) {
                    var name = new String(bucket.bytes(), StandardCharsets.ISO_8859_1);
                    throw new CorruptionException(tx.path(), -1, "the backend has no bucket " + name);
                }
            }
        }
        if (!Arrays.stream(Bucket.values()).allMatch(bucket -> existing.contains(bucket.bytes()))) {
            try (var tx = bolt.write()) {
                for (var bucket : Bucket.values()) {
                    tx.createBucket(bucket.bytes());
                }
                tx.commit();
            }
        }
    }

    public Disk disk() {
        return disk;
    }

    public Path path() {
        return path;
    }

    /// Returns the policy for releasing unused space. A replacement file should use the same policy.
    public ShrinkPolicy shrinkPolicy() {
        return options.shrinkPolicy();
    }

    // In-memory writes, confined to the applier

    /// Puts a key. Neither array may be modified afterward.
    public void put(Bucket bucket, byte[] key, byte[] value) {
        write(bucket, key, value);
    }

    public void delete(Bucket bucket, byte[] key) {
        write(bucket, key, null);
    }

    /// Puts a key, or deletes it if `value` is null. Neither array may be modified afterward.
    public void write(Bucket bucket, byte[] key, byte @Nullable [] value) {
        var change = new Change(bucket, key, value);
        pending.add(change);
        if (change.bucket != Bucket.KEY) {
            overlayOf(change.bucket).put(change.key, change);
        }
    }

    /// Ends an entry, declaring that the changes so far are exactly the effects of the entries up to `index`. The
    /// next commit writes them together with this index. Must be called for every entry, even one that changes
    /// nothing, and, with the unchanged index, after changes made outside any entry.
    public void consistentIndex(long index) {
        pending.endEntry(index);
    }

    /// Commits all ended entries, and begins to write the open entry directly to the file. Other commits wait until the
    /// result is closed.
    public WriteThrough writeThrough() throws IOException {
        commitLock.lock();
        WriteThrough writeThrough = null;
        try {
            commit();
            writeThrough = new WriteThrough(this, write(), pending, annotation);
            return writeThrough;
        } finally {
            if (writeThrough == null) {
                commitLock.unlock();
            }
        }
    }

    /// Commits the transaction of a [WriteThrough], which ends the open entry.
    void commitWriteThrough(WriteTx tx, Annotation result, long index, long revision) throws IOException {
        commitBarrier.await(index);
        commit(tx, result);
        committedRevision = revision;
        committedIndex = index;
        pending.endEntry(index);
    }

    /// Releases the lock of a [WriteThrough], whose changes are now in the file or rolled back.
    void endWriteThrough() {
        overlay.values().forEach(NavigableMap::clear);
        commitLock.unlock();
    }

    /// Discards the changes of the open entry. Those outside [Bucket#KEY] must have been made during a [WriteThrough].
    public void discardOpenEntry() {
        var _ = pending.takeOpen();
    }

    // Thread-safe methods

    /// Returns the index of the last ended entry, whether committed or not; 0 for a new file.
    public long consistentIndex() {
        return pending.index();
    }

    /// Returns the generation of the current file, which each [Snapshot] of it carries. It changes when
    /// [#replaceWith] swaps the file.
    public long generation() {
        return generation;
    }

    /// Returns the consistent index that is committed to the file.
    public long committedIndex() {
        return committedIndex;
    }

    /// Returns 0 unless a commit is writing the file, and otherwise a number that changes with each completed sync. A
    /// commit that waits at its [CommitBarrier] is not writing yet.
    public long commitStep() {
        return committing ? bolt.syncCount() + 1 : 0;
    }

    /// Returns the main revision up to which all revisions are committed.
    public long committedRevision() {
        return committedRevision;
    }

    /// Returns the number of changes that the next [#commit] would write.
    public int pendingChanges() {
        return pending.count();
    }

    /// Returns the estimated heap usage of the uncommitted changes of ended entries, including those being written.
    public long pendingBytes() {
        return pending.bytes();
    }

    /// Returns the number of uncommitted changes in the overlay, which excludes [Bucket#KEY].
    public int overlaySize() {
        return overlay.values().stream().mapToInt(Map::size).sum();
    }

    /// See [Bolt#storePageMap]. Does nothing on a full disk.
    public void storePageMap() throws IOException {
        try {
            bolt.storePageMap();
        } catch (DiskFullException _) {
            // The map only saves time.
        }
    }

    /// Writes the changes of all ended entries and the index of the last one in one bolt transaction, and returns
    /// once that is durable. Concurrent calls are serialized. After an error the changes remain pending, and [Bolt]
    /// determines whether it is still writable.
    public void commit() throws IOException {
        commitLock.lock();
        try {
            var batch = pending.take();
            var written = false;
            try {
                commitBarrier.await(batch.index());
                if (!batch.changes().isEmpty() || batch.index() != committedIndex || annotationDirty) {
                    try (var tx = write()) {
                        commit(tx, write(tx, batch.changes(), batch.index(), annotation));
                    }
                }
                written = true;
            } finally {
                if (!written) {
                    pending.putBack(batch);
                }
            }
            onCommitted(batch);
        } finally {
            commitLock.unlock();
        }
    }

    /// Performs one step of shrinking the file if it is too large. [#commit] does this too, so this method is for a
    /// member with nothing to commit. Pending changes remain pending.
    ///
    /// @return false if there was nothing to do
    public boolean shrink() throws IOException {
        commitLock.lock();
        try {
            requireWritable();
            committing = true;
            return !defragmenting && bolt.shrink();
        } finally {
            committing = false;
            commitLock.unlock();
        }
    }

    private WriteTx write() throws IOException {
        requireWritable();
        return bolt.write();
    }

    private void requireWritable() throws IOException {
        if (failure != null) {
            throw new IOException("the backend is no longer writable", failure);
        }
    }

    /// Writes changes and a consistent index, and returns the annotation that describes the result.
    static Annotation write(WriteTx tx, List<Change> changes, long consistentIndex, Annotation oldAnnotation)
            throws IOException {
        var result = oldAnnotation;
        for (var bucket : Bucket.values()) {
            var writer = tx.createBucket(bucket.bytes());
            if (bucket == Bucket.KEY) {
                writer.setFillPercent(ASCENDING_FILL);
            }
            for (var change : changes) {
                if (change.bucket == bucket) {
                    result = write(writer, change, result);
                }
            }
            if (bucket == Bucket.META) {
                var index = ByteBuffer.allocate(Long.BYTES).putLong(consistentIndex);
                result = write(writer, new Change(bucket, MetaKey.CONSISTENT_INDEX.bytes(), index.array()), result);
            }
        }
        return result;
    }

    private static Annotation write(BucketWriter writer, Change change, Annotation oldAnnotation) throws IOException {
        var newAnnotation = oldAnnotation;
        if (change.bucket != Bucket.KEY) {
            newAnnotation = oldAnnotation.withRow(change.bucket, change.key, writer.get(change.key), change.value);
        } else if (change.value != null) {
            newAnnotation = oldAnnotation.withRecord(change.key, change.value);
        }
        if (change.value == null) {
            writer.delete(change.key);
        } else {
            writer.put(change.key, change.value);
        }
        return newAnnotation;
    }

    private void commit(WriteTx tx, Annotation result) throws IOException {
        tx.annotate(result.encode());
        committing = true;
        try {
            tx.commit();
        } finally {
            committing = false;
        }
        annotation = result;
        annotationDirty = false;
        commitObserver.accept(bolt.lastCommit());
    }

    /// Changes the annotation in memory. The next commit or purge writes it.
    ///
    /// @param expectedGeneration the generation of the file that the change refers to
    /// @return false, without changing anything, if that file was replaced
    public boolean annotate(long expectedGeneration, UnaryOperator<Annotation> change) {
        commitLock.lock();
        try {
            if (expectedGeneration != generation) {
                return false;
            }
            annotation = change.apply(annotation);
            annotationDirty = true;
            return true;
        } finally {
            commitLock.unlock();
        }
    }

    private void onCommitted(PendingChanges.Batch batch) {
        var revision = committedRevision;
        for (var change : batch.changes()) {
            if (change.bucket == Bucket.KEY) {
                revision = Math.max(revision, Revision.mainOf(change.key));
            } else {
                overlayOf(change.bucket).remove(change.key, change);
            }
        }
        committedRevision = revision;
        committedIndex = batch.index();
        pending.onCommitted(batch);
    }

    /// Deletes revisions that a compaction found to be superseded, in a separate bolt transaction. They must
    /// already be committed. The last batch also records the finished compact revision.
    ///
    /// @param expectedGeneration the generation of the file in which they were found
    /// @param removedSums the checksum of these records
    /// @return false, without changing anything, if that file was replaced or is being defragmented
    public boolean purge(
            long expectedGeneration,
            List<byte[]> revisionKeys,
            RecordSums removedSums,
            @Nullable Revision finishedRevision)
            throws IOException {
        if (revisionKeys.isEmpty() && finishedRevision == null) {
            return expectedGeneration == generation;
        }
        commitLock.lock();
        try {
            if (expectedGeneration != generation || defragmenting) {
                return false;
            }
            purge(revisionKeys, removedSums, finishedRevision);
            return true;
        } finally {
            commitLock.unlock();
        }
    }

    private void purge(List<byte[]> revisionKeys, RecordSums removedSums, @Nullable Revision finishedRevision)
            throws IOException {
        try (var tx = write()) {
            var revisions = tx.createBucket(Bucket.KEY.bytes());
            revisions.setFillPercent(ASCENDING_FILL);
            for (var key : revisionKeys) {
                revisions.delete(key);
            }
            var result = annotation.withRecordSums(annotation.recordSums().minus(removedSums));
            if (finishedRevision != null) {
                var change = new Change(Bucket.META, MetaKey.FINISHED_COMPACTION.bytes(), finishedRevision.key());
                result = write(tx.createBucket(Bucket.META.bytes()), change, result);
            }
            commit(tx, result);
        }
    }

    /// Returns whether a failed write may be retried; false if the file's contents are in an unknown state.
    public boolean isWritable() {
        swapLock.readLock().lock();
        try {
            return failure == null && bolt.isWritable();
        } finally {
            swapLock.readLock().unlock();
        }
    }

    /// Returns the last applied value of a key, or null. Not for [Bucket#KEY], which `mvcc` reads.
    public byte @Nullable [] get(Bucket bucket, byte[] key) throws IOException {
        var change = overlayOf(bucket).get(key);
        if (change != null) {
            return change.value;
        }
        try (var snapshot = snapshot()) {
            return snapshot.get(bucket, key);
        }
    }

    /// Visits every key of a bucket in order, with its last applied value. The result is consistent only while the
    /// applier is between entries. Not for [Bucket#KEY].
    public void forEach(Bucket bucket, BiConsumer<byte[], byte[]> visitor) throws IOException {
        // A commit may remove changes during the copy, so it must not rely on the map's size. The snapshot has those.
        var overlayChanges = List.copyOf(overlayOf(bucket).values());
        try (var snapshot = snapshot()) {
            var cursor = snapshot.cursor(bucket);
            boolean hasNext = cursor.first();
            for (var change : overlayChanges) {
                for (; hasNext && Arrays.compareUnsigned(cursor.key(), change.key) <= 0; hasNext = cursor.next()) {
                    if (!Arrays.equals(cursor.key(), change.key)) {
                        visitor.accept(cursor.key(), cursor.value());
                    }
                }
                if (change.value != null) {
                    visitor.accept(change.key, change.value);
                }
            }
            for (; hasNext; hasNext = cursor.next()) {
                visitor.accept(cursor.key(), cursor.value());
            }
        }
    }

    private NavigableMap<byte[], Change> overlayOf(Bucket bucket) {
        var changes = overlay.get(bucket);
        if (changes == null) {
            throw new IllegalStateException("no bucket " + bucket);
        }
        return changes;
    }

    /// Returns a snapshot of the file as of its last commit. The caller should close it promptly.
    public Snapshot snapshot() {
        swapLock.readLock().lock();
        try {
            return new Snapshot(bolt.read(), generation);
        } finally {
            swapLock.readLock().unlock();
        }
    }

    /// Commits, then returns etcd's `Hash`: the CRC-32C of all buckets, excluding the consistent index.
    public int hash() throws IOException {
        commit();
        try (var snapshot = snapshot()) {
            return snapshot.hash();
        }
    }

    /// Returns the file size up to its high-water mark, as of the last commit.
    public long size() {
        return bolt.size(); // called for each request, so unlocked; may be the size of a just-replaced file
    }

    /// Returns [#size] minus the free pages.
    public long sizeInUse() {
        swapLock.readLock().lock();
        try {
            return bolt.sizeInUse();
        } finally {
            swapLock.readLock().unlock();
        }
    }

    /// Returns the number of open transactions and views of the file.
    public int openTransactions() {
        swapLock.readLock().lock();
        try {
            return bolt.transactions();
        } finally {
            swapLock.readLock().unlock();
        }
    }

    /// Rewrites the file without free pages and replaces the old one with it. Readers and the applier continue.
    /// Commits wait only for the last step, and must add to [Bucket#KEY] in ascending order; purges are deferred.
    /// Concurrent calls are serialized. A crash at any point leaves either the old or the new file.
    ///
    /// If [#replaceWith] swaps the file meanwhile, the copy is discarded and the call returns normally: the outcome
    /// is that of a defragmentation just before the swap.
    ///
    /// @throws ClosedChannelException if [#stopDefragmenting] or [#close] was called
    public void defragment() throws IOException {
        defragmentLock.lock();
        try {
            long sourceGeneration = beginDefragmentation();
            try (var copy = Defragmentation.begin(disk, path, options)) {
                for (var hasNext = true; hasNext; ) {
                    requireNotStopped();
                    try (var snapshot = snapshot()) {
                        hasNext = snapshot.generation() == sourceGeneration && copy.catchUp(snapshot);
                    }
                }
                finishDefragmentation(copy, sourceGeneration);
            }
        } finally {
            defragmenting = false;
            defragmentLock.unlock();
        }
    }

    /// Commits, and defers purges from then on. Returns the generation of the file.
    private long beginDefragmentation() throws IOException {
        commitLock.lock();
        try {
            requireNotStopped();
            commit();
            defragmenting = true;
            return generation;
        } finally {
            commitLock.unlock();
        }
    }

    private void finishDefragmentation(Defragmentation copy, long sourceGeneration) throws IOException {
        commitLock.lock();
        try {
            if (generation != sourceGeneration) {
                return;
            }
            write().close(); // fails if a commit has left the file's state unknown
            try (var snapshot = snapshot()) {
                copy.finish(snapshot, annotation);
            }
            Bolt newBolt;
            try {
                newBolt = copy.renameOverOriginal();
            } catch (IOException e) {
                // A restart could find either file, so neither may receive further commits.
                failure = e;
                throw e;
            }
            Bolt oldBolt;
            swapLock.writeLock().lock();
            try {
                oldBolt = bolt;
                bolt = newBolt;
            } finally {
                swapLock.writeLock().unlock();
            }
            defragmenting = false;
            // Snapshots of the old file remain valid until they are closed.
            oldBolt.close();
        } finally {
            commitLock.unlock();
        }
    }

    private void requireNotStopped() throws ClosedChannelException {
        if (defragmentationStopped) {
            throw new ClosedChannelException();
        }
    }

    /// Returns whether a defragmentation is running, during which [#purge] deletes nothing.
    public boolean isDefragmenting() {
        return defragmenting;
    }

    /// Makes a running defragmentation fail after its current batch, and later ones at once. Does not wait.
    public void stopDefragmenting() {
        defragmentationStopped = true;
    }

    /// Replaces the file with one received from another member. Uncommitted changes are dropped, since the new file
    /// contains them. Must be called on the applier, between entries. Waits for commits, but not for readers,
    /// and aborts a defragmentation. A crash at any point leaves either the old or the new file.
    ///
    /// @param onSwap runs during the swap: snapshots opened before it see the old file, and those opened after it
    ///     the new one
    public void replaceWith(Replacement replacement, Runnable onSwap) throws IOException {
        commitLock.lock();
        try {
            requireWritable();
            try {
                disk.rename(replacement.path(), path);
                disk.syncDirectory(path.resolveSibling(""));
            } catch (IOException e) {
                // A restart could find either file, so neither may receive further commits.
                failure = e;
                throw e;
            }
            Bolt oldBolt;
            swapLock.writeLock().lock();
            try {
                oldBolt = bolt;
                bolt = replacement.take();
                long nextGeneration = generation + 1;
                generation = nextGeneration;
                pending.reset(replacement.position().index());
                overlay.values().forEach(NavigableMap::clear);
                committedIndex = replacement.position().index();
                committedRevision = replacement.position().revision();
                annotation = replacement.position().annotation();
                onSwap.run();
            } finally {
                swapLock.writeLock().unlock();
            }
            oldBolt.close();
        } finally {
            commitLock.unlock();
        }
    }

    /// Closes the file without committing. Aborts a defragmentation, and waits until it has removed its copy.
    @Override
    public void close() throws IOException {
        stopDefragmenting();
        defragmentLock.lock();
        try {
            commitLock.lock();
            try {
                bolt.close();
            } finally {
                commitLock.unlock();
            }
        } finally {
            defragmentLock.unlock();
        }
    }

    public void setCommitBarrier(CommitBarrier barrier) {
        commitBarrier = barrier;
    }

    /// Sets the observer of each commit and purge, for metrics. It runs on the committing thread. Thread-safe.
    public void setCommitObserver(Consumer<CommitPhases> observer) {
        commitObserver = observer;
    }

    /// Returns the number of open read transactions, for metrics. Thread-safe.
    public int openReadTransactions() {
        return bolt.openReadTransactions();
    }
}
