package dev.cetera.client;

import java.util.Optional;

/// A change to one key.
///
/// @param kv the state after the change; for a delete, only the key and the revision
/// @param previous the state before the change, if it was requested, the key existed, and it has not been compacted
public record WatchEvent(Kind kind, KeyValue kv, Optional<KeyValue> previous) {
    /// The type of change.
    public enum Kind {
        PUT,
        DELETE
    }

    /// Returns whether this event is a put.
    public boolean isPut() {
        return kind == Kind.PUT;
    }

    /// Returns whether this event created the key rather than updated it.
    public boolean isCreate() {
        return kind == Kind.PUT && kv.createRevision() == kv.modRevision();
    }

    /// Returns the key that changed.
    public Key key() {
        return kv.key();
    }

    /// Returns the revision of the change.
    public long revision() {
        return kv.modRevision();
    }
}
