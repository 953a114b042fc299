package dev.cetera.node.snapshot;

import dev.cetera.logs.Log;
import dev.cetera.loop.TimeSource;
import dev.cetera.node.spi.LogLimits;
import dev.cetera.raft.Raft;
import dev.cetera.raft.Role;

/// Decides how much of the raft log stays in memory, and how much is needed on disk. Behind a snapshot, memory holds a
/// number of entries, as in etcd, and a size, because values may be large. Older entries are evicted if the member
/// [serves peers from its WAL][WalRetention#servesPeers], and compacted otherwise. Eviction does not wait for a
/// snapshot, nor does a leader's compaction while no member lags.
///
/// Confined to the "raft" loop, except [#recordPeerAbsent].
public final class LogRetention {
    private static final Log LOG = Log.of("etcdserver");

    /// How long a leader delays a forced truncation for followers that would otherwise need a full snapshot.
    private static final long GRACE_NANOS = 5_000_000_000L;

    /// How long a follower keeps its WAL after a peer has reconnected. It does not see the peer's progress.
    private static final long RETAIN_AFTER_RECONNECT_NANOS = 60_000_000_000L;

    /// Applied entries only save a new leader a read of its WAL, so they get a small part of the catch-up size.
    private static final int APPLIED_BYTES_DIVISOR = 16;

    private final LogLimits limits;
    private final PendingSnapshots pendingSnapshots;
    private final WalRetention walRetention;
    private final TimeSource time;

    private long truncateIndex;
    private long truncateDeadlineNanos;
    private volatile long peerAbsentNanos;

    public LogRetention(
            LogLimits limits, PendingSnapshots pendingSnapshots, WalRetention walRetention, TimeSource time) {
        this.limits = limits;
        this.pendingSnapshots = pendingSnapshots;
        this.walRetention = walRetention;
        this.time = time;
        this.peerAbsentNanos = time.nanos();
    }

    /// Records that a peer is not connected. A follower then keeps its WAL, because it may become the leader.
    public void recordPeerAbsent() {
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
        if (walRetention.purgedIndex() >= raft.firstIndex()) {
            long lastEvictedIndex = raft.firstIndexInMemory() - 1;
            raft.compact(Math.min(
                    walRetention.purgedIndex(),
                    Math.min(lastEvictedIndex, raft.status().applied())));
        }
        walRetention.setNeededIndex(neededIndex(raft));
    }

    private void trimReplicated(Raft raft) {
        if (walRetention.servesPeers()) {
            // A short log stays whole, so that a new member gets entries as from etcd. After a snapshot, etcd 3.3
            // rejects all simple tokens.
            boolean isWhole = raft.firstIndexInMemory() == 1;
            raft.evictApplied(
                    limits.catchUpEntries(), isWhole ? Long.MAX_VALUE : limits.catchUpBytes() / APPLIED_BYTES_DIVISOR);
        } else {
            raft.compactReplicated(limits.catchUpEntries());
        }
    }

    /// Returns the first entry that a peer may need from the WAL, or `Long.MAX_VALUE` for none.
    private long neededIndex(Raft raft) {
        if (!walRetention.servesPeers()) {
            return pendingSnapshots.mustRetainLog(time.nanos()) ? raft.firstIndex() : Long.MAX_VALUE;
        }
        long replicatedIndex = raft.replicatedIndex();
        if (replicatedIndex >= 0) {
            return replicatedIndex + 1;
        }
        return time.nanos() - peerAbsentNanos < RETAIN_AFTER_RECONNECT_NANOS ? 0 : Long.MAX_VALUE;
    }

    /// Makes [#trim] drop all entries up to `index`, regardless of the limits.
    public void truncate(long index) {
        truncateIndex = index;
        truncateDeadlineNanos = time.nanos() + GRACE_NANOS;
    }

    /// Shortens the raft log in memory after a snapshot at `index`.
    public void compactAfterSnapshot(Raft raft, long index) {
        if (walRetention.servesPeers()) {
            raft.evictBehind(index, limits.catchUpEntries(), limits.catchUpBytes());
        } else if (pendingSnapshots.mustRetainLog(time.nanos())) {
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
