/// The part of `--autopilot` that runs before a member without usable data starts: it bootstraps a cluster, joins one,
/// or replaces the member's former self. [dev.cetera.node.autopilot] is the side of the cluster.
///
/// Start at [Joiner]. It queries each [Contact], keeps those that match its [ClusterIdentity], and carries out the
/// decision of [JoinPlanner].
@NullMarked
package dev.cetera.node.join;

import org.jspecify.annotations.NullMarked;
