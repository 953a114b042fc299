package dev.cetera.client;

/// The keys that a request addresses: a single key, a prefix, all keys from a key on, or an interval. `end` is
/// exclusive. An empty `end` selects `key` alone, and the single byte 0 means unbounded.
public record KeyRange(Key key, Key end) {
    static final Key UNBOUNDED_END = Key.of(new byte[1]);

    /// Returns the range that contains only `key`.
    public static KeyRange of(Key key) {
        return new KeyRange(key, Key.EMPTY);
    }

    /// Returns the range that contains only `key`, encoded as UTF-8.
    public static KeyRange of(String key) {
        return of(Key.of(key));
    }

    /// Returns the range of keys that start with `prefix`; an empty prefix selects all keys.
    public static KeyRange prefix(Key prefix) {
        return prefix.isEmpty() ? all() : new KeyRange(prefix, prefix.prefixEnd());
    }

    /// Returns the range of keys that start with `prefix`, encoded as UTF-8.
    public static KeyRange prefix(String prefix) {
        return prefix(Key.of(prefix));
    }

    /// Returns the range of keys greater than or equal to `key`.
    public static KeyRange from(Key key) {
        return new KeyRange(key.isEmpty() ? UNBOUNDED_END : key, UNBOUNDED_END);
    }

    /// Returns the range from `first`, inclusive, to `end`, exclusive.
    public static KeyRange between(Key first, Key end) {
        return new KeyRange(first, end);
    }

    /// Returns the range of all keys.
    public static KeyRange all() {
        return new KeyRange(UNBOUNDED_END, UNBOUNDED_END);
    }

    /// Returns this range with a prefix before its keys. An unbounded range ends at the end of the prefix.
    public KeyRange below(Key prefix) {
        if (isSingle()) {
            return of(prefix.plus(key));
        }
        // The range of all keys starts at the byte 0, which corresponds to the prefix itself.
        return between(equals(all()) ? prefix : prefix.plus(key), isOpen() ? prefix.prefixEnd() : prefix.plus(end));
    }

    /// Returns whether the range selects a single key.
    public boolean isSingle() {
        return end.isEmpty();
    }

    /// Returns whether the range has no upper bound, and so contains every key from `key` on.
    public boolean isOpen() {
        return end.equals(UNBOUNDED_END);
    }

    /// Returns whether `candidate` is in the range.
    public boolean contains(Key candidate) {
        if (isSingle()) {
            return candidate.equals(key);
        }
        return candidate.compareTo(key) >= 0 && (isOpen() || candidate.compareTo(end) < 0);
    }
}
