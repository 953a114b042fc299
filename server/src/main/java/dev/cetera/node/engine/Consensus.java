package dev.cetera.node.engine;

import dev.cetera.api.Refusal;
import dev.cetera.loop.TimeSource;
import dev.cetera.node.Callback;
import dev.cetera.node.apply.AppliedState;
import dev.cetera.node.lease.Leadership;
import dev.cetera.node.raft.LeaderTransfers;
import dev.cetera.node.raft.LinearizableReads;
import dev.cetera.node.raft.RaftLoop;
import dev.cetera.node.raft.RaftState;
import dev.cetera.raft.Role;

/// The requests to raft that append no entry: linearizable reads and changes of leadership. Thread-safe.
public final class Consensus implements Leadership {
    private final RaftState raft;
    private final AppliedState applied;
    private final LinearizableReads reads;
    private final LeaderTransfers transfers;
    private final Loops loops;
    private final Shutdown shutdown;
    private final TimeSource time;
    private final long timeoutNanos;

    Consensus(
            RaftState raft,
            AppliedState applied,
            LinearizableReads reads,
            LeaderTransfers transfers,
            Loops loops,
            Shutdown shutdown,
            TimeSource time,
            long timeoutNanos) {
        this.raft = raft;
        this.applied = applied;
        this.reads = reads;
        this.transfers = transfers;
        this.loops = loops;
        this.shutdown = shutdown;
        this.time = time;
        this.timeoutNanos = timeoutNanos;
    }

    /// Completes with an applied index once every write acknowledged before this call is readable locally. The
    /// callback runs on the calling thread if that already holds, and otherwise on the executor for reads.
    @Override
    public void linearize(Callback<Long> callback) {
        if (shutdown.isStopping()) {
            callback.onError(Refusal.STOPPED);
        } else if (raft.isSoleLeader()) {
            // No other member can commit, and every acknowledged write has already been applied.
            callback.onSuccess(applied.index());
        } else {
            awaitCommitted(callback);
        }
    }

    @Override
    public void awaitCommitted(Callback<Long> callback) {
        if (reads.await(callback, reads.deadline(time.nanos(), timeoutNanos))) {
            loops.raft(new RaftLoop.Input.ReadRound());
        }
    }

    @Override
    public void confirmLeader(Callback<Long> callback) {
        if (shutdown.isStopping()) {
            callback.onError(Refusal.STOPPED);
        } else if (raft.isSoleLeader()) {
            callback.onSuccess(raft.status().commit());
        } else if (reads.awaitConfirmation(callback, time.nanos() + timeoutNanos)) {
            loops.raft(new RaftLoop.Input.ReadRound());
        }
    }

    @Override
    public boolean isLeaderOf(long term) {
        var status = raft.status();
        return status.role() == Role.LEADER && status.term() == term;
    }

    @Override
    public boolean isQuorumWith(long memberId) {
        return raft.confState().isQuorum(raft.status().id(), memberId);
    }

    @Override
    public boolean hasUnappliedRevocation(long leaseId) {
        return raft.lastRevocationIndex(leaseId) > applied.index();
    }

    /// Transfers leadership to another voter.
    ///
    /// @param callback receives `target` once it is known to be the leader; fails if this member is not the leader
    ///     or the request timeout expires
    public void transferLeader(long target, Callback<Long> callback) {
        var raftStatus = raft.status();
        if (raftStatus.role() != Role.LEADER) {
            callback.onError(shutdown.isStopping() ? Refusal.STOPPED : Refusal.NOT_LEADER);
        } else if (target == raftStatus.id()) {
            callback.onSuccess(target);
        } else if (transfers.register(raftStatus.id(), target, callback)) {
            loops.raft(new RaftLoop.Input.TransferLeader(target));
        }
    }

    /// Starts an election if this member is eligible.
    public void campaign() {
        loops.raft(new RaftLoop.Input.Campaign());
    }
}
