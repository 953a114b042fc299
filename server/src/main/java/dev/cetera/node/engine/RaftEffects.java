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
    public void settled(long index, ReceivedDatabases.Disposition disposition) {
        loops.bolt(new Committer.Task.Settled(index, disposition));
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
    public void refused(long requestId, Refusal why) {
        metrics.server.proposalsFailed.increment();
        proposer.refuse(requestId, why);
    }

    @Override
    public void declined(long requestId, Refusal why) {
        proposer.refuse(requestId, why);
    }

    @Override
    public void submitted(long requestId, long term) {
        proposer.submitted(requestId, term);
    }

    @Override
    public void abandonBefore(long term) {
        proposer.abandonBefore(term, metrics.server.proposalsFailed::increment);
    }

    @Override
    public void changed(Status before, Status now) {
        boolean newTerm = now.term() != before.term();
        if (before.role() == Role.LEADER && (newTerm || now.role() != Role.LEADER)) {
            loops.apply(new Applier.Task.Demoted());
        }
        if (now.role() == Role.LEADER && (newTerm || before.role() != Role.LEADER)) {
            timeoutClassifier.becameLeader(time.nanos());
        }
        if (now.leader() != 0 && now.leader() != before.leader()) {
            metrics.server.leaderChanges.increment();
            metrics.v2.appends.leaderChanged();
            transfers.changed(now);
        }
    }
}
