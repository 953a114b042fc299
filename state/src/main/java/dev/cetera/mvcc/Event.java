package dev.cetera.mvcc;

import dev.cetera.schema.KeyValue;

/// One change of one key.
///
/// @param kv the whole record for a put; the key and the revision of the deletion for a delete
public record Event(Type type, KeyValue kv) {
    public enum Type {
        PUT,
        DELETE
    }
}
