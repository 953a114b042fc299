package dev.cetera.node.engine;

import dev.cetera.cluster.Membership;
import dev.cetera.node.raft.RaftLoop;
import dev.cetera.node.spi.RaftReceiver;
import dev.cetera.raft.Message;
import dev.cetera.raft.Message.InstallSnapshot;
import dev.cetera.raft.Status;
import dev.cetera.raftpb.TransferManifest;
import java.io.IOException;

/// Admits the messages and snapshots that the transport delivers, and queues them for the raft loop. Thread-safe.
final class PeerReceiver implements RaftReceiver {
    private final Components components;
    private final MemberState state;
    private final Loops loops;
    private final Shutdown shutdown;

    PeerReceiver(Components components) {
        this.components = components;
        this.state = components.state;
        this.loops = components.loops;
        this.shutdown = components.shutdown;
    }

    @Override
    public long memberId() {
        return state.memberId();
    }

    @Override
    public long clusterId() {
        return state.clusterId();
    }

    @Override
    public Membership membership() {
        return state.membership();
    }

    @Override
    public Status status() {
        return state.status();
    }

    @Override
    public boolean receive(Message message) {
        if (!components.unlistedCallers.admits(message.from())) {
            return true; // ignored on purpose, which the transport must not report as an overload
        }
        if (message instanceof Message.Append append) {
            components.failover.onLeaderCommit(append.commit());
        }
        if (components.removalHandler.ignoresPeers()) {
            return true; // likewise
        }
        // A snapshot is accepted only together with its database.
        if (shutdown.isStopping() || message instanceof InstallSnapshot || !components.inboundFilter.admit(message)) {
            return false;
        }
        if (message instanceof Message.Append append) {
            components.replayProgress.leaderCommitted(append.commit());
        }
        if (message instanceof Message.Health) {
            loops.raftWithoutWakeup(new RaftLoop.Input.Received(message)); // evaluated at the next tick
        } else {
            loops.raft(new RaftLoop.Input.Received(message));
        }
        return true;
    }

    @Override
    public void receiving(long member) {
        components.failover.onPartialMessage(member);
    }

    @Override
    public boolean isStopping() {
        return shutdown.isStopping();
    }

    @Override
    public boolean isCongested() {
        return components.inboundFilter.isCongested();
    }

    @Override
    public void unreachable(long member) {
        loops.raft(new RaftLoop.Input.Unreachable(member));
    }

    @Override
    public void disconnected(long member) {
        loops.raft(new RaftLoop.Input.Disconnected(member));
    }

    @Override
    public boolean supportsFailover() {
        return components.failover.isEnabled();
    }

    @Override
    public void snapshotDelivered(long member, boolean delivered) {
        components.pendingSnapshots.sendFinished(
                delivered, components.environment.time().nanos());
        loops.raft(new RaftLoop.Input.SnapshotDelivered(member, delivered));
    }

    @Override
    public SnapshotSink receiveSnapshot(InstallSnapshot message) throws IOException {
        admitSnapshot(message);
        return components.receivedDatabases.open(message);
    }

    @Override
    public Resumption resumption(TransferManifest manifest) throws IOException {
        if (shutdown.isStopping()) {
            throw new IOException("the member is stopping");
        }
        var raftStatus = state.status();
        if (manifest.term() < raftStatus.term()) {
            return new Resumption.Stale();
        }
        return manifest.index() <= raftStatus.commit()
                ? new Resumption.Delivered()
                : new Resumption.From(components.receivedDatabases.offset(manifest));
    }

    @Override
    public SnapshotSink resumeSnapshot(InstallSnapshot message, TransferManifest manifest, long offset)
            throws IOException {
        admitSnapshot(message);
        return components.receivedDatabases.resume(message, manifest, offset);
    }

    private void admitSnapshot(InstallSnapshot message) throws IOException {
        if (shutdown.isStopping()
                || !components.unlistedCallers.admits(message.from())
                || !components.inboundFilter.admit(message)) {
            throw new IOException("the snapshot is not for this member, or the member is busy or stopping");
        }
        // From here on, ReceivedDatabases limits the number of snapshots.
        components.inboundFilter.release(message);
    }

    @Override
    public void removed(long peer) {
        // A forced member dials its former peers until it has replayed their removal.
        boolean isFormerPeer = components.isForced
                && (!components.tasks.isPublished() || membership().isRemoved(peer));
        if (!isFormerPeer) {
            components.removalHandler.stopNow();
        }
    }

    @Override
    public void calledByUnlisted(long peer) {
        var _ = components.unlistedCallers.admits(peer);
    }

    @Override
    public void calledByRemoved(long peer) {
        components.formerMembers.onCall(peer, components.environment.time().nanos());
    }
}
