package dev.cetera.client;

/// A key-value operation as a value, for use with [KV#commit], in a branch of a [Txn], or with [KV#run].
public sealed interface Op permits Op.Get, Op.Put, Op.Delete, Txn {
    /// Returns an operation that reads a key or a range.
    static Get get(String key) {
        return get(KeyRange.of(key), GetOption.DEFAULTS);
    }

    /// Returns an operation that reads a key or a range.
    static Get get(Key key) {
        return get(KeyRange.of(key), GetOption.DEFAULTS);
    }

    /// Returns an operation that reads a key or a range.
    static Get get(KeyRange keys) {
        return get(keys, GetOption.DEFAULTS);
    }

    /// Returns an operation that reads a key or a range.
    static Get get(KeyRange keys, GetOption option) {
        return new Get(keys, option);
    }

    /// Returns an operation that writes a key.
    static Put put(String key, String value) {
        return put(Key.of(key), Value.of(value), PutOption.DEFAULTS);
    }

    /// Returns an operation that writes a key.
    static Put put(Key key, Value value) {
        return put(key, value, PutOption.DEFAULTS);
    }

    /// Returns an operation that writes a key.
    static Put put(Key key, Value value, PutOption option) {
        return new Put(key, value, option);
    }

    /// Returns an operation that deletes a key or a range.
    static Delete delete(String key) {
        return delete(KeyRange.of(key), DeleteOption.DEFAULTS);
    }

    /// Returns an operation that deletes a key or a range.
    static Delete delete(Key key) {
        return delete(KeyRange.of(key), DeleteOption.DEFAULTS);
    }

    /// Returns an operation that deletes a key or a range.
    static Delete delete(KeyRange keys) {
        return delete(keys, DeleteOption.DEFAULTS);
    }

    /// Returns an operation that deletes a key or a range.
    static Delete delete(KeyRange keys, DeleteOption option) {
        return new Delete(keys, option);
    }

    /// Reads a key or a range.
    record Get(KeyRange keys, GetOption option) implements Op {}

    /// Writes one key.
    record Put(Key key, Value value, PutOption option) implements Op {}

    /// Deletes a key or a range.
    record Delete(KeyRange keys, DeleteOption option) implements Op {}
}
