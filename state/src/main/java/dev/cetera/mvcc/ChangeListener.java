package dev.cetera.mvcc;

import java.util.function.Consumer;

/// Receives the changes of every revision, in order, on the applier thread. Must not block: the revision is already
/// visible in the store, and the client's response is sent next.
@FunctionalInterface
public interface ChangeListener extends Consumer<Changes> {
    /// The store's content was replaced as a whole by a later one, which stands at `revision` and is shown
    /// already. What changed on the way there never comes through here; it can be read from the store.
    default void restart(long revision) {}
}
