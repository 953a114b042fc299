package dev.cetera.client.namespace;

import dev.cetera.client.KV;
import dev.cetera.client.Key;
import dev.cetera.client.KeyRange;
import dev.cetera.client.Lease;
import dev.cetera.client.Watch;
import dev.cetera.client.WatchListener;
import dev.cetera.client.WatchOption;
import dev.cetera.client.Watching;

/// A view of the keys under a prefix, with the prefix removed. No request through it can reach a key outside the
/// prefix. [dev.cetera.client.Client#namespaced(Key)] confines a whole client instead, with its views and recipes.
public final class Namespace {
    private final Key prefix;

    /// Creates the namespace under `prefix`, which must not be empty.
    public Namespace(String prefix) {
        this(Key.of(prefix));
    }

    /// Creates the namespace under `prefix`, which must not be empty.
    public Namespace(Key prefix) {
        if (prefix.isEmpty()) {
            throw new IllegalArgumentException("namespace prefix must not be empty");
        }
        this.prefix = prefix;
    }

    /// Returns a view of a KV that is confined to this namespace.
    public KV kv(KV delegate) {
        return delegate.namespaced(prefix);
    }

    /// Starts a watch within the namespace. `keys` and the keys of events are without the prefix.
    public Watching listen(Watch delegate, KeyRange keys, WatchOption option, WatchListener listener) {
        return delegate.namespaced(prefix).listen(keys, option, listener);
    }

    /// Returns the remaining TTL of a lease. Only attached keys within the namespace are listed.
    public Lease.TimeToLiveResponse timeToLive(Lease delegate, long id, Lease.Keys keys) {
        return delegate.namespaced(prefix).timeToLive(id, keys);
    }

    /// Returns the full key for a key in the namespace, by adding the prefix.
    public Key outer(Key key) {
        return prefix.plus(key);
    }

    /// Returns the full range for a range in the namespace. An unbounded range ends at the end of the prefix.
    public KeyRange outer(KeyRange keys) {
        return keys.below(prefix);
    }

    /// Removes the prefix from a full key, which must start with it.
    public Key inner(Key key) {
        return key.without(prefix.length());
    }
}
