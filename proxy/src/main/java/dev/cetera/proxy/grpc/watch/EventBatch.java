package dev.cetera.proxy.grpc.watch;

/// The events of one upstream response, encoded once for all watchers. A batch holds whole revisions in ascending
/// order. Immutable.
sealed interface EventBatch permits HeapBatch, SpooledBatch {
    long firstRevision();

    long lastRevision();

    int count();

    /// Returns what the batch counts as in the limits on buffered events.
    long heapBytes();

    /// Frees the storage of the batch, once the transfers in progress have ended.
    default void release() {}
}
