package dev.cetera.ctl.command.concurrency;

import dev.cetera.client.Client;
import dev.cetera.client.CompactedException;
import dev.cetera.client.EtcdException;
import dev.cetera.client.Key;
import dev.cetera.client.KeyRange;
import dev.cetera.client.WatchOption;
import dev.cetera.client.concurrency.Session;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/// Reports the loss of a lock or a leadership: its session is lost, or its key is deleted. A session alone notices a
/// revoked lease only at the next renewal, and a deleted key only when it reconnects. Thread-safe.
final class LossMonitor implements AutoCloseable {
    private static final Duration RETRY_DELAY = Duration.ofMillis(500);

    private final CompletableFuture<String> lost = new CompletableFuture<>();
    private final Thread watcher;

    LossMonitor(Session session, Key key) {
        var _ = session.lost().thenAccept(cause -> lost.complete(cause.text()));
        watcher = Thread.ofVirtual().name("held-key").start(() -> watch(session.client(), key));
    }

    /// Returns a future that completes with the cause.
    CompletableFuture<String> lost() {
        return lost;
    }

    private void watch(Client client, Key key) {
        try {
            while (true) {
                try {
                    awaitDeletion(client, KeyRange.of(key));
                    lost.complete("the key " + key.string() + " is gone");
                    return;
                } catch (EtcdException e) {
                    if (!e.mayPass() && !(e instanceof CompactedException)) {
                        return; // closed or no longer permitted, and the session still guards the lock
                    }
                    Thread.sleep(RETRY_DELAY);
                }
            }
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
    }

    private static void awaitDeletion(Client client, KeyRange key) {
        var read = client.kv().get(key);
        if (!read.kvs().isEmpty()) {
            var option = WatchOption.DEFAULTS
                    .withStartRevision(read.header().revision() + 1)
                    .withOnly(WatchOption.Events.DELETES);
            try (var deletions = client.watch().begin(key, option)) {
                var _ = deletions.next();
            }
        }
    }

    @Override
    public void close() {
        watcher.interrupt();
    }
}
