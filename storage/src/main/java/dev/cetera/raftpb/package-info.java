/// Serialization of raft's records. [RaftCodec] is the only place that knows etcd's raftpb format; the WAL, the
/// snapshot files and all readers of entries use it. [ProtoReader] and [ProtoWriter] implement the protobuf wire format
/// without generated classes, because every entry and every WAL record passes through them.
@NullMarked
package dev.cetera.raftpb;

import org.jspecify.annotations.NullMarked;
