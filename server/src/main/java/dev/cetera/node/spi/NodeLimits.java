package dev.cetera.node.spi;

import dev.cetera.apply.StateLimits;
import dev.cetera.heap.HeapPlan;
import dev.cetera.heap.HeapPlan.Budget;

/// Internal limits. Apart from the size of compaction batches, only tests change them. Immutable.
///
/// @param inflightAppends the maximum unacknowledged appends with entries per follower
/// @param inboundMessageBytes the maximum bytes of queued peer messages other than proposals; one message of any size
///     fits into an empty queue
/// @param maxCompactionWaitNanos how long compactions may delay a database snapshot that another member needs
/// @param priorityWaitElections the election timeouts for which a higher priority must be fit before a leader yields
public record NodeLimits(
        int inflightAppends,
        long inboundMessageBytes,
        long maxCompactionWaitNanos,
        int priorityWaitElections,
        StateLimits state) {
    /// The maximum bytes of queued proposals from peers. One of any size fits when no other is queued.
    public static final long MAX_INBOUND_BYTES = HeapPlan.CURRENT.bytes(Budget.INBOUND_PROPOSALS);

    /// Allows as many appends in flight as etcd, and enough time to compact several gigabytes.
    public static final NodeLimits DEFAULTS = new NodeLimits(
            512, HeapPlan.CURRENT.bytes(Budget.INBOUND_MESSAGES), 30_000_000_000L, 600, StateLimits.DEFAULTS);

    public NodeLimits withState(StateLimits newState) {
        return new NodeLimits(
                inflightAppends, inboundMessageBytes, maxCompactionWaitNanos, priorityWaitElections, newState);
    }
}
