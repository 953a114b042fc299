package dev.cetera.node.engine;

import dev.cetera.api.Refusal;
import dev.cetera.loop.TimeSource;
import dev.cetera.metrics.Metrics;
import dev.cetera.node.apply.Applier;
import dev.cetera.node.apply.Committer;
import dev.cetera.node.raft.LeaderTransfers;
import dev.cetera.node.raft.Proposer;
import dev.cetera.node.raft.RaftLoop;
import dev.cetera.node.raft.TimeoutClassifier;
import dev.cetera.node.raft.WalReader;
import dev.cetera.node.raft.WalWriter;
import dev.cetera.node.snapshot.PendingSnapshots;
import dev.cetera.node.snapshot.ReceivedDatabases;
import dev.cetera.node.spi.RaftTransport;
import dev.cetera.raft.Entry;
import dev.cetera.raft.Message;
import dev.cetera.raft.Message.InstallSnapshot;
import dev.cetera.raft.Ready;
import dev.cetera.raft.Role;
import dev.cetera.raft.Status;
import java.util.List;

/// Dispatches the raft loop's output to the rest of the member. Confined to the "raft" loop.
record RaftEffects(
        Loops loops,
        RaftTransport transport,
        TimeSource time,
        Proposer proposer,
        TimeoutClassifier timeoutClassifier,
        LeaderTransfers transfers,
        PendingSnapshots pendingSnapshots,
        Metrics metrics)
        implements RaftLoop.Effects {

    @Override
    public void send(List<Message> messages) {
        transport.send(messages);
    }

    @Override
    public void sendSnapshot(InstallSnapshot message) {
        if (pendingSnapshots.add(message)) {
            loops.apply(new Applier.Task.CreateSnapshot());
        } else {
            loops.raft(new RaftLoop.Input.SnapshotDelivered(message.to(), false));
        }
    }

    @Override
    public void receivedDatabaseSettled(long index, ReceivedDatabases.Disposition disposition) {
        loops.bolt(new Committer.Task.SettleReceivedDatabase(index, disposition));
    }

    @Override
    public void write(Ready.Write write) {
        loops.wal(new WalWriter.Task.Append(write));
    }

    @Override
    public void apply(List<Entry> entries) {
        loops.apply(new Applier.Task.Committed(entries));
    }

    @Override
    public void read(WalReader.Task task) {
        loops.walRead(task);
    }

    @Override
    public void proposalDropped(long requestId, Refusal refusal) {
        metrics.server.proposalsFailed.increment();
        proposer.fail(requestId, refusal);
    }

    @Override
    public void proposalDeclined(long requestId, Refusal refusal) {
        proposer.fail(requestId, refusal);
    }

    @Override
    public void proposalSubmitted(long requestId, long term) {
        proposer.onSubmitted(requestId, term);
    }

    @Override
    public void abandonBefore(long term) {
        proposer.abandonBefore(term, metrics.server.proposalsFailed::increment);
    }

    @Override
    public void stateChanged(Status previous, Status current) {
        boolean isNewTerm = current.term() != previous.term();
        if (previous.role() == Role.LEADER && (isNewTerm || current.role() != Role.LEADER)) {
            loops.apply(new Applier.Task.Demoted());
        }
        if (current.role() == Role.LEADER && (isNewTerm || previous.role() != Role.LEADER)) {
            timeoutClassifier.becameLeader(time.nanos());
        }
        if (current.leader() != 0 && current.leader() != previous.leader()) {
            metrics.server.leaderChanges.increment();
            metrics.v2.appends.leaderChanged();
            transfers.onLeaderChanged(current);
        }
    }
}
