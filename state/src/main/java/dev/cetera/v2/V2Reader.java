package dev.cetera.v2;

import java.util.Map;

/// The operations of a [V2Store] that change no replicated state. Paths include the namespace.
///
/// Thread-safe. Reads take no lock, and a watch holds one only to search the history, so neither delays the applier.
public interface V2Reader {
    /// Returns [V2Outcome.Listed] or [V2Outcome.Refused], in time that does not depend on the size of the result.
    V2Outcome read(String path, V2Store.Depth depth, long nowUnixNanos);

    /// Starts a watch, which the caller must close.
    ///
    /// @param stream whether the watcher continues after its first event
    /// @param sinceIndex the index of the first event of interest; 0 for the next one
    /// @throws V2Watcher.HistoryClearedException if `sinceIndex` is older than the history
    V2Watcher watch(String path, boolean recursive, boolean stream, long sinceIndex)
            throws V2Watcher.HistoryClearedException;

    /// Returns whether the store has keys, users or roles, which etcd 3.6 rejects. The directories for users and
    /// roles remain when v2 auth is disabled, so only their contents count. This call is not counted in the
    /// statistics.
    boolean hasUserKeys();

    /// Returns this member's operation counts and number of watchers, with etcd's names and in etcd's order.
    Map<String, Long> stats();

    /// Returns the sizes of the keys at the current index.
    V2Sizes sizes();
}
