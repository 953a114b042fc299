/// Cluster membership and the agreed cluster version.
///
/// Start at [Members]. It stores both as keys in the v2 store, where etcd 3.2 to 3.4 expect them, and updates them when
/// configuration changes and member requests are applied. [Membership] is a point-in-time view. [MemberId]
/// defines the rules for IDs. [InitialCluster] is the initial membership as an operator
/// specifies it, and supplies the first entries of a new log.
///
/// Rows for the buckets `members`, `members_removed` and `cluster` are returned as [BucketWrite]s, which `apply`
/// writes.
@NullMarked
package dev.cetera.cluster;

import org.jspecify.annotations.NullMarked;
