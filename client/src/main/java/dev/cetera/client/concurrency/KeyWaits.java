package dev.cetera.client.concurrency;

import dev.cetera.client.Client;
import dev.cetera.client.CompactedException;
import dev.cetera.client.KeyRange;
import dev.cetera.client.WatchOption;

/// Blocks until keys are deleted or created.
final class KeyWaits {
    private KeyWaits() {}

    /// Blocks until the range is empty.
    static void awaitNone(Client client, KeyRange keys) {
        while (true) {
            var now = client.kv().get(keys);
            if (now.count() == 0) {
                return;
            }
            awaitChange(client, keys, now.header().revision() + 1, WatchOption.Events.DELETES);
        }
    }

    /// Blocks until a key in the range has changed at the given revision or later. Also returns if that history is
    /// compacted.
    static void awaitChange(Client client, KeyRange keys, long from, WatchOption.Events kind) {
        try (var events = client.watch().open(keys, changes(from, kind))) {
            events.next();
        } catch (CompactedException e) {
            return; // the caller reads the current state
        }
    }

    /// Blocks until a key in the range has changed or its history is compacted, and throws when `deadline` expires.
    static void awaitChange(SessionDeadline deadline, KeyRange keys, long from, WatchOption.Events kind) {
        try (var events = deadline.session().client().watch().begin(keys, changes(from, kind))) {
            while (events.poll(deadline.left(WaiterKey.SLICE_NANOS)).isEmpty()) {
                // Each iteration checks the session again.
            }
        } catch (CompactedException e) {
            return; // the caller reads the current state
        }
    }

    private static WatchOption changes(long from, WatchOption.Events kind) {
        return WatchOption.DEFAULTS.withStartRevision(from).withOnly(kind).requiringLeader();
    }
}
