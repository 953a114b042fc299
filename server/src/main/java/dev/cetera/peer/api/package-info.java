/// The HTTP endpoints on the peer port that do not carry raft messages: version, membership, learner promotion, leases
/// and the key-value hash.
///
/// Start at [PeerEndpoints]; `peer.client` is the calling side. Paths, status codes and error texts match etcd's,
/// because etcd members call these endpoints and parse the responses.
@NullMarked
package dev.cetera.peer.api;

import org.jspecify.annotations.NullMarked;
