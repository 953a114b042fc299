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
    private static final class Outstanding {
        final long sequence;
        final long commit;
        long durableIndex;

        Outstanding(long sequence, long commit, long durableIndex) {
            this.sequence = sequence;
            this.commit = commit;
            this.durableIndex = durableIndex;
        }
    }

    private final ArrayDeque<Outstanding> outstanding = new ArrayDeque<>();
    private long issued;

    /// The highest index included in an issued write.
    private long written;

    /// The highest index up to which the current log is known to be durable. Invariant: `durable <= written`.
    private long durable;

    /// The highest commit index known to be durable.
    private long durableCommit;

    private HardState hardState;

    WriteTracker(HardState hardState, long lastIndex) {
        this.hardState = hardState;
        durableCommit = hardState.commit();
        written = lastIndex;
        durable = lastIndex;
    }

    long written() {
        return written;
    }

    long durable() {
        return durable;
    }

    long durableCommit() {
        return durableCommit;
    }

    /// Returns the commit index that is safe to apply and to send to peers. With exactly two voters, a
    /// configuration change is withheld until its commit index is durable. Otherwise the removed voter could learn
    /// of its removal and leave, while the remaining one loses the commit index in a crash and has no quorum to
    /// recover it. With more voters, the remaining ones form a quorum of the old configuration.
    ///
    /// Applied entries are never withheld, although the change that led to two voters did not wait for durability.
    /// Otherwise a member that is two configurations behind could be elected as a second leader.
    long safeCommit(Membership members, Log log) {
        long safe = Math.max(durableCommit, log.applied());
        boolean withhold = members.hasTwoVoters() && log.hasConfChange(safe + 1, log.committed());
        return withhold ? Math.min(safe, log.committed()) : log.committed();
    }

    /// Returns the hard state of the last issued write.
    HardState hardState() {
        return hardState;
    }

    /// Returns the sequence number of the next write.
    long next() {
        return issued + 1;
    }

    /// Returns the sequence number of the oldest write that is not durable, or [#next] if all are.
    long oldestOutstanding() {
        var oldest = outstanding.peekFirst();
        return oldest == null ? next() : oldest.sequence;
    }

    boolean isIdle() {
        return outstanding.isEmpty();
    }

    /// Records that the log was truncated from `index` on.
    void truncatedFrom(long index) {
        for (var write : outstanding) {
            write.durableIndex = Math.min(write.durableIndex, index - 1);
        }
        written = Math.min(written, index - 1);
        durable = Math.min(durable, index - 1);
    }

    /// Records that a snapshot has replaced the log. Only the previously committed entries still count as durable.
    void restored(SnapshotMeta snapshot, long committedBefore) {
        truncatedFrom(committedBefore + 1);
        written = snapshot.index();
    }

    /// Registers a write that covers the log up to `lastIndex`, and returns its completion token.
    Persisted issue(HardState state, long lastIndex) {
        issued++;
        outstanding.addLast(new Outstanding(issued, state.commit(), lastIndex));
        written = lastIndex;
        hardState = state;
        return new Persisted(state.term(), lastIndex, issued);
    }

    void persisted(Persisted done) {
        if (done.sequence() > issued) {
            throw new IllegalStateException(done + " was never handed out, the last write was " + issued);
        }
        while (!outstanding.isEmpty() && outstanding.getFirst().sequence <= done.sequence()) {
            var write = outstanding.removeFirst();
            durable = Math.max(durable, write.durableIndex);
            durableCommit = Math.max(durableCommit, write.commit);
        }
    }
}
