package dev.cetera.watch;

import org.jspecify.annotations.Nullable;

/// The key range and filter shared by all watchers that must receive the same events, so that matching and encoding
/// happen once per group. As a list, it holds those that are synced. Confined to the hub's thread, except for the range
/// and the filter.
final class WatcherGroup extends WatcherList {
    private final KeyRange range;
    private final EventFilter filter;

    /// The number of watchers in this group, in any state.
    int watcherCount;
    /// The events of the current round; null if there are none.
    @Nullable
    EventCollector collector;

    WatcherGroup(KeyRange range, EventFilter filter) {
        this.range = range;
        this.filter = filter;
    }

    KeyRange range() {
        return range;
    }

    EventFilter filter() {
        return filter;
    }
}
