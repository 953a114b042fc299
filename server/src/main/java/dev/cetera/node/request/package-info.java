/// Implements [dev.cetera.node.Node]: authorizes client requests, then proposes them or reads local state.
///
/// Start at [LocalNode], which delegates to [KeyRequests], [LeaseRequests], [AuthRequests], [MemberRequests] and
/// [MaintenanceRequests]. [RaftRequests] is their typed access to the engine. [Authorizer] checks permissions and
/// [Authenticator] issues tokens.
///
/// Nothing here owns a thread or a clock, so the same code runs in the simulator. Long operations go to a
/// [dev.cetera.node.BlockingExecutor].
@NullMarked
package dev.cetera.node.request;

import org.jspecify.annotations.NullMarked;
