package dev.cetera.node.apply;

import dev.cetera.api.etcdserverpb.AlarmType;
import dev.cetera.apply.StateMachine;
import dev.cetera.logs.Log;
import dev.cetera.logs.WarningLimit;
import dev.cetera.mvcc.ReaderLimits;

/// Evicts the readers that hold too much of the store. It logs at most one of them in ten seconds, because clients can
/// cause any number. Confined to the committer.
final class ReaderEvictor {
    private static final Log LOG = Log.of("mvcc");

    private final StateMachine machine;
    private final long maxRequestBytes;
    private final WarningLimit warnings = new WarningLimit(1, 10);
    private long evictedCount;

    ReaderEvictor(StateMachine machine, long maxRequestBytes) {
        this.maxRequestBytes = maxRequestBytes;
        this.machine = machine;
    }

    void run(long nowNanos) {
        // During the alarm, an eviction prevents nothing. Otherwise the largest request must still be admitted.
        long quotaBytes = machine.alarms().isActive(AlarmType.NOSPACE)
                ? Long.MAX_VALUE
                : machine.quota().limitBytes() - maxRequestBytes;
        var errors = machine.store().pins().enforce(ReaderLimits.forQuota(quotaBytes));
        evictedCount += errors.size();
        if (!errors.isEmpty() && warnings.admit(nowNanos)) {
            LOG.warning(errors.getFirst() + " (" + evictedCount + " readers ended since the start)");
        }
    }
}
