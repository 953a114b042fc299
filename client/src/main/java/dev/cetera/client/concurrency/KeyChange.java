package dev.cetera.client.concurrency;

import dev.cetera.client.Client;
import dev.cetera.client.CompactedException;
import dev.cetera.client.EtcdException;
import dev.cetera.client.GetResponse;
import dev.cetera.client.Key;
import dev.cetera.client.KeyValue;
import dev.cetera.client.Op;
import dev.cetera.client.WatchBatch;
import dev.cetera.client.WatchListener;
import dev.cetera.client.WatchOption;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;

/// A change that is awaited after a read. It keeps one watch for the whole wait, because creating a watch is slow when
/// there are thousands of waiters.
///
/// @param read the keys, and how to read them again
/// @param endsWait is offered each event of the kind, on one thread at a time
/// @param hasHappened tells from a new read that the wait is over
record KeyChange(
        Op.Get read,
        long readRevision,
        WatchOption.Events kind,
        Predicate<KeyValue> endsWait,
        Predicate<GetResponse> hasHappened) {
    /// A restore changes keys without events, so a waiter reads them at this interval too.
    static final Duration RECHECK_INTERVAL = Duration.ofSeconds(10);

    static KeyChange deletionOf(Key key, long createRevision, long readRevision) {
        return new KeyChange(
                Op.get(key),
                readRevision,
                WatchOption.Events.DELETES,
                deleted -> true,
                response -> response.kvs().stream().noneMatch(now -> now.createRevision() == createRevision));
    }

    /// Starts the watch, which ends with the future.
    ///
    /// @return the event that has ended the wait. It is empty if the history is compacted, and the caller must then
    ///     read again.
    CompletableFuture<Optional<KeyValue>> watch(Client client) {
        var result = new CompletableFuture<Optional<KeyValue>>();
        var listener = new WatchListener() {
            @Override
            public void onBatch(WatchBatch batch) {
                for (var event : batch.events()) {
                    if (endsWait.test(event.kv())) {
                        result.complete(Optional.of(event.kv()));
                        return;
                    }
                }
            }

            @Override
            public void onEnd(EtcdException cause) {
                if (cause instanceof CompactedException) {
                    result.complete(Optional.empty());
                } else {
                    result.completeExceptionally(cause);
                }
            }
        };
        var option = WatchOption.DEFAULTS.withStartRevision(readRevision + 1).withOnly(kind);
        var watching = client.watch().listen(read.keys(), option.requiringLeader(), listener, Runnable::run);
        var unused = result.whenComplete((event, failure) -> watching.close());
        return result;
    }

    /// Reads the keys, and ends a wait whose change has happened. A failure is ignored, because the watch outlasts
    /// an outage.
    void recheck(Client client, CompletableFuture<Optional<KeyValue>> wait) {
        var unused = client.kv().within(RECHECK_INTERVAL).async().get(read).thenAccept(response -> {
            if (hasHappened.test(response)) {
                wait.complete(Optional.empty());
            }
        });
    }
}
