package dev.cetera.node.spi;

import dev.cetera.apply.StateLimits;
import dev.cetera.heap.HeapPlan;
import dev.cetera.heap.HeapPlan.Budget;

/// Internal limits. Apart from the size of compaction batches, only tests change them. Immutable.
///
/// @param inflightAppends the maximum unacknowledged appends with entries per follower
/// @param arrivingBytes the maximum bytes of queued peer messages other than proposals; one message of any size fits
///     into an empty queue
/// @param compactingNanos how long compactions may delay a database snapshot that another member needs
public record NodeLimits(int inflightAppends, long arrivingBytes, long compactingNanos, StateLimits state) {
    /// The maximum bytes of queued proposals from peers. One of any size fits when no other is queued.
    public static final long MAX_INBOUND_BYTES = HeapPlan.CURRENT.bytes(Budget.INBOUND_PROPOSALS);

    /// Allows as many appends in flight as etcd, and enough time to compact several gigabytes.
    public static final NodeLimits DEFAULTS =
            new NodeLimits(512, HeapPlan.CURRENT.bytes(Budget.INBOUND_MESSAGES), 30_000_000_000L, StateLimits.DEFAULTS);

    public NodeLimits withState(StateLimits other) {
        return new NodeLimits(inflightAppends, arrivingBytes, compactingNanos, other);
    }
}
