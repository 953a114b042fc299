package dev.cetera.lease;

import dev.cetera.api.Refusal;

/// The result of a lease grant.
public sealed interface GrantResult {
    /// The lease exists.
    ///
    /// @param ttlSeconds what was granted, at least the minimum
    /// @param row        to be written to bucket `lease`
    record Granted(long id, long ttlSeconds, LeaseRow row) implements GrantResult {}

    record Refused(Refusal why) implements GrantResult {}
}
