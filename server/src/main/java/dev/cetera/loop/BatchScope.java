package dev.cetera.loop;

/// A thread that handles work in batches, as an event loop does with readable connections and a [Loop] with its queue.
/// Wake-ups of other threads are deferred to the end of the batch, so that each wakes once and finds all its work. A
/// thread woken for the first item would finish before the second and need another wake-up.
public interface BatchScope {
    /// Defers an action to the end of the current batch; it may run earlier if the batch takes long. Must be called
    /// on the thread that this scope represents.
    void deferToBatchEnd(Runnable action);

    /// Returns whether the thread is between two batches. A deferred action that runs then is not nested in other work,
    /// and the thread holds no lock. Must be called on the thread that this scope represents.
    default boolean isBetweenBatches() {
        return false;
    }
}
