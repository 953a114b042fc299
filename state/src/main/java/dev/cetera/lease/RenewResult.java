package dev.cetera.lease;

/// The result of a lease keep-alive.
public sealed interface RenewResult {
    /// The lease was renewed.
    ///
    /// @param ttlSeconds the seconds until it expires
    record Renewed(long ttlSeconds) implements RenewResult {}

    record NotFound() implements RenewResult {}

    /// The lease has expired and its revocation is pending. The response must wait for that too: retry once the
    /// lease is revoked (giving [NotFound]) or the member is demoted (giving [NotPrimary]).
    record Expired() implements RenewResult {}

    /// This member is not the primary; the request must go to the leader.
    record NotPrimary() implements RenewResult {}
}
