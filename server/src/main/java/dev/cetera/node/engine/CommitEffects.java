package dev.cetera.node.engine;

import dev.cetera.node.apply.Applier;
import dev.cetera.node.apply.Committer;
import dev.cetera.node.raft.RaftLoop;
import dev.cetera.node.raft.WalWriter;
import dev.cetera.node.snapshot.PendingSnapshots;
import dev.cetera.node.spi.OutgoingSnapshot;
import dev.cetera.node.spi.RaftTransport;
import dev.cetera.raft.Message.InstallSnapshot;
import dev.cetera.raft.SnapshotMeta;
import dev.cetera.wal.Wal;
import java.util.function.Consumer;
import java.util.function.Supplier;

/// Dispatches the effects of a backend commit or a snapshot. Confined to the "bolt" loop, except [#imageUnreadable].
///
/// @param newestSnapshot returns the newest snapshot that the WAL records
/// @param onFatalError called with an error after which the member cannot safely continue
record CommitEffects(
        Loops loops,
        RaftTransport transport,
        PendingSnapshots pendingSnapshots,
        Supplier<Wal.SnapshotMark> newestSnapshot,
        Runnable onSnapshotFailed,
        Consumer<Throwable> onFatalError)
        implements Committer.Effects {

    @Override
    public void committed() {
        loops.apply(new Applier.Task.ReleaseMemory());
    }

    /// Records the snapshot in the WAL, after which the entries that it covers can be discarded.
    @Override
    public void snapshotSaved(SnapshotMeta meta) {
        loops.wal(new WalWriter.Task.RecordSnapshot(meta));
        loops.raft(new RaftLoop.Input.Compact(meta.index()));
    }

    @Override
    public void snapshotSaveFailed() {
        onSnapshotFailed.run();
    }

    @Override
    public void imageCreated(OutgoingSnapshot snapshot) {
        pendingSnapshots.creationFinished();
        pendingSnapshots.sendStarted();
        transport.sendSnapshot(snapshot);
        loops.apply(new Applier.Task.CreateSnapshot());
    }

    @Override
    public void imageFailed(InstallSnapshot message) {
        pendingSnapshots.creationFinished();
        loops.raft(new RaftLoop.Input.SnapshotDelivered(message.to(), false));
        loops.apply(new Applier.Task.CreateSnapshot());
    }

    @Override
    public void imageUnreadable(Throwable cause) {
        onFatalError.accept(cause);
    }

    @Override
    public Wal.SnapshotMark recoverySnapshot() {
        return newestSnapshot.get();
    }
}
