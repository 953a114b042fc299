package dev.cetera.node.raft;

import dev.cetera.raft.ConfState;
import dev.cetera.raft.Raft;
import dev.cetera.raft.Status;

/// What the raft loop publishes at the end of each batch. Written by that loop, and readable from any thread.
public final class RaftState {
    volatile Status status;
    volatile ConfState confState;
    volatile boolean isSoleLeader;
    volatile long firstIndex;
    volatile long firstIndexInMemory;
    volatile long uncommittedBytes;
    volatile long appliedTerm;
    volatile long recoverableIndex;
    volatile long recoverableTerm;
    volatile boolean followsForgottenLeader;
    final AppendedRevocations revocations = new AppendedRevocations();

    public RaftState(Raft raft) {
        this.status = raft.status();
        this.confState = raft.confState();
    }

    /// Returns raft's status.
    public Status status() {
        return status;
    }

    /// Returns the first index of the log, in memory or in the WAL.
    public long firstIndex() {
        return firstIndex;
    }

    /// Returns the first index in memory.
    public long firstIndexInMemory() {
        return firstIndexInMemory;
    }

    /// Returns the index of the last entry that a recovery would keep, or 0 before the loop's first batch.
    public long recoverableIndex() {
        return recoverableIndex;
    }

    /// Returns the term at [#recoverableIndex].
    public long recoverableTerm() {
        return recoverableTerm;
    }

    /// Returns the size of the uncommitted data that this member appended as leader.
    public long uncommittedBytes() {
        return uncommittedBytes;
    }

    /// See [AppendedRevocations#lastIndex].
    public long lastRevocationIndex(long leaseId) {
        return revocations.lastIndex(leaseId);
    }

    /// Returns whether raft has yet to learn that an entry of the current term is applied.
    public boolean awaitsTermStart() {
        return appliedTerm < status.term();
    }

    /// See [Raft#followsForgottenLeader].
    public boolean followsForgottenLeader() {
        return followsForgottenLeader;
    }

    /// Returns the configuration.
    public ConfState confState() {
        return confState;
    }

    /// Returns whether every acknowledged write is readable locally without a ReadIndex round. That holds if this
    /// leader is the only member and has applied an entry of its term and everything committed while there were
    /// others. It becomes false before any message is sent to a newly added member.
    public boolean isSoleLeader() {
        return isSoleLeader;
    }
}
