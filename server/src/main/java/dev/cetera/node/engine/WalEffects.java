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
    private volatile Wal.SnapshotMark newestSnapshot;

    /// Creates the effects.
    ///
    /// @param newestSnapshot the snapshot from which the WAL was replayed
    WalEffects(Loops loops, Wal.SnapshotMark newestSnapshot) {
        this.loops = loops;
        this.newestSnapshot = newestSnapshot;
    }

    /// Returns the newest snapshot that the WAL records, where a restart would begin. Callable from any thread.
    Wal.SnapshotMark newestSnapshot() {
        return newestSnapshot;
    }

    @Override
    public void durable(Persisted receipt) {
        loops.raft(new RaftLoop.Input.Durable(receipt));
    }

    @Override
    public void snapshotRecorded(Wal.SnapshotMark mark) {
        newestSnapshot = mark;
    }

    @Override
    public void snapshotReceived(Snapshot snapshot) {
        loops.apply(new Applier.Task.Install(snapshot));
    }
}
