/// The releases that the other members run, which decide how some entries are applied and what may be proposed, and the
/// steps by which a cluster changes its release.
///
/// [PeerReleases] tracks the other members. On the leader, [VersionMonitor] sets the cluster version, and
/// [ReleaseUpgrader] raises it by the steps of a [ReleasePlan].
@NullMarked
package dev.cetera.node.release;

import org.jspecify.annotations.NullMarked;
