/// Renews and expires leases.
///
/// Start at [LeaseRouter]. Only the leader tracks the remaining TTL, so a renewal goes either to the local
/// [LeaseRenewer] or through [LeaderForwarder] to the leader. [LeaseExpiry] proposes the revocation of expired leases.
///
/// A revocation on expiry is valid for one term only, and a renewal does not report a lease as gone while its keys are
/// still visible ([ExpiredRenewals]).
@NullMarked
package dev.cetera.node.lease;

import org.jspecify.annotations.NullMarked;
