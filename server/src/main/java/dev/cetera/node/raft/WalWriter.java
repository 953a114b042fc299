package dev.cetera.node.raft;

import dev.cetera.golang.GoDuration;
import dev.cetera.logs.Log;
import dev.cetera.loop.Loop;
import dev.cetera.loop.TimeSource;
import dev.cetera.metrics.Metrics;
import dev.cetera.node.bootstrap.Bootstrap;
import dev.cetera.node.bootstrap.LogMarker;
import dev.cetera.node.spi.NodeEnvironment;
import dev.cetera.node.spi.RaftTransport;
import dev.cetera.raft.HardState;
import dev.cetera.raft.Message;
import dev.cetera.raft.Persisted;
import dev.cetera.raft.Ready;
import dev.cetera.raft.Snapshot;
import dev.cetera.raft.SnapshotMeta;
import dev.cetera.recovery.LogStatus;
import dev.cetera.snap.Snapshots;
import dev.cetera.wal.Wal;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Makes raft's writes durable with group commit: everything queued during the previous sync goes out in one write and
/// one sync.
///
/// Any error is thrown and is fatal to the member, because the disk's contents are unknown after a failed sync.
///
/// A change of the commit index alone is not synced, and reaches the file with the next entry or within 500 ms.
///
/// Confined to the "wal" loop, except [#hasBufferedState].
public final class WalWriter implements Loop.BatchHandler<WalWriter.Task> {
    public sealed interface Task {
        record Append(Ready.Write write) implements Task {}

        /// Signals that a snapshot file is durable. The WAL records it and releases the segments before it.
        record RecordSnapshot(SnapshotMeta meta) implements Task {}

        /// Writes a buffered commit index to the file, without a sync, for tools that read the WAL of a running member.
        record Flush() implements Task {}

        /// Changes the [LogMarker], before any later write becomes durable.
        record Mark(LogStatus.State state) implements Task {}
    }

    /// The WAL writer's outputs to the rest of the member. No method blocks.
    public interface Effects {
        /// Reports that this write and all earlier ones are durable.
        void durable(Persisted receipt);

        /// Reports the snapshot from which a restart now replays the WAL.
        void snapshotRecorded(Wal.SnapshotMark mark);

        /// Reports that the log now continues from a snapshot received from the leader. Called before
        /// [#durable] for the write that carried it, and therefore before raft delivers any later entry.
        void snapshotReceived(Snapshot snapshot);
    }

    private static final Log LOG = Log.of("wal");
    private static final long SLOW_SYNC_NANOS = 1_000_000_000;

    private final Wal wal;
    private final Snapshots snapshots;
    private final LogMarker logMarker;
    private final Effects effects;
    private final RaftTransport transport;
    private final TimeSource time;
    private final Metrics metrics;
    private final SyncHistory syncs;

    /// The index of the newest snapshot that the WAL records.
    private long newestSnapshotIndex;

    private volatile boolean buffered;

    /// Creates a writer.
    ///
    /// @param newestSnapshot the snapshot from which the WAL was replayed
    public WalWriter(
            Bootstrap.Result opened,
            NodeEnvironment environment,
            Wal.SnapshotMark newestSnapshot,
            Effects effects,
            SyncHistory syncs) {
        this.syncs = syncs;
        this.wal = opened.wal();
        this.snapshots = opened.snapshots();
        this.logMarker = opened.logMarker();
        this.newestSnapshotIndex = newestSnapshot.index();
        this.effects = effects;
        this.transport = environment.transport();
        this.time = environment.time();
        this.metrics = environment.metrics();
    }

    /// Returns whether the last write is still buffered in memory, because it changed only the commit index.
    public boolean hasBufferedState() {
        return buffered;
    }

    @Override
    public void handle(List<Task> batch) throws IOException {
        @Nullable Persisted receipt = null;
        var messages = new ArrayList<Message>();
        boolean sync = false;
        long lastIndex = 0;
        for (var task : batch) {
            switch (task) {
                case Task.Append(var write) -> {
                    var snapshot = write.snapshot();
                    if (snapshot != null) {
                        persistReceivedSnapshot(snapshot, write.hardState());
                    }
                    wal.append(write.hardState(), write.entries());
                    lastIndex = write.entries().isEmpty()
                            ? lastIndex
                            : write.entries().getLast().index();
                    sync |= write.sync();
                    messages.addAll(write.messagesAfterWrite());
                    receipt = write.token();
                    buffered = true;
                }
                case Task.Flush() -> {
                    wal.flush();
                    buffered = false;
                }
                case Task.Mark(var state) -> logMarker.store(state);
                case Task.RecordSnapshot(var meta) -> {
                    var mark = new Wal.SnapshotMark(meta.index(), meta.term());
                    // A newer snapshot may have arrived from the leader in the meantime.
                    if (mark.index() > newestSnapshotIndex) {
                        wal.saveSnapshot(mark, meta.conf());
                        recordSnapshot(mark);
                    }
                }
            }
        }
        if (sync) {
            long startNanos = time.nanos();
            wal.flush();
            metrics.disk.walWrite.observeNanos(time.nanos() - startNanos);
            wal.sync();
            buffered = false;
            long elapsedNanos = time.nanos() - startNanos;
            metrics.disk.walSync.observeNanos(elapsedNanos);
            if (lastIndex > 0) {
                syncs.add(new SyncHistory.Sync(lastIndex, startNanos, startNanos + elapsedNanos));
            }
            if (elapsedNanos > SLOW_SYNC_NANOS) {
                LOG.warning("sync duration of " + GoDuration.format(elapsedNanos) + ", expected less than "
                        + GoDuration.format(SLOW_SYNC_NANOS));
            }
        }
        if (receipt != null) {
            effects.durable(receipt);
        }
        if (!messages.isEmpty()) {
            transport.send(messages);
        }
    }

    /// Persists a received snapshot: first the file, then its WAL record, then the hard state that commits it.
    /// After a crash in between, recovery ignores the file or record and the member keeps its previous state.
    private void persistReceivedSnapshot(Snapshot snapshot, HardState state) throws IOException {
        var meta = snapshot.meta();
        var mark = new Wal.SnapshotMark(meta.index(), meta.term());
        snapshots.save(snapshot);
        wal.resetToSnapshot(mark, meta.conf(), new HardState(state.term(), state.vote(), meta.index()));
        recordSnapshot(mark);
        effects.snapshotReceived(snapshot);
    }

    private void recordSnapshot(Wal.SnapshotMark mark) throws IOException {
        newestSnapshotIndex = mark.index();
        effects.snapshotRecorded(mark);
        wal.release(mark.index());
    }
}
