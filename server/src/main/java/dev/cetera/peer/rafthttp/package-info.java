/// How members talk raft to each other: etcd's peer protocol over HTTP/1.1, in both directions.
///
/// Begin at [dev.cetera.peer.rafthttp.PeerTransport], the member's way out (it is the
/// [dev.cetera.node.spi.RaftTransport]) and the door for what comes in: [dev.cetera.peer.rafthttp.RaftHandler] stands
/// in the pipeline of the peer port and takes the paths under `/raft`. For each other member there is a
/// [dev.cetera.peer.rafthttp.Peer] with the channels that etcd has: two streams that this member reads
/// ([dev.cetera.peer.rafthttp.StreamReader]), two that it writes into when the other one has asked for them
/// ([dev.cetera.peer.rafthttp.StreamWriter]), single posts when there is no stream
/// ([dev.cetera.peer.rafthttp.Pipeline]), a database with its message ([dev.cetera.peer.rafthttp.SnapshotSender]) and
/// probes of clock and round trip ([dev.cetera.peer.rafthttp.Prober]).
///
/// What members ask each other beside raft's messages goes by [dev.cetera.peer.client.HttpPeerClient], one request
/// each, over connections that are kept for the next one.
///
/// Nothing here waits on the caller's thread: a message goes into a bounded queue or is dropped, and is
/// encoded on the event loop of the connection that takes it.
@NullMarked
package dev.cetera.peer.rafthttp;

import org.jspecify.annotations.NullMarked;
