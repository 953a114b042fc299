/// Detects a slow disk, a cut link or a lost leader, and keeps clients from noticing (docs/design/failover.md).
///
/// Start at [Failover], which the raft loop drives. [HealthMonitor] judges, [HandoverPolicy] moves the leadership, and
/// `Availability` redirects clients. These affect only timing. [WalBarrier] guards durability.
///
/// Durations are counted in ticks, because a paused process drops those and so suspects no peer when it resumes.
@NullMarked
package dev.cetera.node.failover;

import org.jspecify.annotations.NullMarked;
