package dev.cetera.client.concurrency;

import dev.cetera.client.Client;
import dev.cetera.client.CompactedException;
import dev.cetera.client.GetOption;
import dev.cetera.client.KeyRange;
import dev.cetera.client.Op;
import dev.cetera.client.WatchIterator;
import dev.cetera.client.WatchOption;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongFunction;

/// Blocks until a range is empty (a wait for deletes) or has a key (a wait for puts). A restore can bring that about
/// without an event, so a wait also counts the keys at intervals.
final class KeyWaits {
    private KeyWaits() {}

    /// Blocks until the range is empty.
    static void awaitEmpty(Client client, KeyRange keys) {
        while (true) {
            var response = client.kv().get(keys);
            if (response.count() == 0) {
                return;
            }
            awaitChange(client, keys, response.header().revision() + 1, WatchOption.Events.DELETES);
        }
    }

    /// Blocks until a key in the range has changed at the given revision or later. Also returns if that history is
    /// compacted.
    static void awaitChange(Client client, KeyRange keys, long startRevision, WatchOption.Events kind) {
        try (var events = client.watch().open(keys, watchOption(startRevision, kind))) {
            awaitChange(client, events, keys, kind, Duration::ofNanos);
        } catch (CompactedException e) {
            return; // the caller reads the current state
        }
    }

    /// Blocks until a key in the range has changed or its history is compacted, and throws when `deadline` expires.
    static void awaitChange(SessionDeadline deadline, KeyRange keys, long startRevision, WatchOption.Events kind) {
        try (var events = deadline.session().client().watch().begin(keys, watchOption(startRevision, kind))) {
            awaitChange(deadline.session().client(), events, keys, kind, deadline::remaining);
        } catch (CompactedException e) {
            return; // the caller reads the current state
        }
    }

    /// @param remaining limits a wait in nanoseconds, and throws when the caller must stop waiting
    private static void awaitChange(
            Client client,
            WatchIterator events,
            KeyRange keys,
            WatchOption.Events kind,
            LongFunction<Duration> remaining) {
        var isOver = CompletableFuture.completedFuture(false);
        long lastCheckNanos = System.nanoTime();
        while (events.poll(remaining.apply(WaiterKey.SESSION_CHECK_NANOS)).isEmpty() && !isOver.getNow(false)) {
            if (System.nanoTime() - lastCheckNanos >= WaiterKey.RECHECK_NANOS) {
                lastCheckNanos = System.nanoTime();
                // A failure is ignored, because the watch outlasts an outage.
                isOver = client.kv()
                        .within(Duration.ofNanos(WaiterKey.RECHECK_NANOS))
                        .async()
                        .get(Op.get(keys, GetOption.DEFAULTS.withCountOnly()))
                        .handle((response, failure) ->
                                failure == null && (response.count() == 0) == (kind == WatchOption.Events.DELETES));
            }
        }
    }

    private static WatchOption watchOption(long startRevision, WatchOption.Events kind) {
        return WatchOption.DEFAULTS
                .withStartRevision(startRevision)
                .withOnly(kind)
                .requiringLeader();
    }
}
