package dev.cetera.node.engine;

import dev.cetera.apply.StateMachine;
import dev.cetera.heap.HeapPlan;
import dev.cetera.heap.HeapPlan.Budget;
import dev.cetera.heap.HeapPool;
import dev.cetera.heap.HeapShare;
import dev.cetera.node.apply.AppliedState;
import dev.cetera.node.apply.ApplyBackpressure;
import dev.cetera.node.apply.Committer;
import dev.cetera.node.failover.BackendState;
import dev.cetera.node.raft.RaftState;
import dev.cetera.node.raft.UnappliedBytes;
import dev.cetera.node.spi.NodeEnvironment;
import dev.cetera.raft.Message;

/// Decides when writes and appends are delayed or rejected, because the backend or the applier is behind.
///
/// Thread-safe: it only reads what the loops publish.
final class Backpressure implements BackendState {
    /// The limit on a leader's uncommitted entries. Bounds the memory of a partitioned leader until it steps down.
    static final long MAX_UNCOMMITTED_BYTES = HeapPlan.CURRENT.bytes(Budget.UNCOMMITTED_ENTRIES);

    /// The maximum gap between the commit index and the applied index before requests are rejected. Like etcd's
    /// 5,000, it corresponds to about a third of a second of applying, so a brief CPU shortage rejects nothing.
    private static final long MAX_APPLY_GAP = 50_000;

    /// Decides when even committed entries must wait.
    final ApplyBackpressure applier;

    private final StateMachine machine;
    private final HeapShare backendShare;
    private final Committer committer;
    private final RaftState raft;
    private final AppliedState applied;
    private final UnappliedBytes unapplied;

    Backpressure(
            StateMachine machine,
            Committer committer,
            RaftState raft,
            AppliedState applied,
            UnappliedBytes unapplied,
            NodeEnvironment environment) {
        long maxPendingBytes = environment.logLimits().pendingBytes();
        var share = new HeapShare(
                Math.min(maxPendingBytes, HeapPlan.CURRENT.guaranteedBytes(Budget.BACKEND_CHANGES)), maxPendingBytes);
        this.applier = new ApplyBackpressure(() -> isApplyMemoryFull(machine, share), environment.time());
        this.machine = machine;
        this.backendShare = share;
        this.committer = committer;
        this.raft = raft;
        this.applied = applied;
        this.unapplied = unapplied;
    }

    /// Makes the budget for backend changes borrow from a pool.
    void attach(HeapPool pool) {
        pool.add(backendShare, machine.backend()::pendingBytes);
    }

    /// Returns whether an append is dropped, which slows the cluster down to the pace of the backend. A member that
    /// catches up keeps its backend busy, and must still store what an etcd leader soon discards.
    boolean appendMustWait(Message.Append append) {
        boolean catchingUp = unapplied.hasBacklog() || append.commit() > append.lastIndex();
        return isBackendBehind() && (isDiskFull() || !catchingUp);
    }

    /// Returns whether writes are rejected at once. While the backend is behind but has disk space, they are delayed.
    boolean isBehind() {
        return isOutOfDiskSpace() || raft.status().commit() - applied.index() > MAX_APPLY_GAP;
    }

    /// Returns whether a full disk stops all writes, because no more changes fit in memory.
    boolean isOutOfDiskSpace() {
        return isDiskFull() && isBackendBehind();
    }

    /// Returns whether too many changes await a backend commit or an index flush. Both continue regardless, so the
    /// backlog drains.
    boolean isBackendBehind() {
        return !backendShare.allows(machine.backend().pendingBytes())
                || machine.store().isIndexBehind()
                || applier.isDiskFull();
    }

    @Override
    public long commitStep() {
        return machine.backend().commitStep();
    }

    /// The steps of a transaction that is rolled back for lack of disk space are no progress.
    @Override
    public long backendProgress() {
        return machine.backend().committedIndex()
                + (applier.isDiskFull() ? 0 : machine.store().spillSteps());
    }

    @Override
    public boolean isDiskFull() {
        return committer.isDiskFull() || applier.isDiskFull();
    }

    /// Entries accumulate in memory while a large one is being applied.
    @Override
    public boolean writesMustWait() {
        return isBackendBehind() || unapplied.total() > MAX_UNCOMMITTED_BYTES;
    }

    /// Returns whether even committed entries must wait. The bounds are above those of [#isBackendBehind], so that the
    /// writes in flight are usually applied when the disk fills up, and reads go on.
    private static boolean isApplyMemoryFull(StateMachine machine, HeapShare backendShare) {
        return !backendShare.allows(machine.backend().pendingBytes() - backendShare.guaranteedBytes())
                || machine.store().isIndexFull();
    }

    @Override
    public boolean isBackendBusy() {
        return isBackendBehind() || machine.store().isSpilling();
    }
}
