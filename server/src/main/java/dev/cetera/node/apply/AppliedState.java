package dev.cetera.node.apply;

import dev.cetera.apply.StateMachine;
import dev.cetera.node.Progress;

/// How far the applier has got. Written by the "apply" loop, and readable from any thread.
public final class AppliedState {
    volatile long index;
    volatile long term;
    volatile Progress progress;
    volatile boolean waitsForRelease;

    /// Creates the state of an applier that begins after `index`.
    public AppliedState(StateMachine machine, long index) {
        this.index = index;
        this.progress = progressOf(machine);
    }

    /// Reads the progress from the backend, whose state is ahead of the applied index during a WAL replay.
    static Progress progressOf(StateMachine machine) {
        return new Progress(
                machine.backend().consistentIndex(),
                machine.store().view().revision(),
                machine.authStore().current().revision());
    }

    public long index() {
        return index;
    }

    /// Returns the term of the last applied entry.
    public long term() {
        return term;
    }

    /// Returns the progress as of the last applied entry.
    public Progress progress() {
        return progress;
    }

    /// Returns whether an entry may be waiting until the release to apply it as is known.
    public boolean waitsForRelease() {
        return waitsForRelease;
    }
}
