package dev.cetera.client;

import java.util.concurrent.CompletableFuture;

/// A handle to an election that is observed through the server-side Election service.
public interface Observing extends AutoCloseable {
    /// Returns a future that completes with the cause if the observation terminates on its own: a member rejected it,
    /// or the client was closed.
    CompletableFuture<EtcdException> ended();

    @Override
    void close();
}
