package dev.cetera.node.raft;

import dev.cetera.raft.EntryType;
import dev.cetera.raft.HardState;
import dev.cetera.raft.Ready;
import dev.cetera.raft.Status;

/// Makes the only voter of a cluster record its entries as committed in the write that appends them, as etcd does.
/// etcd's `backup` and `--force-new-cluster` discard what follows the WAL's commit index, acknowledged or not.
///
/// The only voter's entries are committed once they are durable, and the hard state follows them in the WAL. That does
/// not hold after a membership change that may yet add a voter.
///
/// Confined to the "raft" loop.
final class SoleVoterCommit {
    /// No entry after this index changes the membership.
    private long lastConfChangeIndex;

    /// The hard state of the last write whose commit index was raised.
    private HardState raisedState = HardState.NONE;

    /// Creates the adjuster.
    ///
    /// @param lastIndex the last index of the raft log at startup
    SoleVoterCommit(long lastIndex) {
        this.lastConfChangeIndex = lastIndex;
    }

    /// Returns the write, with its commit index raised where that is safe. Must be called for every write.
    ///
    /// @param isSoleVoterLeader whether this member is the leader and the only voter
    Ready.Write adjust(Ready.Write write, Status status, boolean isSoleVoterLeader) {
        for (var entry : write.entries()) {
            if (entry.type() != EntryType.NORMAL) {
                lastConfChangeIndex = entry.index();
            }
        }
        var state = write.hardState();
        if (isSoleVoterLeader && !write.entries().isEmpty() && status.applied() >= lastConfChangeIndex) {
            raisedState = new HardState(
                    state.term(), state.vote(), write.entries().getLast().index());
        }
        return raisedState.term() == state.term() && raisedState.commit() > state.commit()
                ? new Ready.Write(
                        raisedState,
                        write.entries(),
                        write.snapshot(),
                        write.messagesAfterWrite(),
                        write.token(),
                        write.sync())
                : write;
    }
}
