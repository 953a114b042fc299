package dev.cetera.node.raft;

import dev.cetera.raft.Raft;
import java.util.function.LongConsumer;

/// Decides when to stop waiting for the proposals of earlier terms. Once an entry of a new term is applied, no entry
/// of an earlier term can follow, so a proposal that is still pending was dropped or overwritten.
///
/// The exception is a proposal that the old leader forwards to its successor, as happens in every leadership transfer
/// under load. A short grace period lets those succeed.
///
/// Confined to the "raft" loop.
final class LostProposalDetector {
    /// The term of the last applied entry at the previous tick.
    private long appliedTerm;

    /// The ticks since that term was first applied.
    private long ticksInTerm;

    private long reportedTerm;

    /// Advances the detector by one tick.
    ///
    /// @param abandonBefore called once with each term that has been the applied one for `graceTicks`
    void tick(Raft raft, int graceTicks, LongConsumer abandonBefore) {
        if (++ticksInTerm >= graceTicks && appliedTerm > reportedTerm) {
            reportedTerm = appliedTerm;
            abandonBefore.accept(reportedTerm);
        }
        long appliedIndex = raft.status().applied();
        // While a snapshot is being installed, the log starts after the applied index.
        if (appliedIndex >= raft.firstIndex() - 1 && raft.termAt(appliedIndex) != appliedTerm) {
            appliedTerm = raft.termAt(appliedIndex);
            ticksInTerm = 0;
        }
    }
}
