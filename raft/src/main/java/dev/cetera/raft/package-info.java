/// Raft consensus as a pure state machine: it consumes inputs, produces a [Ready], and has no other side effects.
///
/// Start at [Raft]. [MessageValidator] checks incoming messages. [Log] holds the entries since the last snapshot,
/// [LogReceiver] appends those that a leader sends, and [WriteTracker] tracks which are durable. [RoleState] is the
/// member's role in its term. [Leader] keeps a [Progress] for each peer, each in one [Replication] mode, and counts
/// acknowledgements by the rules of [Membership] and [Quorum]. [ReadOnlyQueue] confirms reads without appending to the
/// log. Evicted entries are only on disk: [LogOutline] describes them, and a [Fetch] reads them for the leader or for
/// [ApplyQueue].
///
/// The rules are those of the Raft paper and thesis, with etcd's additions: a member that is in contact with a leader
/// ignores candidates, a leader that loses contact with a quorum steps down, and a configuration takes effect when its
/// entry is applied. Section numbers (§) refer to the paper. Unlike in the paper, writes are asynchronous: a write is
/// an output, and its completion is a later input. A leader sends entries while it is still writing them, and counts
/// itself toward the quorum only when they are durable. Votes and acknowledgements are sent only after the write
/// completes.
///
/// Bytes passed in must never be modified afterwards, by either side. The package has no threads, clocks, files,
/// sockets or loggers; the enclosing member supplies them.
@NullMarked
package dev.cetera.raft;

import org.jspecify.annotations.NullMarked;
