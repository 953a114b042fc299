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

/// Dispatches the effects of a backend commit or a snapshot. Confined to the "bolt" loop, except [#unreadable].
///
/// @param newestSnapshot returns the newest snapshot that the WAL records
/// @param fatal called with an error after which the member cannot safely continue
record CommitEffects(
        Loops loops,
        RaftTransport transport,
        PendingSnapshots pendingSnapshots,
        Supplier<Wal.SnapshotMark> newestSnapshot,
        Runnable snapshotFailed,
        Consumer<Throwable> fatal)
        implements Committer.Effects {

    @Override
    public void committed() {
        loops.apply(new Applier.Task.ReleaseMemory());
    }

    /// Records the snapshot in the WAL, after which the entries that it covers can be discarded.
    @Override
    public void snapshotted(SnapshotMeta meta) {
        loops.wal(new WalWriter.Task.Snapshotted(meta));
        loops.raft(new RaftLoop.Input.Compact(meta.index()));
    }

    @Override
    public void notSnapshotted() {
        snapshotFailed.run();
    }

    @Override
    public void imaged(OutgoingSnapshot snapshot) {
        pendingSnapshots.made();
        pendingSnapshots.left();
        transport.sendSnapshot(snapshot);
        loops.apply(new Applier.Task.CreateSnapshot());
    }

    @Override
    public void notImaged(InstallSnapshot message) {
        pendingSnapshots.made();
        loops.raft(new RaftLoop.Input.SnapshotDelivered(message.to(), false));
        loops.apply(new Applier.Task.CreateSnapshot());
    }

    @Override
    public void unreadable(Throwable why) {
        fatal.accept(why);
    }

    @Override
    public Wal.SnapshotMark counted() {
        return newestSnapshot.get();
    }
}
