package dev.cetera.client;

import java.util.concurrent.CompletableFuture;

/// A handle to a running watch; etcd calls it a watcher.
public interface Watching extends AutoCloseable {
    /// Returns a future that completes when a member first creates the watch; every later write is seen. It fails if
    /// the watch ends before that.
    CompletableFuture<Header> created();

    /// Cancels the watch. The listener receives no further callbacks, not even [WatchListener#onEnd].
    @Override
    void close();
}
