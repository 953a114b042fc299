/// Drives the raft state machine and the WAL, and tracks the proposals and reads in flight.
///
/// Start at [RaftLoop] and [WalWriter], the handlers of the "raft" and "wal" loops. Writes enter through [Proposer],
/// linearizable reads through [LinearizableReads], and peer messages through [InboundMessageFilter]; these three bound
/// the work that can be queued.
///
/// The "raft" loop never touches the disk, so a stalled sync does not stop ticks. Each request is applied at most once:
/// it is proposed again only with proof that it was lost.
@NullMarked
package dev.cetera.node.raft;

import org.jspecify.annotations.NullMarked;
