package dev.cetera.lease;

import java.util.List;

/// The remaining TTL of a lease.
///
/// @param remainingSeconds whole seconds, rounded toward zero: 0 if the deadline has passed but a renewal is pending,
///     negative if the lease has expired but is not revoked yet, −1 if it does not exist, [#FOREVER_SECONDS] on a
///     member that is not primary
/// @param grantedSeconds 0 if the lease does not exist
/// @param keys sorted; empty unless requested
public record TimeToLive(long id, long remainingSeconds, long grantedSeconds, List<byte[]> keys) {
    /// etcd's value for "never expires": the maximum duration, in seconds.
    public static final long FOREVER_SECONDS = Long.MAX_VALUE / 1_000_000_000;

    public TimeToLive {
        keys = List.copyOf(keys);
    }

    static TimeToLive missing(long id) {
        return new TimeToLive(id, -1, 0, List.of());
    }
}
