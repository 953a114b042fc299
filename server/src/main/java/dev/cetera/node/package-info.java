/// The contract between a member and its front ends: the gRPC services and the HTTP endpoints.
///
/// Start at [Node], which has every client operation, and [PeerRequestHandler], which serves other members. Operations
/// never block the caller, and each completes its [Callback] exactly once. A [Caller] identifies the client for
/// permission checks.
///
/// The subpackages implement the contract:
///
/// - `spi`: the configuration and services that a member is given.
/// - `bootstrap` and `join`: opening or creating the data directory, and entering a cluster.
/// - `raft` and `apply`: the five loops that drive raft, the WAL, the state machine and the backend.
/// - `snapshot`, `lease` and `task`: snapshot transfer, lease renewal and expiry, and background tasks.
/// - `release`: the releases of the members, and changes of the cluster version.
/// - `integrity`: comparing hashes and revisions with the other members.
/// - `certificate`: the client certificates in use.
/// - `failover`: hiding a slow disk, a cut link or a lost leader from clients.
/// - `engine`: [dev.cetera.node.engine.Engine], which wires all of these and has no threads. Start there to read the
///   implementation.
/// - `autopilot`: the automatic repair of a cluster.
/// - `request`: the implementation of [Node].
/// - `runtime`: the threads and the clock of a running member.
@NullMarked
package dev.cetera.node;

import org.jspecify.annotations.NullMarked;
