/// Opens or creates a member's data directory before its loops start.
///
/// Start at [Bootstrap]. A new member gets its [InitialState] from [NewCluster] or [ExistingCluster]. A restarting
/// member recovers from its files with [BackendRecovery], and with [ForceNewCluster] if the operator asks for it.
///
/// An existing WAL takes precedence over the bootstrap flags. Except for [RecoveryPlanner], everything here runs on the
/// thread that opens the member and may block.
/// A [dev.cetera.node.StartException] reports why the member cannot start.
@NullMarked
package dev.cetera.node.bootstrap;

import org.jspecify.annotations.NullMarked;
