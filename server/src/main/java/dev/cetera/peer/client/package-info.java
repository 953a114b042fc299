/// Outgoing connections and HTTP/1.1 requests to peers.
///
/// Start at [PeerHttpClient], which sends every request that has a single, bounded response. [HttpPeerClient] builds
/// the non-raft calls on it (version, members, leases, hash), and `peer.rafthttp` uses it for pipelined messages and
/// probes. [Dialer] opens the connections, also those of raft streams and snapshots.
///
/// No method blocks its caller or an event loop. Each request has one deadline over lookup, connect and response.
/// Queues and response sizes are bounded, idle connections are dropped before etcd's 5 s timeout, and a raft message is
/// never sent twice.
@NullMarked
package dev.cetera.peer.client;

import org.jspecify.annotations.NullMarked;
