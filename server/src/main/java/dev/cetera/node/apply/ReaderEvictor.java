package dev.cetera.node.apply;

import dev.cetera.logs.Log;
import dev.cetera.mvcc.ReadPins;
import dev.cetera.mvcc.ReaderLimits;
import java.util.concurrent.TimeUnit;

/// Evicts the readers that hold too much of the store. It logs at most one of them in ten seconds, because clients can
/// cause any number. Confined to the committer.
final class ReaderEvictor {
    private static final Log LOG = Log.of("mvcc");
    private static final long LOG_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final ReadPins pins;
    private final ReaderLimits limits;
    private long evictedCount;
    private long nextLogNanos;

    ReaderEvictor(ReadPins pins, long quotaBytes, long nowNanos) {
        this.pins = pins;
        this.limits = ReaderLimits.forQuota(quotaBytes);
        this.nextLogNanos = nowNanos;
    }

    void run(long nowNanos) {
        var errors = pins.enforce(limits);
        evictedCount += errors.size();
        if (!errors.isEmpty() && nowNanos - nextLogNanos >= 0) {
            nextLogNanos = nowNanos + LOG_INTERVAL_NANOS;
            LOG.warning(errors.getFirst() + " (" + evictedCount + " readers ended since the start)");
        }
    }
}
