package dev.cetera.lease;

import dev.cetera.api.Refusal;

/// The result of a lease grant.
public sealed interface GrantResult {
    /// The lease was granted.
    ///
    /// @param ttlSeconds the granted TTL, at least the minimum
    /// @param row the row to write to the bucket `lease`
    record Granted(long id, long ttlSeconds, LeaseRow row) implements GrantResult {}

    record Refused(Refusal reason) implements GrantResult {}
}
