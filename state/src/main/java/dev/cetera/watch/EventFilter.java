package dev.cetera.watch;

import dev.cetera.mvcc.Event;

/// Selects the events and fields that a watcher receives. Immutable.
///
/// @param puts whether put events are delivered
/// @param deletes whether delete events are delivered
/// @param prevKv whether events include the previous key-value
public record EventFilter(boolean puts, boolean deletes, boolean prevKv) {
    public static final EventFilter ALL = new EventFilter(true, true, false);

    boolean accepts(Event.Type type) {
        return switch (type) {
            case PUT -> puts;
            case DELETE -> deletes;
        };
    }
}
