package dev.cetera.node.engine;

import dev.cetera.node.apply.Applier;
import dev.cetera.node.raft.RaftLoop;
import dev.cetera.node.raft.WalWriter;
import dev.cetera.raft.Persisted;
import dev.cetera.raft.Snapshot;
import dev.cetera.wal.Wal;

/// Dispatches the effects of a WAL write. Confined to the "wal" loop, except [#newestSnapshot].
final class WalEffects implements WalWriter.Effects {
    private final Loops loops;
    private volatile Wal.SnapshotMark newest;

    /// Creates the effects.
    ///
    /// @param newest the snapshot from which the WAL was replayed
    WalEffects(Loops loops, Wal.SnapshotMark newest) {
        this.loops = loops;
        this.newest = newest;
    }

    /// Returns the newest snapshot that the WAL records, where a restart would begin. Callable from any thread.
    Wal.SnapshotMark newestSnapshot() {
        return newest;
    }

    @Override
    public void durable(Persisted receipt) {
        loops.raft(new RaftLoop.Input.Durable(receipt));
    }

    @Override
    public void counted(Wal.SnapshotMark mark) {
        newest = mark;
    }

    @Override
    public void received(Snapshot snapshot) {
        loops.apply(new Applier.Task.Install(snapshot));
    }
}
