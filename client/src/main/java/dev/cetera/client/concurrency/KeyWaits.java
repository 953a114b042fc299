package dev.cetera.client.concurrency;

import dev.cetera.client.Client;
import dev.cetera.client.CompactedException;
import dev.cetera.client.GetOption;
import dev.cetera.client.GetResponse;
import dev.cetera.client.Header;
import dev.cetera.client.KeyRange;
import dev.cetera.client.KeyValue;
import dev.cetera.client.Op;
import dev.cetera.client.WatchEvent;
import dev.cetera.client.WatchOption;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongFunction;
import java.util.function.Predicate;

/// Waits for a change after a read. A wait also ends if its history is compacted, so the caller must read again.
/// A restore changes keys without events, so a wait reads them at intervals too. Immutable.
///
/// @param remaining limits a wait in nanoseconds, and throws when the caller must stop waiting
record KeyWaits(Client client, LongFunction<Duration> remaining) {
    /// The longest time until a waiter notices that its session is lost.
    private static final long SESSION_CHECK_NANOS = TimeUnit.SECONDS.toNanos(1);

    private static final Duration RECHECK_INTERVAL = Duration.ofSeconds(10);

    KeyWaits(Client client) {
        this(client, Duration::ofNanos);
    }

    KeyWaits(SessionDeadline deadline) {
        this(deadline.session().client(), deadline::remaining);
    }

    void awaitDeletion(KeyValue kv, Header read) {
        Predicate<GetResponse> isGone =
                response -> response.kvs().stream().noneMatch(now -> now.createRevision() == kv.createRevision());
        var unused = await(KeyRange.of(kv.key()), read.revision(), WatchOption.Events.DELETES, isGone);
    }

    /// Returns the first put, unless the wait ends without an event.
    Optional<KeyValue> awaitPut(KeyRange keys, long readRevision) {
        return await(keys, readRevision, WatchOption.Events.PUTS, response -> response.count() > 0);
    }

    /// Keeps one watch for the whole wait, because creating a watch is slow when there are thousands of waiters.
    private Optional<KeyValue> await(
            KeyRange keys, long readRevision, WatchOption.Events kind, Predicate<GetResponse> hasChanged) {
        var option = WatchOption.DEFAULTS.withStartRevision(readRevision + 1).withOnly(kind);
        try (var events = client.watch().begin(keys, option.requiringLeader())) {
            var isOver = CompletableFuture.completedFuture(false);
            long lastCheckNanos = System.nanoTime();
            while (true) {
                var batch = events.poll(remaining.apply(SESSION_CHECK_NANOS));
                if (batch.isPresent() || isOver.getNow(false)) {
                    return batch.flatMap(first -> first.events().stream().findFirst())
                            .map(WatchEvent::kv);
                }
                if (System.nanoTime() - lastCheckNanos >= RECHECK_INTERVAL.toNanos()) {
                    lastCheckNanos = System.nanoTime();
                    // A failure is ignored, because the watch outlasts an outage.
                    isOver = client.kv()
                            .within(RECHECK_INTERVAL)
                            .async()
                            .get(Op.get(keys, GetOption.DEFAULTS.withLimit(1)))
                            .handle((response, failure) -> failure == null && hasChanged.test(response));
                }
            }
        } catch (CompactedException e) {
            return Optional.empty(); // the change may have been in the compacted history
        }
    }
}
