package dev.cetera.node.spi;

import dev.cetera.apply.StateLimits;

/// Sizes that nobody has a reason to set but who looks for what happens at their edges. Immutable.
///
/// @param inflightAppends with entries that one follower may leave unanswered
/// @param arrivingBytes   in messages of other members that wait to be worked off, beside proposals; one message of
///                        any size fits when no other waits
/// @param compactingNanos for which compactions may keep back a database that another member needs
public record NodeLimits(int inflightAppends, long arrivingBytes, long compactingNanos, StateLimits state) {
    /// Bytes of queued peer messages, for proposals and for other messages each. One message of any size fits when
    /// no other of its kind is queued.
    public static final long MAX_INBOUND_BYTES =
            Math.min(64L << 20, Runtime.getRuntime().maxMemory() / 8);

    /// As many appends as etcd has under way. A compaction of some gigabytes is done in time.
    public static final NodeLimits DEFAULTS =
            new NodeLimits(512, MAX_INBOUND_BYTES, 30_000_000_000L, StateLimits.DEFAULTS);
}
