package dev.cetera.client.namespace;

import dev.cetera.client.EtcdException;
import dev.cetera.client.KV;
import dev.cetera.client.Key;
import dev.cetera.client.KeyRange;
import dev.cetera.client.KeyValue;
import dev.cetera.client.Lease;
import dev.cetera.client.Watch;
import dev.cetera.client.WatchBatch;
import dev.cetera.client.WatchEvent;
import dev.cetera.client.WatchListener;
import dev.cetera.client.WatchOption;
import dev.cetera.client.Watching;

/// A view of the keys under a prefix, with the prefix removed. No request through it can reach a key outside the
/// prefix.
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
        return KV.over(new NamespaceKV(delegate.async(), this));
    }

    /// Starts a watch within the namespace. `keys` and the keys of events are without the prefix.
    public Watching listen(Watch delegate, KeyRange keys, WatchOption option, WatchListener listener) {
        return delegate.listen(outer(keys), option, new WatchListener() {
            @Override
            public void onBatch(WatchBatch batch) {
                listener.onBatch(inner(batch));
            }

            @Override
            public void onEnd(EtcdException cause) {
                listener.onEnd(cause);
            }
        });
    }

    /// Returns the remaining TTL of a lease. Only attached keys within the namespace are listed.
    public Lease.TimeToLiveResponse timeToLive(Lease delegate, long id, Lease.Keys keys) {
        var response = delegate.timeToLive(id, keys);
        var namespaceKeys = response.keys().stream()
                .filter(key -> key.startsWith(prefix))
                .map(this::inner)
                .toList();
        return new Lease.TimeToLiveResponse(
                response.header(), response.id(), response.ttl(), response.grantedTtl(), namespaceKeys);
    }

    /// Returns the full key for a key in the namespace, by adding the prefix.
    public Key outer(Key key) {
        return prefix.plus(key);
    }

    /// Returns the full range for a range in the namespace. An unbounded range ends at the end of the prefix.
    public KeyRange outer(KeyRange keys) {
        if (keys.isSingle()) {
            return KeyRange.of(outer(keys.key()));
        }
        // The range of all keys starts at the byte 0, which corresponds to the prefix itself.
        var first = keys.equals(KeyRange.all()) ? prefix : outer(keys.key());
        return KeyRange.between(first, keys.isOpen() ? prefix.prefixEnd() : outer(keys.end()));
    }

    /// Removes the prefix from a full key, which must start with it.
    public Key inner(Key key) {
        return key.without(prefix.length());
    }

    KeyValue inner(KeyValue kv) {
        return new KeyValue(
                inner(kv.key()), kv.value(), kv.createRevision(), kv.modRevision(), kv.version(), kv.lease());
    }

    WatchBatch inner(WatchBatch batch) {
        return new WatchBatch(
                batch.header(),
                batch.events().stream()
                        .map(event -> new WatchEvent(
                                event.kind(),
                                inner(event.kv()),
                                event.previous().map(this::inner)))
                        .toList());
    }
}
