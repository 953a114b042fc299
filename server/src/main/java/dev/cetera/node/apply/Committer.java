package dev.cetera.node.apply;

import dev.cetera.apply.StoredCluster;
import dev.cetera.disk.DiskFullException;
import dev.cetera.golang.GoDuration;
import dev.cetera.logs.Log;
import dev.cetera.logs.LogEvent;
import dev.cetera.loop.Loop;
import dev.cetera.loop.TimeSource;
import dev.cetera.metrics.Metrics;
import dev.cetera.mvcc.Compaction;
import dev.cetera.mvcc.ReadPin;
import dev.cetera.mvcc.Store;
import dev.cetera.node.bootstrap.Bootstrap;
import dev.cetera.node.snapshot.BackendSnapshotSource;
import dev.cetera.node.snapshot.IndexedSnapshotSource;
import dev.cetera.node.snapshot.ReceivedDatabases;
import dev.cetera.node.snapshot.WalRetention;
import dev.cetera.node.spi.MemberConfig;
import dev.cetera.node.spi.NodeEnvironment;
import dev.cetera.node.spi.OutgoingSnapshot;
import dev.cetera.raft.ConfState;
import dev.cetera.raft.Message;
import dev.cetera.raft.Snapshot;
import dev.cetera.raft.SnapshotMeta;
import dev.cetera.schema.Backend;
import dev.cetera.snap.Snapshots;
import dev.cetera.version.Feature;
import dev.cetera.version.Version;
import dev.cetera.wal.Wal;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/// Writes to the backend file asynchronously from the applier: batched changes, incremental compactions, and the
/// snapshots that allow log truncation. It also maintains the key index's files, runs the scrub, preallocates the next
/// WAL segment and purges obsolete files.
///
/// An error is thrown and is fatal to the member.
///
/// Confined to the "bolt" loop, except [#isDiskFull].
public final class Committer implements Loop.BatchHandler<Committer.Task> {
    public sealed interface Task {
        /// Commits the pending changes, if any, and does one step of the background work.
        record Commit() implements Task {}

        record Compact(Compaction physicalCompaction, Runnable onComplete) implements Task {}

        /// Runs the next step of the current compaction.
        record CompactStep() implements Task {}

        record SaveSnapshot(Snapshot snapshot) implements Task {}

        /// Takes an image of the backend for a peer.
        ///
        /// @param message the complete snapshot message; the image contains at least the entries that its
        ///     snapshot covers
        record CreateImage(Message.InstallSnapshot message, BooleanSupplier isMembershipUnchanged) implements Task {}

        /// Reports whether a received database is still needed.
        record SettleReceivedDatabase(long index, ReceivedDatabases.Disposition disposition) implements Task {}

        /// Deletes snapshot and WAL files beyond the retention limits.
        record Purge() implements Task {}
    }

    /// The committer's outputs to the rest of the member. No method blocks.
    public interface Effects {
        /// Reports that a commit, a compaction or an index flush has finished, so the corresponding memory can be
        /// freed.
        void committed();

        /// Reports that a snapshot is on disk. The WAL does not record it yet.
        void snapshotSaved(SnapshotMeta meta);

        /// Reports that a snapshot could not be saved because the disk is full.
        void snapshotSaveFailed();

        /// Reports that a backend image is ready to send.
        void imageCreated(OutgoingSnapshot snapshot);

        /// Reports that a backend image could not be taken or must be postponed.
        void imageFailed(Message.InstallSnapshot message);

        /// Reports that a backend image is unreadable, which is fatal to the member. Called on the thread that
        /// reads the image.
        void imageUnreadable(Throwable cause);

        /// Returns the snapshot from which a restart would replay the WAL.
        Wal.SnapshotMark recoverySnapshot();
    }

    private static final Log LOG = Log.of("etcdserver");
    private static final Log MVCC_LOG = Log.of("mvcc");
    private static final Log FILE_LOG = Log.of("pkg/fileutil");

    /// The pause after a commit that only shrinks the backend, as a multiple of that commit's duration.
    private static final int SHRINK_PAUSE_FACTOR = 9;

    /// The time after which a compaction that is behind lets commits and index merges run.
    private static final long MAX_CATCH_UP_NANOS = 500_000_000;

    /// The retry interval when the disk is full. Each attempt lays out all pending changes, which keep growing, so
    /// it must not run after every applied batch.
    private static final long DISK_FULL_BACKOFF_NANOS = 1_000_000_000;

    /// The retry interval for WAL preallocation. A failed attempt briefly consumes all remaining disk space, which
    /// can make other writes fail.
    private static final long PREALLOCATION_BACKOFF_NANOS = 10_000_000_000L;

    /// The interval between log messages about entries missing from the backend. The message repeats because an
    /// operator may copy the file as a backup in the meantime.
    private static final long MISSING_ENTRIES_LOG_INTERVAL_NANOS = 60_000_000_000L;

    private final Backend backend;
    private final Store store;
    private final Scrubber scrubber;
    private final ReaderEvictor readerEvictor;
    private final Snapshots snapshots;
    private final ReceivedDatabases receivedDatabases;
    private final Wal wal;
    private final WalRetention walRetention;
    private final MemberConfig config;
    private final long maxImageDelayNanos;
    private final TimeSource time;
    private final Metrics metrics;
    private final Effects effects;
    private final Runnable scheduleCompactStep;
    private final Supplier<Version> release;
    /// The time of the last failed WAL preallocation, or 0 if the last attempt succeeded.
    private long preallocationFailedAt;
    /// The time at which the last commit found the disk full, or 0 if it succeeded.
    private volatile long commitDiskFullAt;
    /// Like `commitDiskFullAt`, but for the last compaction step. Commits and compactions back off independently,
    /// because a compaction step may fit where a commit does not, and it frees space for the commit.
    private long compactionDiskFullAt;

    /// Like `commitDiskFullAt`, but for the last step of index maintenance.
    private volatile long indexDiskFullAt;
    /// The time of the last log message about entries missing from the backend. Valid only while the disk is full.
    private long missingEntriesLoggedAt;
    /// The time before which an idle member does not shrink the backend again.
    private long nextShrinkNanos;
    /// The start time of the current compaction, or 0 if there is none.
    private long compactingSince;

    private final ArrayDeque<Task.Compact> compactions = new ArrayDeque<>();

    /// Whether `compactions` is non-empty, for other threads.
    private volatile boolean compacting;
    private volatile boolean busy;
    /// The time since which the compaction queue has been non-empty. Valid only while it is non-empty.
    private long compactionsQueuedSince;

    /// Creates a committer.
    ///
    /// @param scheduleCompactStep enqueues a [Task.CompactStep] after a pause that leaves disk time for other I/O
    public Committer(
            Bootstrap.Result opened,
            NodeEnvironment environment,
            ReceivedDatabases receivedDatabases,
            WalRetention walRetention,
            MemberConfig config,
            Effects effects,
            Runnable scheduleCompactStep) {
        this.backend = opened.machine().backend();
        this.store = opened.machine().store();
        this.scrubber = new Scrubber(store, backend, environment.time().nanos());
        this.readerEvictor = new ReaderEvictor(opened.machine(), config.maxRequestBytes());
        this.snapshots = opened.snapshots();
        this.receivedDatabases = receivedDatabases;
        this.wal = opened.wal();
        this.walRetention = walRetention;
        this.config = config;
        this.maxImageDelayNanos = environment.limits().maxCompactionWaitNanos();
        this.time = environment.time();
        this.metrics = environment.metrics();
        this.effects = effects;
        this.scheduleCompactStep = scheduleCompactStep;
        this.release = environment.release();
        this.nextShrinkNanos = environment.time().nanos();
    }

    @Override
    public void handle(List<Task> batch) throws IOException {
        boolean commitRequested = false;
        for (var task : batch) {
            switch (task) {
                case Task.Commit() -> commitRequested = true;
                case Task.Compact compact -> {
                    compactions.add(compact);
                    compacting = true;
                    if (compactions.size() == 1) {
                        compactionsQueuedSince = time.nanos();
                        scheduleCompactStep.run();
                    }
                }
                case Task.CompactStep() -> compactStep();
                case Task.SaveSnapshot(var snapshot) -> saveSnapshot(snapshot);
                case Task.CreateImage(var message, var isMembershipUnchanged) ->
                    createImage(message, isMembershipUnchanged);
                case Task.SettleReceivedDatabase(long index, var disposition) ->
                    receivedDatabases.recordDisposition(index, disposition);
                case Task.Purge() -> purge();
            }
        }
        if (commitRequested) {
            busy = false;
            if (backend.consistentIndex() != backend.committedIndex()) {
                busy = true;
                boolean _ = commit();
            } else {
                shrink();
            }
            preallocateWalSegment();
            maintainIndex();
            scrubber.run(time.nanos());
            if (walRetention.check()) {
                purge();
            }
        }
        readerEvictor.run(time.nanos());
    }

    /// Commits the backend. Returns false if the disk is full or a recent attempt found it full.
    private boolean commit() throws IOException {
        if (isBackingOff(commitDiskFullAt)) {
            return false;
        }
        readerEvictor.run(time.nanos());
        long startNanos = time.nanos();
        try {
            backend.commit();
        } catch (IOException e) {
            // The backend is unchanged. Acknowledged writes are in the WAL and are committed once disk space is
            // available. If too many accumulate, new requests are rejected.
            handleWriteFailure(e);
            long now = time.nanos();
            if (commitDiskFullAt == 0 || now - missingEntriesLoggedAt >= MISSING_ENTRIES_LOG_INTERVAL_NANOS) {
                logUncommitted(backend);
                missingEntriesLoggedAt = now;
            }
            commitDiskFullAt = now;
            return false;
        }
        commitDiskFullAt = 0;
        metrics.disk.backendCommit.observeNanos(time.nanos() - startNanos);
        effects.committed();
        return true;
    }

    private void maintainIndex() throws IOException {
        if (isBackingOff(indexDiskFullAt)) {
            return;
        }
        try {
            if (store.maintain()) {
                busy = true;
                effects.committed();
            }
            indexDiskFullAt = 0;
        } catch (IOException e) {
            // The entries stay in memory. If too many accumulate, new requests are rejected.
            rethrowUnlessDiskFull(e);
            if (indexDiskFullAt == 0) {
                LOG.warning("failed to write the key index (" + e.getMessage() + ")");
            }
            indexDiskFullAt = time.nanos();
            effects.committed();
        }
    }

    /// Logs which entries are missing from the backend after a commit found the disk full.
    public static void logUncommitted(Backend backend) {
        LOG.error(backend.path() + " is out of disk space: it ends at index " + backend.committedIndex()
                + ", and later entries up to index " + backend.consistentIndex()
                + " are only in the WAL. Free disk space; a copy of this file lacks them");
    }

    /// Returns whether the last periodic commit found any work, so that the next may too. Thread-safe.
    public boolean isBusy() {
        return busy;
    }

    /// Returns whether the last commit or index flush found the disk full.
    public boolean isDiskFull() {
        return commitDiskFullAt != 0 || indexDiskFullAt != 0;
    }

    private boolean isBackingOff(long failedAtNanos) {
        return failedAtNanos != 0 && time.nanos() - failedAtNanos < DISK_FULL_BACKOFF_NANOS;
    }

    /// Like [#rethrowUnlessDiskFull], but also logs the first of consecutive failures.
    private void handleWriteFailure(IOException e) throws IOException {
        rethrowUnlessDiskFull(e);
        if (commitDiskFullAt == 0 && compactionDiskFullAt == 0) {
            LOG.warning("failed to write " + backend.path() + " (" + e.getMessage() + ")");
        }
    }

    /// Shrinks an oversized backend file. Every commit does this too; an idle member does it here and uses the disk
    /// at most a tenth of the time.
    private void shrink() throws IOException {
        long startNanos = time.nanos();
        if (startNanos - nextShrinkNanos < 0) {
            return;
        }
        try {
            if (backend.shrink()) {
                busy = true;
                long elapsedNanos = time.nanos() - startNanos;
                metrics.disk.backendCommit.observeNanos(elapsedNanos);
                nextShrinkNanos = startNanos + elapsedNanos + elapsedNanos * SHRINK_PAUSE_FACTOR;
            }
        } catch (IOException e) {
            rethrowUnlessDiskFull(e);
            nextShrinkNanos = startNanos + DISK_FULL_BACKOFF_NANOS;
        }
    }

    /// Rethrows the failure, which is then fatal, unless the disk is full and the attempt left the backend unchanged.
    private void rethrowUnlessDiskFull(IOException e) throws IOException {
        if (!(e instanceof DiskFullException) || !backend.isWritable()) {
            throw e;
        }
    }

    /// Preallocates the next WAL segment. A failure leaves the WAL unchanged; the segment cut tries once more, and
    /// a failure there is fatal.
    private void preallocateWalSegment() {
        long now = time.nanos();
        if (preallocationFailedAt != 0 && now - preallocationFailedAt < PREALLOCATION_BACKOFF_NANOS) {
            return;
        }
        try {
            wal.prepareNextSegment();
            preallocationFailedAt = 0;
        } catch (IOException e) {
            if (preallocationFailedAt == 0) {
                LOG.warning("failed to preallocate the next WAL segment (" + e.getMessage() + ")");
            }
            preallocationFailedAt = now;
        }
    }

    /// Returns whether a compaction has revisions left to remove. Thread-safe.
    public boolean isCompacting() {
        return compacting;
    }

    private void compactStep() throws IOException {
        var compact = compactions.peek();
        if (compact == null) {
            return;
        }
        if (isBackingOff(compactionDiskFullAt)) {
            scheduleCompactStep.run();
            return;
        }
        boolean hasMore;
        long startNanos = time.nanos();
        if (compactingSince == 0) {
            compactingSince = startNanos;
        }
        try {
            hasMore = advance(compact.physicalCompaction());
        } catch (IOException e) {
            handleWriteFailure(e);
            compactionDiskFullAt = time.nanos();
            scheduleCompactStep.run();
            return;
        }
        compactionDiskFullAt = 0;
        if (hasMore && store.isIndexBehind()) {
            effects.committed(); // the step may have flushed the index
        }
        if (!hasMore) {
            compactions.remove();
            compacting = !compactions.isEmpty();
            long elapsedNanos = time.nanos() - compactingSince;
            compactingSince = 0;
            if (!compact.physicalCompaction().isAborted()) {
                MVCC_LOG.info(
                        "finished scheduled compaction at "
                                + compact.physicalCompaction().revision() + " (took " + GoDuration.format(elapsedNanos)
                                + ")",
                        LogEvent.of("finished scheduled compaction")
                                .with(
                                        "compact-revision",
                                        compact.physicalCompaction().revision())
                                .withDuration("took", elapsedNanos)
                                .with("current-db-size-bytes", backend.size())
                                .with("current-db-size-in-use-bytes", backend.sizeInUse()));
                metrics.mvcc.compactedKeys.add(compact.physicalCompaction().removedRecords());
                metrics.mvcc.lastCompaction.set((double) TimeUnit.NANOSECONDS.toSeconds(time.unixNanos()));
                metrics.mvcc.compactionTotal.observeNanos(elapsedNanos);
            }
            effects.committed();
            compact.onComplete().run();
        }
        if (!compactions.isEmpty()) {
            scheduleCompactStep.run();
        }
    }

    /// Runs one step, or several if writes outpace the compaction. Commits wait meanwhile, which slows the writers
    /// down. Returns whether there is more to do.
    private boolean advance(Compaction compaction) throws IOException {
        // Steps may wait for a large transaction, so the time counts from the end of the first.
        long deadlineNanos = 0;
        for (int step = 0; ; step++) {
            double progress = compaction.progress();
            long startNanos = time.nanos();
            boolean hasMore = compaction.step();
            long now = time.nanos();
            metrics.mvcc.compactionPause.observeNanos(now - startNanos);
            deadlineNanos = step == 0 ? now + MAX_CATCH_UP_NANOS : deadlineNanos;
            if (!hasMore || !compaction.isBehind() || compaction.progress() <= progress || now - deadlineNanos >= 0) {
                return hasMore;
            }
        }
    }

    /// Deletes old snapshot and WAL files. After a failure, such as too many open files, they remain until the next
    /// purge.
    private void purge() {
        var mark = effects.recoverySnapshot();
        var retainedFile = snapshots.file(new SnapshotMeta(mark.index(), mark.term(), ConfState.NONE));
        try {
            var purged = new ArrayList<>(snapshots.purge(config.maxSnapshots(), retainedFile));
            purged.addAll(walRetention.purge());
            for (var name : purged) {
                FILE_LOG.info("purged file " + name + " successfully");
            }
            receivedDatabases.purge(backend.committedIndex());
        } catch (IOException e) {
            FILE_LOG.warning("failed to purge files (" + e.getMessage() + ")");
        }
    }

    /// Takes a backend image for a peer. The backend may be ahead of the message by now: as after a restart, the
    /// receiver skips the entries that the backend contains and applies those that only the v2 store lacks.
    ///
    /// etcd 3.2 and 3.3 members hang until restarted if they receive a backend in the middle of a compaction. At
    /// their cluster versions the snapshot therefore fails during one, and raft retries later. This delay is
    /// bounded, because compactions may run back to back or wait for disk space.
    private void createImage(Message.InstallSnapshot message, BooleanSupplier isMembershipUnchanged)
            throws IOException {
        if (!commit()) {
            effects.imageFailed(message);
            return;
        }
        var file = backend.snapshot();
        if (file.isCompacting()
                && !Feature.SNAPSHOT_DURING_COMPACTION.in(new StoredCluster(file).version())
                && (compactions.isEmpty() || time.nanos() - compactionsQueuedSince < maxImageDelayNanos)) {
            file.close();
            effects.imageFailed(message);
            return;
        }
        var backendRaftSnapshot = new StoredCluster(file).raftSnapshot();
        // Either the sender was deposed since, or etcd 3.7 would skip a membership change that the message lacks.
        if (backendRaftSnapshot != null
                ? backendRaftSnapshot.meta().term() > message.term()
                : !isMembershipUnchanged.getAsBoolean()) {
            file.close();
            effects.imageFailed(message);
            return;
        }
        var indexRuns = store.outgoingRuns(file);
        var pin = store.pins().pin(ReadPin.Kind.TRANSFER, file);
        var image = indexRuns == null
                ? new BackendSnapshotSource(file, pin, Committer::logImageSent, effects::imageUnreadable)
                : new IndexedSnapshotSource(file, pin, indexRuns, Committer::logImageSent, effects::imageUnreadable);
        effects.imageCreated(new OutgoingSnapshot(
                backendRaftSnapshot == null
                        ? message
                        : new Message.InstallSnapshot(
                                message.to(), message.from(), message.term(), backendRaftSnapshot),
                image));
    }

    private static void logImageSent(long bytes) {
        LOG.info("wrote database snapshot out [total bytes: " + bytes + "]");
    }

    /// Saves a snapshot. Commits the backend first, because it must never be behind the newest snapshot.
    private void saveSnapshot(Snapshot snapshot) throws IOException {
        long startNanos = time.nanos();
        long encodingNanos;
        try {
            backend.commit();
            long encodingStartNanos = time.nanos();
            var encoded = Snapshots.encode(snapshot);
            encodingNanos = time.nanos() - encodingStartNanos;
            snapshots.save(snapshot.meta(), encoded);
        } catch (IOException e) {
            rethrowUnlessDiskFull(e);
            // The raft log is retained until a later snapshot succeeds.
            LOG.warning("failed to save a snapshot (" + e.getMessage() + ")");
            effects.snapshotSaveFailed();
            return;
        }
        receivedDatabases.deleteOlderThan(snapshot.meta().index());
        walRetention.snapshotSaved(snapshot.meta().index());
        long elapsedNanos = time.nanos() - startNanos;
        metrics.disk.snapshotMarshal.observeNanos(encodingNanos);
        metrics.disk.snapshotSave.observeNanos(elapsedNanos);
        metrics.disk.snapshotSync.observeNanos(elapsedNanos - encodingNanos);
        var logMessage = Feature.SAVED_TO_DISK_MESSAGE.in(release.get()) ? "saved snapshot to disk" : "saved snapshot";
        LOG.info(
                "saved snapshot at index " + snapshot.meta().index(),
                LogEvent.of(logMessage).with("snapshot-index", snapshot.meta().index()));
        effects.snapshotSaved(snapshot.meta());
    }
}
