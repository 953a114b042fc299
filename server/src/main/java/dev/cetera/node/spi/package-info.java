/// The configuration and services that a member is given by its owner.
///
/// Start at [NodeEnvironment], which holds every source of nondeterminism so that the simulator can replace it, and
/// [MemberConfig]. Raft messages leave through [RaftTransport] and arrive through [RaftReceiver]; [PeerClient] sends
/// all other peer requests. The member's loops call the transport and the peer client directly, so
/// implementations must not block.
@NullMarked
package dev.cetera.node.spi;

import org.jspecify.annotations.NullMarked;
