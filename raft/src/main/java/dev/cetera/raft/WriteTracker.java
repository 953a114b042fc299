package dev.cetera.raft;

import java.util.ArrayDeque;

/// Tracks the writes issued to the disk and which of them are durable. Confined to its [Raft].
///
/// Several writes may be outstanding while the log is truncated and extended again. Each outstanding write therefore
/// records the index up to which the log will be durable once it and all earlier writes complete. Invariant: no later
/// change to the log has touched an entry at or below that index. A change at index `i` caps every recorded index at
/// `i-1`, so the completion of an overwritten entry proves nothing about its replacement, even if the original entry
/// returns with the same term:
///
///     write 1: (5, term 2)   write 2: (5, term 3)   write 3: (5, term 2)
///     durable up to 4        durable up to 4        durable up to 5
///
/// When write 1 completes the entry is on disk, but write 2 is about to overwrite it.
final class WriteTracker {
    private static final class OutstandingWrite {
        final long sequence;
        final long commit;
        long durableIndex;

        OutstandingWrite(long sequence, long commit, long durableIndex) {
            this.sequence = sequence;
            this.commit = commit;
            this.durableIndex = durableIndex;
        }
    }

    private final ArrayDeque<OutstandingWrite> outstanding = new ArrayDeque<>();
    private long lastIssuedSequence;

    /// The highest index included in an issued write.
    private long writtenIndex;

    /// The highest index up to which the current log is known to be durable. Invariant: `durable <= written`.
    private long durableIndex;

    /// The highest commit index known to be durable.
    private long durableCommit;

    private HardState hardState;

    /// The sequence number of the last write that changed the term or the vote.
    private long voteSequence;

    /// The oldest outstanding write at the last tick, or 0, and the further ticks for which it has been that.
    private long oldestAtTick;

    private int syncTicks;

    WriteTracker(HardState hardState, long lastIndex) {
        this.hardState = hardState;
        durableCommit = hardState.commit();
        writtenIndex = lastIndex;
        durableIndex = lastIndex;
    }

    long writtenIndex() {
        return writtenIndex;
    }

    long durableIndex() {
        return durableIndex;
    }

    /// Returns the commit index that is safe to apply and to send to peers. With exactly two voters, a
    /// configuration change is withheld until its commit index is durable. Otherwise the removed voter could learn
    /// of its removal and leave, while the remaining one loses the commit index in a crash and has no quorum to
    /// recover it. With more voters, the remaining ones form a quorum of the old configuration.
    ///
    /// Applied entries are never withheld, although the change that led to two voters did not wait for durability.
    /// Otherwise a member that is two configurations behind could be elected as a second leader.
    long safeCommit(Membership members, Log log) {
        long safeIndex = Math.max(durableCommit, log.applied());
        boolean withhold = members.hasTwoVoters() && log.hasConfChange(safeIndex + 1, log.committed());
        return withhold ? Math.min(safeIndex, log.committed()) : log.committed();
    }

    /// Returns the hard state of the last issued write.
    HardState hardState() {
        return hardState;
    }

    /// Returns the sequence number of the next write.
    long nextSequence() {
        return lastIssuedSequence + 1;
    }

    /// Returns the sequence number of the oldest write that is not durable, or [#nextSequence] if all are.
    long oldestOutstandingSequence() {
        var oldest = outstanding.peekFirst();
        return oldest == null ? nextSequence() : oldest.sequence;
    }

    /// Advances the clock by which [#syncTicks] is measured.
    void tick() {
        long oldest = isIdle() ? 0 : oldestOutstandingSequence();
        syncTicks = oldest != 0 && oldest == oldestAtTick ? Math.min(syncTicks, Integer.MAX_VALUE - 1) + 1 : 0;
        oldestAtTick = oldest;
    }

    /// Returns the whole ticks that the write in progress has taken, which is 0 on a healthy disk.
    int syncTicks() {
        return syncTicks;
    }

    boolean isDurable(long term, long vote) {
        return hardState.term() == term && hardState.vote() == vote && voteSequence < oldestOutstandingSequence();
    }

    boolean isIdle() {
        return outstanding.isEmpty();
    }

    /// Records that the log was truncated from `index` on.
    void onTruncated(long index) {
        for (var write : outstanding) {
            write.durableIndex = Math.min(write.durableIndex, index - 1);
        }
        writtenIndex = Math.min(writtenIndex, index - 1);
        durableIndex = Math.min(durableIndex, index - 1);
    }

    /// Records that a snapshot has replaced the log. Only the previously committed entries still count as durable.
    void onSnapshotRestored(SnapshotMeta snapshot, long committedBefore) {
        onTruncated(committedBefore + 1);
        writtenIndex = snapshot.index();
    }

    /// Registers a write that covers the log up to `lastIndex`, and returns its completion token.
    Persisted issue(HardState state, long lastIndex) {
        lastIssuedSequence++;
        outstanding.addLast(new OutstandingWrite(lastIssuedSequence, state.commit(), lastIndex));
        writtenIndex = lastIndex;
        if (state.term() != hardState.term() || state.vote() != hardState.vote()) {
            voteSequence = lastIssuedSequence;
        }
        hardState = state;
        return new Persisted(state.term(), lastIndex, lastIssuedSequence);
    }

    void onPersisted(Persisted token) {
        if (token.sequence() > lastIssuedSequence) {
            throw new IllegalStateException(token + " was never issued, the last write was " + lastIssuedSequence);
        }
        while (!outstanding.isEmpty() && outstanding.getFirst().sequence <= token.sequence()) {
            var write = outstanding.removeFirst();
            durableIndex = Math.max(durableIndex, write.durableIndex);
            durableCommit = Math.max(durableCommit, write.commit);
        }
    }
}
