package dev.cetera.mvcc;

import java.util.function.Consumer;

/// Receives the changes of every revision, in order, on the applier thread. Must not block: the revision is already
/// visible in the store, and the client's response is sent next.
@FunctionalInterface
public interface ChangeListener extends Consumer<Changes> {
    /// Called when the store has advanced to `revision`, which is already visible, by changes that are not in memory:
    /// a snapshot has replaced it, or a transaction has spilled. The listener can read them from the store.
    default void onResync(long revision) {}
}
