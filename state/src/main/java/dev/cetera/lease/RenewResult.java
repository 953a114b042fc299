package dev.cetera.lease;

/// The result of a lease keep-alive.
public sealed interface RenewResult {
    /// The countdown starts again.
    ///
    /// @param ttlSeconds seconds until the lease ends
    record Renewed(long ttlSeconds) implements RenewResult {}

    record NotFound() implements RenewResult {}

    /// Too late, the lease only waits for its revocation to come through the log. The client's answer waits
    /// for that as well: ask again when the lease was revoked (then [NotFound]) or the member demoted (then
    /// [NotPrimary]).
    record Expired() implements RenewResult {}

    /// This member doesn't lead; the leader must be asked.
    record NotPrimary() implements RenewResult {}
}
