package dev.cetera.raft;

import org.jspecify.annotations.Nullable;

/// The leader's view of one other member's replication progress. Confined to its [Raft].
final class Progress {
    final long id;

    /// The highest index at which the peer's durable log is known to match the leader's. Never decreases.
    long match;

    Replication mode;

    /// Whether the peer has responded since the last quorum check.
    boolean active;

    /// The highest commit index sent in an append.
    long sentCommit;

    /// The highest ReadIndex round that the peer has acknowledged.
    long ackedRound;

    /// The outstanding fetch of evicted entries for the peer.
    @Nullable
    Fetch fetch;

    Progress(long id, long next) {
        this.id = id;
        this.mode = new Replication.Probe(next);
    }
}
