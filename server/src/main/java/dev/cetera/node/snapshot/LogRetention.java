package dev.cetera.node.snapshot;

import dev.cetera.logs.Log;
import dev.cetera.loop.TimeSource;
import dev.cetera.node.spi.LogLimits;
import dev.cetera.raft.Raft;
import dev.cetera.raft.Role;

/// Decides how much of the raft log stays in memory after a snapshot for slightly lagging members. The limit is an
/// entry count, as in etcd, and a size, because values may be large. While no member lags, the leader can truncate
/// without waiting for a snapshot.
///
/// Confined to the "raft" loop.
public final class LogRetention {
    private static final Log LOG = Log.of("etcdserver");

    /// How long a leader delays a forced truncation for followers that would otherwise need a full snapshot.
    private static final long GRACE_NANOS = 5_000_000_000L;

    private final LogLimits limits;
    private final PendingSnapshots pendingSnapshots;
    private final TimeSource time;

    private long truncateIndex;
    private long truncateDeadlineNanos;

    public LogRetention(LogLimits limits, PendingSnapshots pendingSnapshots, TimeSource time) {
        this.limits = limits;
        this.pendingSnapshots = pendingSnapshots;
        this.time = time;
    }

    /// Drops the entries that no member needs, before the garbage collector promotes them to the old generation.
    public void trim(Raft raft) {
        if (raft.firstIndex() > truncateIndex) {
            raft.compactReplicated(limits.catchUpEntries());
        } else if (raft.status().role() == Role.LEADER && time.nanos() - truncateDeadlineNanos < 0) {
            raft.compactReplicated(0);
        } else {
            raft.compactBehind(truncateIndex, 0, 0);
        }
    }

    /// Makes [#trim] drop all entries up to `index`, regardless of the limits.
    public void truncate(long index) {
        truncateIndex = index;
        truncateDeadlineNanos = time.nanos() + GRACE_NANOS;
    }

    /// Compacts the raft log after a snapshot at `index`.
    public void cut(Raft raft, long index) {
        if (pendingSnapshots.holdTheLog(time.nanos()) && raft.logBytes() < limits.mostHeldBytes()) {
            LOG.info("skip compaction since there is an inflight snapshot");
            return;
        }
        raft.compactBehind(index, limits.catchUpEntries(), limits.catchUpBytes());
        if (raft.firstIndex() > 1) {
            LOG.info("compacted raft log at " + (raft.firstIndex() - 1));
        }
    }
}
