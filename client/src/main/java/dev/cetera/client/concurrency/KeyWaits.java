package dev.cetera.client.concurrency;

import dev.cetera.client.Client;
import dev.cetera.client.CompactedException;
import dev.cetera.client.KeyRange;
import dev.cetera.client.WatchOption;

/// Blocks until keys are deleted or created.
final class KeyWaits {
    private KeyWaits() {}

    /// Returns when there is no key in `keys` any more.
    static void awaitNone(Client client, KeyRange keys) {
        while (true) {
            var now = client.kv().get(keys);
            if (now.count() == 0) {
                return;
            }
            awaitChange(client, keys, now.header().revision() + 1, WatchOption.Events.DELETES);
        }
    }

    /// Returns when something in `keys` has changed at `from` or later, or may have: the history may be gone.
    static void awaitChange(Client client, KeyRange keys, long from, WatchOption.Events kind) {
        try (var events = client.watch().open(keys, changes(from, kind))) {
            events.next();
        } catch (CompactedException e) {
            return; // whoever waits looks for himself
        }
    }

    /// The same for who waits only as long as `deadline` lasts.
    static void awaitChange(SessionDeadline deadline, KeyRange keys, long from, WatchOption.Events kind) {
        try (var events = deadline.session().client().watch().begin(keys, changes(from, kind))) {
            while (events.poll(deadline.left(WaiterKey.SLICE_NANOS)).isEmpty()) {
                // Looks at the session again.
            }
        } catch (CompactedException e) {
            return; // whoever waits looks for himself
        }
    }

    private static WatchOption changes(long from, WatchOption.Events kind) {
        return WatchOption.DEFAULTS.withStartRevision(from).withOnly(kind).requiringLeader();
    }
}
