package dev.cetera.node.raft;

import java.util.function.BooleanSupplier;

/// What it takes to propose a client's write again after a change of leader. Thread-safe.
final class Repetition {
    final RaftLoop.Input.Propose proposal;
    final BooleanSupplier isCancelled;

    /// The only term in which the write can be committed, if this member would then apply it itself. 0 before it is
    /// submitted, after it is applied, and if an unfenced copy or a snapshot leaves the outcome unknown.
    volatile long fenceTerm;

    Repetition(RaftLoop.Input.Propose proposal, BooleanSupplier isCancelled) {
        this.proposal = proposal;
        this.isCancelled = isCancelled;
    }
}
