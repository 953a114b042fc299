package dev.cetera.client;

import java.util.List;

/// Maps the keys of a namespace to the store's and back. The empty prefix changes nothing. Immutable.
record KeyPrefix(Key prefix) {
    static final KeyPrefix NONE = new KeyPrefix(Key.EMPTY);

    /// Returns the namespace below a further prefix.
    KeyPrefix plus(Key inner) {
        if (inner.isEmpty()) {
            throw new IllegalArgumentException("namespace prefix must not be empty");
        }
        return new KeyPrefix(prefix.plus(inner));
    }

    Key outer(Key key) {
        return prefix.plus(key);
    }

    KeyRange outer(KeyRange keys) {
        return prefix.isEmpty() ? keys : keys.below(prefix);
    }

    Key inner(Key key) {
        return key.without(prefix.length());
    }

    /// Returns those of the keys that are in the namespace.
    List<Key> inner(List<Key> keys) {
        return keys.stream()
                .filter(key -> key.startsWith(prefix))
                .map(this::inner)
                .toList();
    }

    KeyValue inner(KeyValue kv) {
        return prefix.isEmpty()
                ? kv
                : new KeyValue(
                        inner(kv.key()), kv.value(), kv.createRevision(), kv.modRevision(), kv.version(), kv.lease());
    }

    WatchEvent inner(WatchEvent event) {
        return prefix.isEmpty()
                ? event
                : new WatchEvent(
                        event.kind(), inner(event.kv()), event.previous().map(this::inner));
    }

    KV apply(KV kv) {
        return prefix.isEmpty() ? kv : KV.over(new NamespaceKV(kv.async(), this));
    }
}
