package dev.cetera.ctl.backup.revert;

import dev.cetera.api.mvccpb.KeyValue;

/// What a revert does to one key. Immutable.
///
/// @param past the key as it was; for a delete, only its name
/// @param modRevision the revision of the live key when the step was planned; 0 if there was none
public record Step(Action action, KeyValue past, long modRevision) {
    /// The kinds of step.
    public enum Action {
        CREATE,
        CHANGE,
        DELETE,
        /// The key is left as it is, because its past lease has ended.
        SKIP
    }

    /// Whether a live key needs no step. A put can set nothing else.
    static boolean isSame(KeyValue past, KeyValue live) {
        return past.getValue().equals(live.getValue()) && past.getLease() == live.getLease();
    }
}
