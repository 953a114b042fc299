package dev.cetera.client.concurrency;

import dev.cetera.client.Client;
import dev.cetera.client.GetOption;
import dev.cetera.client.Header;
import dev.cetera.client.KeyRange;
import dev.cetera.client.KeyValue;
import dev.cetera.client.Op;
import dev.cetera.client.WatchOption;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.LongFunction;

/// Blocks for a [KeyChange]. A wait also ends if its history is compacted, so the caller must read again. Immutable.
///
/// @param remaining limits a wait in nanoseconds, and throws when the caller must stop waiting
record KeyWaits(Client client, LongFunction<Duration> remaining) {
    /// The longest time until a waiter notices that its session is lost.
    private static final long SESSION_CHECK_NANOS = TimeUnit.SECONDS.toNanos(1);

    KeyWaits(Client client) {
        this(client, Duration::ofNanos);
    }

    KeyWaits(SessionDeadline deadline) {
        this(deadline.session().client(), deadline::remaining);
    }

    void awaitDeletion(KeyValue kv, Header read) {
        var unused = await(KeyChange.deletionOf(kv.key(), kv.createRevision(), read.revision()));
    }

    /// Returns the first put, unless the wait ends without an event.
    Optional<KeyValue> awaitPut(KeyRange keys, long readRevision) {
        return await(new KeyChange(
                Op.get(keys, GetOption.DEFAULTS.withLimit(1)),
                readRevision,
                WatchOption.Events.PUTS,
                put -> true,
                response -> response.count() > 0));
    }

    Optional<KeyValue> await(KeyChange change) {
        var wait = change.watch(client);
        try {
            long lastCheckNanos = System.nanoTime();
            while (!Waits.await(wait, remaining.apply(SESSION_CHECK_NANOS))) {
                if (System.nanoTime() - lastCheckNanos >= KeyChange.RECHECK_INTERVAL.toNanos()) {
                    lastCheckNanos = System.nanoTime();
                    change.recheck(client, wait);
                }
            }
            return wait.join();
        } finally {
            wait.complete(Optional.empty());
        }
    }
}
