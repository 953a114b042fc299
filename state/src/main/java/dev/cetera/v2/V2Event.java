package dev.cetera.v2;

import org.jspecify.annotations.Nullable;

/// One change, or the result of a read.
///
/// @param previous the node before the change, without children; null if there was none
/// @param refresh whether only the TTL was refreshed, in which case watchers are not notified
/// @param index the store index at the time of the event
public record V2Event(
        V2Action action, V2Node node, @Nullable V2Node previous, boolean refresh, long index) {
    /// Returns whether the response has the status "201 Created".
    public boolean isCreated() {
        return action == V2Action.CREATE || (action == V2Action.SET && previous == null);
    }
}
