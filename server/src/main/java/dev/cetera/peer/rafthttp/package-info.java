/// The raft transport: both directions of etcd's peer protocol over HTTP/1.1.
///
/// Start at [PeerTransport], which implements [dev.cetera.node.spi.RaftTransport] and creates the [RaftHandler] that
/// serves the paths under `/raft` on the peer port. Each other member has a [Peer] with etcd's channels: two inbound
/// streams ([StreamReader]), two outbound streams that the peer opens ([StreamWriter]), single POST requests while no
/// stream is attached ([Pipeline]), snapshots ([SnapshotSender]), and probes of clock drift and round-trip time
/// ([Prober]).
///
/// Requests other than raft's go through [dev.cetera.peer.client.HttpPeerClient].
///
/// Sending never blocks the caller: a message enters a bounded queue or is dropped, and is encoded on the event loop of
/// the connection that carries it.
///
/// Receive buffers grow with the bytes received, never with a declared length. A snapshot's connection is not read
/// while the disk is behind.
@NullMarked
package dev.cetera.peer.rafthttp;

import org.jspecify.annotations.NullMarked;
