package dev.cetera.node.snapshot;

import dev.cetera.logs.Log;
import dev.cetera.loop.TimeSource;
import dev.cetera.node.spi.LogLimits;
import dev.cetera.raft.Raft;

/// Decides how much of the raft log stays in memory after a snapshot for slightly lagging members. The limit is an
/// entry count, as in etcd, and a size, because values may be large. While no member lags, the leader can truncate
/// without waiting for a snapshot.
///
/// Confined to the "raft" loop.
public final class LogRetention {
    private static final Log LOG = Log.of("etcdserver");

    private final LogLimits limits;
    private final PendingSnapshots pendingSnapshots;
    private final TimeSource time;

    public LogRetention(LogLimits limits, PendingSnapshots pendingSnapshots, TimeSource time) {
        this.limits = limits;
        this.pendingSnapshots = pendingSnapshots;
        this.time = time;
    }

    /// Lets go of what no member will ask for, before the collector takes it for something that stays.
    public void trim(Raft raft) {
        raft.compactReplicated(limits.catchUpEntries());
    }

    /// Lets go of what a snapshot at `index` makes dispensable.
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
