package dev.cetera.node.apply;

import dev.cetera.apply.StoredCluster;
import dev.cetera.disk.DiskFullException;
import dev.cetera.golang.GoDuration;
import dev.cetera.logs.Log;
import dev.cetera.logs.LogEvent;
import dev.cetera.loop.Loop;
import dev.cetera.loop.TimeSource;
import dev.cetera.mvcc.Compaction;
import dev.cetera.node.snapshot.BackendSnapshotSource;
import dev.cetera.node.snapshot.ReceivedDatabases;
import dev.cetera.node.spi.MemberConfig;
import dev.cetera.node.spi.NodeMetrics;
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
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/// Writes to the backend file asynchronously from the applier: batched changes, incremental compactions, and the
/// snapshots that allow log truncation. It also preallocates the next WAL segment and purges obsolete files.
///
/// An error is thrown and is fatal to the member.
///
/// Confined to the "bolt" loop, except [#waitsForRoom].
public final class Committer implements Loop.Work<Committer.Task> {
    public sealed interface Task {
        /// Time to commit what has gathered, if anything.
        record Commit() implements Task {}

        record Compact(Compaction physicalHalf, Runnable whenDone) implements Task {}

        /// Time for the next piece of the compaction at hand.
        record Continue() implements Task {}

        record Save(Snapshot snapshot) implements Task {}

        /// Takes an image of the file for another member.
        ///
        /// @param message complete; the file will contain at least what its snapshot covers
        record Image(Message.InstallSnapshot message, BooleanSupplier sameMembers) implements Task {}

        /// A received database is needed or not.
        record Settled(long index, ReceivedDatabases.Disposition fate) implements Task {}

        /// Time to delete files beyond those that are to be kept.
        record Purge() implements Task {}
    }

    /// Where the consequences go. None of it blocks.
    public interface Effects {
        /// What had gathered is in the file, or a compaction is done: memory can let go of as much.
        void committed();

        /// A snapshot is on disk; the log does not name it yet.
        void snapshotted(SnapshotMeta meta);

        /// The disk had no space for a snapshot.
        void notSnapshotted();

        /// An image is taken.
        void imaged(OutgoingSnapshot snapshot);

        /// It could not be, or is not to be yet.
        void notImaged(Message.InstallSnapshot message);

        /// An image can't be read, and the member must stop. Whoever reads it says so, on a thread of its own.
        void unreadable(Throwable why);

        /// From which snapshot on a restart would read the log.
        Wal.SnapshotMark counted();
    }

    private static final Log LOG = Log.of("etcdserver");
    private static final Log MVCC_LOG = Log.of("mvcc");
    private static final Log FILE_LOG = Log.of("pkg/fileutil");

    /// How often the time that a commit took is rested before the next, where it only shortens the file.
    private static final int REST = 9;

    /// Each attempt lays out all that waits, which is more and more: it must not come with every batch that is
    /// applied.
    private static final long REST_WHEN_FULL_NANOS = 1_000_000_000;

    /// An attempt that finds no room for a whole segment takes all that is left for a moment, and others go
    /// without.
    private static final long REST_WITHOUT_SEGMENT_NANOS = 10_000_000_000L;

    /// Between two lines about what the file lacks: while it does, somebody may take a copy of it for a backup.
    private static final long LACK_TOLD_APART_NANOS = 60_000_000_000L;

    private final Backend backend;
    private final Snapshots snapshots;
    private final ReceivedDatabases received;
    private final Wal wal;
    private final MemberConfig config;
    private final long compactingNanos;
    private final TimeSource time;
    private final NodeMetrics nodeMetrics;
    private final Effects effects;
    private final Runnable continueSoon;
    private final Supplier<Version> release;
    /// When the last attempt to make the next segment of the log failed; 0 when it went well.
    private long notPreparedAt;
    /// When the last commit found no room; 0 when it found some.
    private volatile long fullAt;
    /// Likewise the last piece of a compaction. It rests by itself, so that neither keeps the other from its turn:
    /// a compaction may fit in where a commit does not, and makes room for it.
    private long compactionFullAt;
    /// When it was last told what the file lacks; means nothing while there is room.
    private long lackToldAt;
    /// Until when the file stays as long as it is, unless there is something to commit.
    private long restUntil;
    /// When the compaction at hand began; 0 when there is none.
    private long compactingSince;

    private final ArrayDeque<Task.Compact> compactions = new ArrayDeque<>();
    /// Since when there has been one to do at any time; means nothing while there is none.
    private long busySince;

    /// @param compactingNanos as in [dev.cetera.node.spi.NodeLimits]
    /// @param continueSoon    brings a [Task.Continue] after a pause that leaves the disk to others
    public Committer(
            Backend backend,
            Snapshots snapshots,
            ReceivedDatabases received,
            Wal wal,
            MemberConfig config,
            long compactingNanos,
            TimeSource time,
            NodeMetrics nodeMetrics,
            Effects effects,
            Runnable continueSoon,
            Supplier<Version> release) {
        this.backend = backend;
        this.snapshots = snapshots;
        this.received = received;
        this.wal = wal;
        this.config = config;
        this.compactingNanos = compactingNanos;
        this.time = time;
        this.nodeMetrics = nodeMetrics;
        this.effects = effects;
        this.continueSoon = continueSoon;
        this.release = release;
        this.restUntil = time.nanos();
    }

    @Override
    public void on(List<Task> batch) throws IOException {
        boolean commit = false;
        for (var task : batch) {
            switch (task) {
                case Task.Commit() -> commit = true;
                case Task.Compact compact -> {
                    compactions.add(compact);
                    if (compactions.size() == 1) {
                        busySince = time.nanos();
                        continueSoon.run();
                    }
                }
                case Task.Continue() -> compactPiece();
                case Task.Save(var snapshot) -> save(snapshot);
                case Task.Image(var message, var sameMembers) -> image(message, sameMembers);
                case Task.Settled(long index, var disposition) -> received.settled(index, disposition);
                case Task.Purge() -> purge();
            }
        }
        if (commit) {
            if (backend.consistentIndex() != backend.committedIndex()) {
                boolean _ = commit();
            } else {
                shrink();
            }
            prepareNext();
        }
    }

    /// @return false when there is no room, or was none a moment ago
    private boolean commit() throws IOException {
        if (isResting(fullAt)) {
            return false;
        }
        long began = time.nanos();
        try {
            backend.commit();
        } catch (IOException failed) {
            // The file is as it was before. What was acknowledged is in the log, and goes into the file when there is
            // room again; when too much waits for that, new requests are refused.
            waitForRoom(failed);
            long now = time.nanos();
            if (fullAt == 0 || now - lackToldAt >= LACK_TOLD_APART_NANOS) {
                tellWhatIsLacking(backend);
                lackToldAt = now;
            }
            fullAt = now;
            return false;
        }
        fullAt = 0;
        nodeMetrics.backendCommitted(time.nanos() - began);
        effects.committed();
        return true;
    }

    /// To be called when a commit has found no room.
    public static void tellWhatIsLacking(Backend backend) {
        LOG.error(backend.path() + " is out of disk space: it ends at index " + backend.committedIndex()
                + ", and later entries up to index " + backend.consistentIndex()
                + " are only in the WAL. Free disk space; a copy of this file lacks them");
    }

    /// Whether the last commit found none.
    public boolean waitsForRoom() {
        return fullAt != 0;
    }

    private boolean isResting(long since) {
        return since != 0 && time.nanos() - since < REST_WHEN_FULL_NANOS;
    }

    /// As [#requireOnlyFull]; tells of it once.
    private void waitForRoom(IOException failed) throws IOException {
        requireOnlyFull(failed);
        if (fullAt == 0 && compactionFullAt == 0) {
            LOG.warning("failed to write " + backend.path() + " (" + failed.getMessage() + ")");
        }
    }

    /// A commit also makes a file shorter that is longer than it should be. A member that has nothing to
    /// commit does it all the same, and leaves the disk to others nine tenths of the time.
    private void shrink() throws IOException {
        long began = time.nanos();
        if (began - restUntil < 0) {
            return;
        }
        try {
            if (backend.shrink()) {
                long took = time.nanos() - began;
                nodeMetrics.backendCommitted(took);
                restUntil = began + took + took * REST;
            }
        } catch (IOException failed) {
            requireOnlyFull(failed);
            restUntil = began + REST_WHEN_FULL_NANOS;
        }
    }

    /// A full disk is waited out where nothing has been changed by the attempt; everything else is fatal.
    private void requireOnlyFull(IOException failed) throws IOException {
        if (!(failed instanceof DiskFullException) || !backend.isWritable()) {
            throw failed;
        }
    }

    /// A failure leaves the log as it was: the change of segments will try once more, and there it is fatal.
    private void prepareNext() {
        long now = time.nanos();
        if (notPreparedAt != 0 && now - notPreparedAt < REST_WITHOUT_SEGMENT_NANOS) {
            return;
        }
        try {
            wal.prepareNext();
            notPreparedAt = 0;
        } catch (IOException failed) {
            if (notPreparedAt == 0) {
                LOG.warning("failed to preallocate the next WAL segment (" + failed.getMessage() + ")");
            }
            notPreparedAt = now;
        }
    }

    private void compactPiece() throws IOException {
        var compact = compactions.peek();
        if (compact == null) {
            return;
        }
        if (isResting(compactionFullAt)) {
            continueSoon.run();
            return;
        }
        boolean more;
        long began = time.nanos();
        if (compactingSince == 0) {
            compactingSince = began;
        }
        try {
            more = compact.physicalHalf().step();
            nodeMetrics.compactionPaused(time.nanos() - began);
        } catch (IOException failed) {
            waitForRoom(failed);
            compactionFullAt = time.nanos();
            continueSoon.run();
            return;
        }
        compactionFullAt = 0;
        if (!more) {
            compactions.remove();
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
                nodeMetrics.compacted(compact.physicalHalf().removed(), took);
            }
            effects.committed();
            compact.whenDone().run();
        }
        if (!compactions.isEmpty()) {
            continueSoon.run();
        }
    }

    /// What can't go, because too many files are open to look for it perhaps, may stay until the next time.
    private void purge() {
        var mark = effects.counted();
        var kept = snapshots.file(new SnapshotMeta(mark.index(), mark.term(), ConfState.NONE));
        try {
            var gone = new ArrayList<>(snapshots.purge(config.maxSnapshots(), kept));
            gone.addAll(wal.purge(config.maxWals()));
            for (var name : gone) {
                FILE_LOG.info("purged file " + name + " successfully");
            }
        } catch (IOException failed) {
            FILE_LOG.warning("failed to purge files (" + failed.getMessage() + ")");
        }
    }

    /// The file may have gone further than the message by now: its receiver passes over the entries that the
    /// file contains, and takes up those that only the legacy tree lacks, as it would after a restart.
    ///
    /// Members of etcd 3.2 and 3.3 that are sent a file in the middle of a compaction hang until they are started
    /// again. So raft is to ask once more later; but not for ever, since compactions may follow each other without
    /// a gap, or wait for room.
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
        var image = new BackendSnapshotSource(file, Committer::tellOfImage, effects::unreadable);
        effects.imaged(new OutgoingSnapshot(
                exact == null
                        ? message
                        : new Message.InstallSnapshot(message.to(), message.from(), message.term(), exact),
                image));
    }

    private static void tellOfImage(long bytes) {
        LOG.info("wrote database snapshot out [total bytes: " + bytes + "]");
    }

    /// The backend must never be behind the newest snapshot, so it goes to disk first.
    private void save(Snapshot snapshot) throws IOException {
        long began = time.nanos();
        long encodingNanos;
        try {
            backend.commit();
            long encoding = time.nanos();
            var encoded = Snapshots.encode(snapshot);
            encodingNanos = time.nanos() - encoding;
            snapshots.save(snapshot.meta(), encoded);
        } catch (IOException failed) {
            requireOnlyFull(failed);
            // The next one will do; until then the log stays longer.
            LOG.warning("failed to save a snapshot (" + failed.getMessage() + ")");
            effects.notSnapshotted();
            return;
        }
        received.supersede(snapshot.meta().index());
        nodeMetrics.snapshotSaved(encodingNanos, time.nanos() - began);
        var saved = Feature.SAVED_TO_DISK_MESSAGE.in(release.get()) ? "saved snapshot to disk" : "saved snapshot";
        LOG.info(
                "saved snapshot at index " + snapshot.meta().index(),
                LogEvent.of(saved).with("snapshot-index", snapshot.meta().index()));
        effects.snapshotted(snapshot.meta());
    }
}
