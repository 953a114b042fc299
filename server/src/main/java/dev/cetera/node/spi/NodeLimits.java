package dev.cetera.node.spi;

import dev.cetera.apply.StateLimits;

/// Internal limits. Apart from the size of compaction batches, only tests change them. Immutable.
///
/// @param inflightAppends the maximum unacknowledged appends with entries per follower
/// @param arrivingBytes the maximum bytes of queued peer messages other than proposals; one message of any size fits
///     into an empty queue
/// @param compactingNanos how long compactions may delay a database snapshot that another member needs
public record NodeLimits(int inflightAppends, long arrivingBytes, long compactingNanos, StateLimits state) {
    /// Bytes of queued peer messages, for proposals and for other messages each. One message of any size fits when
    /// no other of its kind is queued.
    public static final long MAX_INBOUND_BYTES =
            Math.min(64L << 20, Runtime.getRuntime().maxMemory() / 8);

    /// Allows as many appends in flight as etcd, and enough time to compact several gigabytes.
    public static final NodeLimits DEFAULTS =
            new NodeLimits(512, MAX_INBOUND_BYTES, 30_000_000_000L, StateLimits.DEFAULTS);

    public NodeLimits withState(StateLimits other) {
        return new NodeLimits(inflightAppends, arrivingBytes, compactingNanos, other);
    }
}
