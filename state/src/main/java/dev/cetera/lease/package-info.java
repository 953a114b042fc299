/// Leases, which keep keys alive only while a client renews them. Start at [Lessor]. It does not write to the store:
/// to revoke a lease, `apply` deletes its keys and its row in bucket `lease`, and then removes it from the lessor.
///
/// A lease's ID, granted TTL and keys are replicated and must be identical on every member. Its deadline is not: only
/// the leader, the *primary*, tracks expiry, on its own clock, and a new leader resets every lease to its full TTL, or
/// to that of its checkpoint.
@NullMarked
package dev.cetera.lease;

import org.jspecify.annotations.NullMarked;
