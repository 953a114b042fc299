package dev.cetera.node.failover;

import dev.cetera.raft.Raft;
import dev.cetera.raft.Role;

/// Decides whether this member's disks are a reason to hand over the leadership. A follower applies the same rules,
/// so that no leader yields to a member that would hand over again. Confined to the "raft" loop.
///
/// A WAL counts as slower only while a quorum without this member acknowledges within two ticks. That is false if all
/// disks are slow.
final class DiskHandover {
    private final BackendMonitor backend;
    private final Thresholds thresholds;

    private boolean wasLeader;
    private long previousPeerIndex;
    private long previousLastIndex;
    private long earlierLastIndex;

    /// The consecutive ticks at which a quorum was prompt, and this member's WAL was over a tick behind it.
    private int walLagTicks;

    private long ticksSinceDue = Integer.MAX_VALUE;

    DiskHandover(BackendMonitor backend, Thresholds thresholds) {
        this.backend = backend;
        this.thresholds = thresholds;
    }

    void tick(Raft raft) {
        var status = raft.status();
        boolean isLeader = status.role() == Role.LEADER;
        // A commit beyond a follower's WAL has a quorum without it. It arrives with the same delay as the entries,
        // so a distant member is not taken for a slow one.
        long peerIndex = isLeader ? raft.peerQuorumIndex() : status.commit();
        boolean isQuorumPrompt = peerIndex >= earlierLastIndex;
        boolean isBehind = raft.durableIndex() < previousPeerIndex;
        walLagTicks = isQuorumPrompt && isBehind && isLeader == wasLeader ? walLagTicks + 1 : 0;
        wasLeader = isLeader;
        previousPeerIndex = peerIndex;
        earlierLastIndex = previousLastIndex;
        previousLastIndex = raft.lastIndex();
        ticksSinceDue = isWalSlower() || isBackendStalled() ? 0 : ticksSinceDue + 1;
    }

    boolean isWalSlower() {
        return walLagTicks >= thresholds.walHandover();
    }

    boolean isBackendStalled() {
        return backend.blocksWrites() || backend.stalledTicks() >= thresholds.hung();
    }

    /// Returns whether there was a reason within an election timeout, which is as long as a transfer can take.
    boolean wasDueLately() {
        return ticksSinceDue <= thresholds.election();
    }
}
