package dev.cetera.raft;

/// The leader's replication mode for one peer. Each mode holds only its own state. Confined to its [Raft].
///
/// | from | to | when |
/// |---|---|---|
/// | [Probe] | [Stream] | an append is accepted |
/// | [Stream] | [Probe] | an append is rejected, or the peer is unreachable |
/// | [Probe], [Stream] | [Snapshot] | the peer needs compacted entries |
/// | [Snapshot] | [Probe] | the transport reports that the snapshot was sent or has failed |
/// | [Snapshot] | [Stream] | the peer acknowledges an index from which the log can continue |
sealed interface Replication {
    /// Searches for the last index at which the logs match, with one append in flight at a time.
    final class Probe implements Replication {
        long next;
        boolean awaitingReply;

        Probe(long next) {
            this.next = next;
        }
    }

    /// Pipelines appends without waiting for responses, like etcd's `StateReplicate`. The logs match up to `match`.
    final class Stream implements Replication {
        long next;
        final Inflights inFlight;

        /// Whether to send an append even without new entries. Its response reveals whether earlier appends were lost.
        boolean forceAppend;

        Stream(long next, int maxInFlight) {
            this.next = next;
            this.inFlight = new Inflights(maxInFlight);
        }
    }

    /// Pauses appends until the peer, which needs compacted entries, has a snapshot at `index` or later.
    record Snapshot(long index) implements Replication {}
}
