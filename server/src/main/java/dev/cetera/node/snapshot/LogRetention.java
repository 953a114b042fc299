package dev.cetera.node.snapshot;

import dev.cetera.logs.Log;
import dev.cetera.loop.TimeSource;
import dev.cetera.node.spi.LogLimits;
import dev.cetera.raft.Raft;
import dev.cetera.raft.Role;

/// Decides how much of the raft log stays in memory, and how much is needed on disk. Behind a snapshot, memory holds
/// a number of entries, as in etcd, and a size, because values may be large. While no member lags, the leader does not
/// wait for a snapshot. Older entries are evicted if the member [serves peers from its WAL][WalRetention#servesPeers],
/// and compacted otherwise.
///
/// Confined to the "raft" loop, except [#peerAbsent].
public final class LogRetention {
    private static final Log LOG = Log.of("etcdserver");

    /// How long a leader delays a forced truncation for followers that would otherwise need a full snapshot.
    private static final long GRACE_NANOS = 5_000_000_000L;

    /// How long a follower keeps its WAL after a peer has reconnected. It does not see the peer's progress.
    private static final long RECONNECTED_NANOS = 60_000_000_000L;

    private final LogLimits limits;
    private final PendingSnapshots pendingSnapshots;
    private final WalRetention wal;
    private final TimeSource time;

    private long truncateIndex;
    private long truncateDeadlineNanos;
    private volatile long peerAbsentNanos;

    public LogRetention(LogLimits limits, PendingSnapshots pendingSnapshots, WalRetention wal, TimeSource time) {
        this.limits = limits;
        this.pendingSnapshots = pendingSnapshots;
        this.wal = wal;
        this.time = time;
        this.peerAbsentNanos = time.nanos();
    }

    /// Records that a peer is not connected. A follower then keeps its WAL, because it may become the leader.
    public void peerAbsent() {
        peerAbsentNanos = time.nanos();
    }

    /// Returns whether so much is queued for the applier that further entries must stay in the log.
    public boolean isApplierFull(long queuedBytes) {
        return queuedBytes > limits.unappliedBytes();
    }

    /// Drops the entries that no member needs, before the garbage collector promotes them to the old generation.
    public void trim(Raft raft) {
        if (raft.firstIndex() > truncateIndex) {
            trimReplicated(raft);
        } else if (raft.status().role() == Role.LEADER && time.nanos() - truncateDeadlineNanos < 0) {
            raft.compactReplicated(0);
        } else {
            raft.compactBehind(truncateIndex, 0, 0);
        }
        raft.evictBeyond(limits.memoryBytes() + raft.uncommittedBytes());
        if (wal.purgedIndex() >= raft.firstIndex()) {
            long evicted = raft.firstIndexInMemory() - 1;
            raft.compact(
                    Math.min(wal.purgedIndex(), Math.min(evicted, raft.status().applied())));
        }
        wal.setNeededIndex(neededIndex(raft));
    }

    private void trimReplicated(Raft raft) {
        if (wal.servesPeers()) {
            raft.evictReplicated(limits.catchUpEntries());
        } else {
            raft.compactReplicated(limits.catchUpEntries());
        }
    }

    /// Returns the first entry that a peer may need from the WAL, or `Long.MAX_VALUE` for none.
    private long neededIndex(Raft raft) {
        if (!wal.servesPeers()) {
            return pendingSnapshots.holdTheLog(time.nanos()) ? raft.firstIndex() : Long.MAX_VALUE;
        }
        long replicated = raft.replicatedIndex();
        if (replicated >= 0) {
            return replicated + 1;
        }
        return time.nanos() - peerAbsentNanos < RECONNECTED_NANOS ? 0 : Long.MAX_VALUE;
    }

    /// Makes [#trim] drop all entries up to `index`, regardless of the limits.
    public void truncate(long index) {
        truncateIndex = index;
        truncateDeadlineNanos = time.nanos() + GRACE_NANOS;
    }

    /// Shortens the raft log in memory after a snapshot at `index`.
    public void cut(Raft raft, long index) {
        if (wal.servesPeers()) {
            raft.evictBehind(index, limits.catchUpEntries(), limits.catchUpBytes());
        } else if (pendingSnapshots.holdTheLog(time.nanos())) {
            LOG.info("skip compaction since there is an inflight snapshot");
            return;
        } else {
            raft.compactBehind(index, limits.catchUpEntries(), limits.catchUpBytes());
        }
        if (raft.firstIndexInMemory() > 1) {
            LOG.info("compacted raft log at " + (raft.firstIndexInMemory() - 1));
        }
    }
}
