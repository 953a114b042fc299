package dev.cetera.mvcc;

import java.util.function.Consumer;

/// Receives the changes of every revision, in order, on the applier thread. Must not block: the revision is already
/// visible in the store, and the client's response is sent next.
@FunctionalInterface
public interface ChangeListener extends Consumer<Changes> {
    /// Called after the store was replaced by a later state at `revision`, which is already visible. The
    /// intermediate changes are not delivered to this listener; they can be read from the store.
    default void restart(long revision) {}
}
