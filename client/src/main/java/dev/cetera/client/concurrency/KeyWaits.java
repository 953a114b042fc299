package dev.cetera.client.concurrency;

import dev.cetera.client.Client;
import dev.cetera.client.CompactedException;
import dev.cetera.client.KeyRange;
import dev.cetera.client.WatchOption;

/// Blocks until keys are deleted or created.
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
            events.next();
        } catch (CompactedException e) {
            return; // the caller reads the current state
        }
    }

    /// Blocks until a key in the range has changed or its history is compacted, and throws when `deadline` expires.
    static void awaitChange(SessionDeadline deadline, KeyRange keys, long startRevision, WatchOption.Events kind) {
        try (var events = deadline.session().client().watch().begin(keys, watchOption(startRevision, kind))) {
            while (events.poll(deadline.remaining(WaiterKey.SESSION_CHECK_NANOS))
                    .isEmpty()) {
                // Each iteration checks the session again.
            }
        } catch (CompactedException e) {
            return; // the caller reads the current state
        }
    }

    private static WatchOption watchOption(long startRevision, WatchOption.Events kind) {
        return WatchOption.DEFAULTS
                .withStartRevision(startRevision)
                .withOnly(kind)
                .requiringLeader();
    }
}
