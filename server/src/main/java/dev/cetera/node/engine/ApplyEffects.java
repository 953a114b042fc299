package dev.cetera.node.engine;

import dev.cetera.apply.StateMachine;
import dev.cetera.cluster.Member;
import dev.cetera.cluster.Membership;
import dev.cetera.cluster.MembershipRefusal;
import dev.cetera.logs.Log;
import dev.cetera.loop.TimeSource;
import dev.cetera.metrics.Metrics;
import dev.cetera.mvcc.Compaction;
import dev.cetera.node.apply.Applier;
import dev.cetera.node.apply.Committer;
import dev.cetera.node.apply.RemovalHandler;
import dev.cetera.node.integrity.DivergenceVerdict;
import dev.cetera.node.raft.ConfChangeResult;
import dev.cetera.node.raft.LinearizableReads;
import dev.cetera.node.raft.Proposer;
import dev.cetera.node.raft.RaftLoop;
import dev.cetera.node.raft.RaftState;
import dev.cetera.node.snapshot.ReceivedDatabases;
import dev.cetera.node.spi.RaftTransport;
import dev.cetera.node.task.BackgroundTasks;
import dev.cetera.raft.ConfChange;
import dev.cetera.raft.ConfChangeV2;
import dev.cetera.raft.Message.InstallSnapshot;
import dev.cetera.raft.Role;
import dev.cetera.raft.Snapshot;
import dev.cetera.raft.SnapshotMeta;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/// Dispatches the effects of applied entries to the rest of the member. Confined to the "apply" loop.
record ApplyEffects(
        Loops loops,
        RaftTransport transport,
        TimeSource time,
        long memberId,
        StateMachine machine,
        RaftState raft,
        BooleanSupplier hasBacklog,
        List<Member> remotes,
        LinearizableReads reads,
        Proposer proposer,
        BackgroundTasks backgroundTasks,
        RemovalHandler removalHandler,
        DivergenceVerdict verdict,
        Metrics metrics)
        implements Applier.Effects {
    private static final Log LOG = Log.of("etcdserver");

    @Override
    public void applied(long index) {
        var applied = new RaftLoop.Input.Applied(index);
        if (raft.status().leader() == 0 || hasBacklog.getAsBoolean() || raft.awaitsTermStart()) {
            loops.raft(applied); // wake the raft loop: it may campaign, deliver more entries or repeat proposals
        } else {
            loops.raftWithoutWakeup(applied);
        }
        reads.onApplied(index);
        backgroundTasks.applied(index);
    }

    @Override
    public void confChanged(ConfChange change, @Nullable MembershipRefusal refusal) {
        loops.raft(new RaftLoop.Input.ConfChanged(change));
        if (refusal == null) {
            membersChanged();
        }
        var membership = machine.members().current();
        var callback = proposer.confChanges().take(change.id());
        if (callback != null) {
            callback.onSuccess(
                    refusal == null
                            ? new ConfChangeResult.Applied(membership)
                            : new ConfChangeResult.Rejected(refusal));
        }
    }

    @Override
    public void confChanged(ConfChangeV2 change) {
        loops.raft(new RaftLoop.Input.Reconfigured(change));
        membersChanged();
    }

    private void membersChanged() {
        var membership = machine.members().current();
        transport.updateMembers(membership);
        if (membership.isRemoved(memberId)) {
            removalHandler.onRemovalApplied(time.nanos());
        }
    }

    @Override
    public boolean isLeaderOfTerm(long term) {
        var raftStatus = raft.status();
        return raftStatus.role() == Role.LEADER && raftStatus.term() == term;
    }

    @Override
    public boolean wasElectedEarly() {
        return raft.followsForgottenLeader();
    }

    @Override
    public void leaderTermStarted(long term) {
        backgroundTasks.promoted(term);
    }

    @Override
    public void compact(Compaction physicalCompaction, Runnable onComplete) {
        loops.bolt(new Committer.Task.Compact(physicalCompaction, onComplete));
    }

    @Override
    public void requestCommit() {
        loops.bolt(new Committer.Task.Commit());
    }

    @Override
    public void memoryReleased() {
        loops.raft(new RaftLoop.Input.Flushed());
    }

    @Override
    public void saveSnapshot(Snapshot snapshot) {
        loops.bolt(new Committer.Task.SaveSnapshot(snapshot));
    }

    @Override
    public void sendSnapshot(InstallSnapshot message) {
        var conf = machine.members().current().confState();
        loops.bolt(new Committer.Task.CreateImage(
                message, () -> conf.equals(machine.members().current().confState())));
    }

    @Override
    public void snapshotSendAborted(long member) {
        loops.raft(new RaftLoop.Input.SnapshotDelivered(member, false));
    }

    @Override
    public void snapshotInstallStarted() {
        metrics.server.snapshotApplyInProgress.set(1);
        if (!remotes.isEmpty() && machine.members().current().members().isEmpty()) {
            // A new member needs streams now, or the leader's entries arrive as unordered requests until it is done.
            transport.updateMembers(new Membership(remotes, Set.of(), null));
        }
    }

    @Override
    public void snapshotInstalled(SnapshotMeta meta, @Nullable Compaction unfinishedCompaction) {
        verdict.onSnapshotInstalled();
        loops.bolt(new Committer.Task.SettleReceivedDatabase(meta.index(), ReceivedDatabases.Disposition.INSTALLED));
        if (unfinishedCompaction != null) {
            compact(unfinishedCompaction, () -> {});
        }
        membersChanged();
        backgroundTasks.membersLoaded(machine.members().current());
        applied(meta.index());
        metrics.server.snapshotApplyInProgress.set(0);
    }

    @Override
    public void quotaExceeded(Runnable respond) {
        LOG.warning("applying raft message exceeded backend quota");
        proposer.raiseNoSpace(respond);
    }

    @Override
    public void demoted() {
        backgroundTasks.demoted();
    }

    @Override
    public void leaseRevoked(long lease) {
        backgroundTasks.revoked(lease);
    }

    @Override
    public void clusterChanged() {
        backgroundTasks.clusterChanged();
    }

    @Override
    public void truncateLog(long index) {
        loops.raft(new RaftLoop.Input.Truncate(index));
    }
}
