package dev.cetera.client;

/// Callbacks for a watch, invoked in order and on one thread at a time. A slow listener delays only its own watch.
@FunctionalInterface
public interface WatchListener {
    /// Called for each batch of events, and for each requested progress notification.
    void onBatch(WatchBatch batch);

    /// Called when the watch terminates on its own: it was compacted or rejected, or the client was closed. This is the
    /// last callback. Member failures do not terminate a watch. By default it logs a warning, unless the client was
    /// closed.
    default void onEnd(EtcdException cause) {
        if (!(cause instanceof ClosedException)) {
            System.getLogger("dev.cetera.client")
                    .log(
                            System.Logger.Level.WARNING,
                            "a watch has ended, and its listener " + getClass().getName() + " gets no more events: "
                                    + cause.text());
        }
    }
}
