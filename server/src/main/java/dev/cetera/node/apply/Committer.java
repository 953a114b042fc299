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
/// Confined to the "bolt" loop, except [#waitsForRoom].
public final class Committer implements Loop.Work<Committer.Task> {
    public sealed interface Task {
        /// Commits the pending changes, if any, and does one step of the background work.
        record Commit() implements Task {}

        record Compact(Compaction physicalHalf, Runnable whenDone) implements Task {}

        /// Runs the next step of the current compaction.
        record Continue() implements Task {}

        record Save(Snapshot snapshot) implements Task {}

        /// Takes an image of the backend for a peer.
        ///
        /// @param message the complete snapshot message; the image contains at least the entries that its
        ///     snapshot covers
        record Image(Message.InstallSnapshot message, BooleanSupplier sameMembers) implements Task {}

        /// Reports whether a received database is still needed.
        record Settled(long index, ReceivedDatabases.Disposition fate) implements Task {}

        /// Deletes snapshot and WAL files beyond the retention limits.
        record Purge() implements Task {}
    }

    /// The committer's outputs to the rest of the member. No method blocks.
    public interface Effects {
        /// Reports that a commit, a compaction or an index flush has finished, so the corresponding memory can be
        /// freed.
        void committed();

        /// Reports that a snapshot is on disk. The WAL does not record it yet.
        void snapshotted(SnapshotMeta meta);

        /// Reports that a snapshot could not be saved because the disk is full.
        void notSnapshotted();

        /// Reports that a backend image is ready to send.
        void imaged(OutgoingSnapshot snapshot);

        /// Reports that a backend image could not be taken or must be postponed.
        void notImaged(Message.InstallSnapshot message);

        /// Reports that a backend image is unreadable, which is fatal to the member. Called on the thread that
        /// reads the image.
        void unreadable(Throwable why);

        /// Returns the snapshot from which a restart would replay the WAL.
        Wal.SnapshotMark counted();
    }

    private static final Log LOG = Log.of("etcdserver");
    private static final Log MVCC_LOG = Log.of("mvcc");
    private static final Log FILE_LOG = Log.of("pkg/fileutil");

    /// The pause after a commit that only shrinks the backend, as a multiple of that commit's duration.
    private static final int SHRINK_PAUSE_FACTOR = 9;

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
    private final Snapshots snapshots;
    private final ReceivedDatabases received;
    private final Wal wal;
    private final WalRetention walRetention;
    private final MemberConfig config;
    private final long compactingNanos;
    private final TimeSource time;
    private final Metrics metrics;
    private final Effects effects;
    private final Runnable continueSoon;
    private final Supplier<Version> release;
    /// The time of the last failed WAL preallocation, or 0 if the last attempt succeeded.
    private long preallocationFailedAt;
    /// The time at which the last commit found the disk full, or 0 if it succeeded.
    private volatile long fullAt;
    /// Like `fullAt`, but for the last compaction step. Commits and compactions back off independently, because a
    /// compaction step may fit where a commit does not, and it frees space for the commit.
    private long compactionFullAt;

    /// Like `fullAt`, but for the last step of index maintenance.
    private volatile long indexFullAt;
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
    private long busySince;

    /// Creates a committer.
    ///
    /// @param continueSoon enqueues a [Task.Continue] after a pause that leaves disk time for other I/O
    public Committer(
            Bootstrap.Result opened,
            NodeEnvironment environment,
            ReceivedDatabases received,
            WalRetention walRetention,
            MemberConfig config,
            Effects effects,
            Runnable continueSoon) {
        this.backend = opened.machine().backend();
        this.store = opened.machine().store();
        this.scrubber = new Scrubber(store, backend, environment.time().nanos());
        this.snapshots = opened.snapshots();
        this.received = received;
        this.wal = opened.wal();
        this.walRetention = walRetention;
        this.config = config;
        this.compactingNanos = environment.sizes().compactingNanos();
        this.time = environment.time();
        this.metrics = environment.metrics();
        this.effects = effects;
        this.continueSoon = continueSoon;
        this.release = environment.release();
        this.nextShrinkNanos = environment.time().nanos();
    }

    @Override
    public void on(List<Task> batch) throws IOException {
        boolean commit = false;
        for (var task : batch) {
            switch (task) {
                case Task.Commit() -> commit = true;
                case Task.Compact compact -> {
                    compactions.add(compact);
                    compacting = true;
                    if (compactions.size() == 1) {
                        busySince = time.nanos();
                        continueSoon.run();
                    }
                }
                case Task.Continue() -> compactStep();
                case Task.Save(var snapshot) -> save(snapshot);
                case Task.Image(var message, var sameMembers) -> image(message, sameMembers);
                case Task.Settled(long index, var disposition) -> received.settled(index, disposition);
                case Task.Purge() -> purge();
            }
        }
        if (commit) {
            busy = false;
            if (backend.consistentIndex() != backend.committedIndex()) {
                busy = true;
                boolean _ = commit();
            } else {
                shrink();
            }
            prepareNext();
            maintainIndex();
            scrubber.run(time.nanos());
            if (walRetention.check()) {
                purge();
            }
        }
    }

    /// Commits the backend. Returns false if the disk is full or a recent attempt found it full.
    private boolean commit() throws IOException {
        if (isBackingOff(fullAt)) {
            return false;
        }
        long startNanos = time.nanos();
        try {
            backend.commit();
        } catch (IOException failed) {
            // The backend is unchanged. Acknowledged writes are in the WAL and are committed once disk space is
            // available. If too many accumulate, new requests are rejected.
            handleWriteFailure(failed);
            long now = time.nanos();
            if (fullAt == 0 || now - missingEntriesLoggedAt >= MISSING_ENTRIES_LOG_INTERVAL_NANOS) {
                tellWhatIsLacking(backend);
                missingEntriesLoggedAt = now;
            }
            fullAt = now;
            return false;
        }
        fullAt = 0;
        metrics.disk.backendCommit.observeNanos(time.nanos() - startNanos);
        effects.committed();
        return true;
    }

    private void maintainIndex() throws IOException {
        if (isBackingOff(indexFullAt)) {
            return;
        }
        try {
            if (store.maintain()) {
                busy = true;
                effects.committed();
            }
            indexFullAt = 0;
        } catch (IOException failed) {
            // The entries stay in memory. If too many accumulate, new requests are rejected.
            rethrowUnlessDiskFull(failed);
            if (indexFullAt == 0) {
                LOG.warning("failed to write the key index (" + failed.getMessage() + ")");
            }
            indexFullAt = time.nanos();
            effects.committed();
        }
    }

    /// Logs which entries are missing from the backend after a commit found the disk full.
    public static void tellWhatIsLacking(Backend backend) {
        LOG.error(backend.path() + " is out of disk space: it ends at index " + backend.committedIndex()
                + ", and later entries up to index " + backend.consistentIndex()
                + " are only in the WAL. Free disk space; a copy of this file lacks them");
    }

    /// Returns whether the last periodic commit found any work, so that the next may too. Thread-safe.
    public boolean isBusy() {
        return busy;
    }

    /// Returns whether the last commit or index flush found the disk full.
    public boolean waitsForRoom() {
        return fullAt != 0 || indexFullAt != 0;
    }

    private boolean isBackingOff(long since) {
        return since != 0 && time.nanos() - since < DISK_FULL_BACKOFF_NANOS;
    }

    /// Like [#rethrowUnlessDiskFull], but also logs the first of consecutive failures.
    private void handleWriteFailure(IOException failed) throws IOException {
        rethrowUnlessDiskFull(failed);
        if (fullAt == 0 && compactionFullAt == 0) {
            LOG.warning("failed to write " + backend.path() + " (" + failed.getMessage() + ")");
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
                long took = time.nanos() - startNanos;
                metrics.disk.backendCommit.observeNanos(took);
                nextShrinkNanos = startNanos + took + took * SHRINK_PAUSE_FACTOR;
            }
        } catch (IOException failed) {
            rethrowUnlessDiskFull(failed);
            nextShrinkNanos = startNanos + DISK_FULL_BACKOFF_NANOS;
        }
    }

    /// Rethrows the failure, which is then fatal, unless the disk is full and the attempt left the backend unchanged.
    private void rethrowUnlessDiskFull(IOException failed) throws IOException {
        if (!(failed instanceof DiskFullException) || !backend.isWritable()) {
            throw failed;
        }
    }

    /// Preallocates the next WAL segment. A failure leaves the WAL unchanged; the segment cut tries once more, and
    /// a failure there is fatal.
    private void prepareNext() {
        long now = time.nanos();
        if (preallocationFailedAt != 0 && now - preallocationFailedAt < PREALLOCATION_BACKOFF_NANOS) {
            return;
        }
        try {
            wal.prepareNext();
            preallocationFailedAt = 0;
        } catch (IOException failed) {
            if (preallocationFailedAt == 0) {
                LOG.warning("failed to preallocate the next WAL segment (" + failed.getMessage() + ")");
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
        if (isBackingOff(compactionFullAt)) {
            continueSoon.run();
            return;
        }
        boolean more;
        long startNanos = time.nanos();
        if (compactingSince == 0) {
            compactingSince = startNanos;
        }
        try {
            more = compact.physicalHalf().step();
            metrics.mvcc.compactionPause.observeNanos(time.nanos() - startNanos);
        } catch (IOException failed) {
            handleWriteFailure(failed);
            compactionFullAt = time.nanos();
            continueSoon.run();
            return;
        }
        compactionFullAt = 0;
        if (more && store.isIndexBehind()) {
            effects.committed(); // the step may have flushed the index
        }
        if (!more) {
            compactions.remove();
            compacting = !compactions.isEmpty();
            long took = time.nanos() - compactingSince;
            compactingSince = 0;
            if (!compact.physicalHalf().isOverthrown()) {
                MVCC_LOG.info(
                        "finished scheduled compaction at "
                                + compact.physicalHalf().revision() + " (took " + GoDuration.text(took) + ")",
                        LogEvent.of("finished scheduled compaction")
                                .with("compact-revision", compact.physicalHalf().revision())
                                .withDuration("took", took)
                                .with("current-db-size-bytes", backend.size())
                                .with("current-db-size-in-use-bytes", backend.sizeInUse()));
                metrics.mvcc.compactedKeys.add(compact.physicalHalf().removed());
                metrics.mvcc.lastCompaction.set((double) TimeUnit.NANOSECONDS.toSeconds(time.unixNanos()));
                metrics.mvcc.compactionTotal.observeNanos(took);
            }
            effects.committed();
            compact.whenDone().run();
        }
        if (!compactions.isEmpty()) {
            continueSoon.run();
        }
    }

    /// Deletes old snapshot and WAL files. After a failure, such as too many open files, they remain until the next
    /// purge.
    private void purge() {
        var mark = effects.counted();
        var kept = snapshots.file(new SnapshotMeta(mark.index(), mark.term(), ConfState.NONE));
        try {
            var purged = new ArrayList<>(snapshots.purge(config.maxSnapshots(), kept));
            purged.addAll(walRetention.purge());
            for (var name : purged) {
                FILE_LOG.info("purged file " + name + " successfully");
            }
            received.purge(backend.committedIndex());
        } catch (IOException failed) {
            FILE_LOG.warning("failed to purge files (" + failed.getMessage() + ")");
        }
    }

    /// Takes a backend image for a peer. The backend may be ahead of the message by now: as after a restart, the
    /// receiver skips the entries that the backend contains and applies those that only the v2 store lacks.
    ///
    /// etcd 3.2 and 3.3 members hang until restarted if they receive a backend in the middle of a compaction. The
    /// snapshot therefore fails during a compaction, and raft retries later. This delay is bounded, because
    /// compactions may run back to back or wait for disk space.
    private void image(Message.InstallSnapshot message, BooleanSupplier sameMembers) throws IOException {
        if (!commit()) {
            effects.notImaged(message);
            return;
        }
        var file = backend.snapshot();
        if (file.isCompacting() && (compactions.isEmpty() || time.nanos() - busySince < compactingNanos)) {
            file.close();
            effects.notImaged(message);
            return;
        }
        var exact = new StoredCluster(file).raftSnapshot();
        // Either the sender was deposed since, or etcd 3.7 would skip a membership change that the message lacks.
        if (exact != null ? exact.meta().term() > message.term() : !sameMembers.getAsBoolean()) {
            file.close();
            effects.notImaged(message);
            return;
        }
        var runs = store.outgoingRuns(file);
        var image = runs == null
                ? new BackendSnapshotSource(file, Committer::logImageSent, effects::unreadable)
                : new IndexedSnapshotSource(file, runs, Committer::logImageSent, effects::unreadable);
        effects.imaged(new OutgoingSnapshot(
                exact == null
                        ? message
                        : new Message.InstallSnapshot(message.to(), message.from(), message.term(), exact),
                image));
    }

    private static void logImageSent(long bytes) {
        LOG.info("wrote database snapshot out [total bytes: " + bytes + "]");
    }

    /// Saves a snapshot. Commits the backend first, because it must never be behind the newest snapshot.
    private void save(Snapshot snapshot) throws IOException {
        long startNanos = time.nanos();
        long encodingNanos;
        try {
            backend.commit();
            long encoding = time.nanos();
            var encoded = Snapshots.encode(snapshot);
            encodingNanos = time.nanos() - encoding;
            snapshots.save(snapshot.meta(), encoded);
        } catch (IOException failed) {
            rethrowUnlessDiskFull(failed);
            // The raft log is retained until a later snapshot succeeds.
            LOG.warning("failed to save a snapshot (" + failed.getMessage() + ")");
            effects.notSnapshotted();
            return;
        }
        received.supersede(snapshot.meta().index());
        walRetention.snapshotSaved(snapshot.meta().index());
        long took = time.nanos() - startNanos;
        metrics.disk.snapshotMarshal.observeNanos(encodingNanos);
        metrics.disk.snapshotSave.observeNanos(took);
        metrics.disk.snapshotSync.observeNanos(took - encodingNanos);
        var saved = Feature.SAVED_TO_DISK_MESSAGE.in(release.get()) ? "saved snapshot to disk" : "saved snapshot";
        LOG.info(
                "saved snapshot at index " + snapshot.meta().index(),
                LogEvent.of(saved).with("snapshot-index", snapshot.meta().index()));
        effects.snapshotted(snapshot.meta());
    }
}
