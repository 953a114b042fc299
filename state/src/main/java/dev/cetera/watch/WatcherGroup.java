package dev.cetera.watch;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/// The key range and filter shared by all watchers that must receive the same events, so that matching and encoding
/// happen once per group. Confined to the hub's thread, except for the range and the filter.
final class WatcherGroup {
    /// Comparable, so that the hash map stays fast if clients choose colliding ranges.
    record Key(KeyRange range, EventFilter view) implements Comparable<Key> {
        private static final Comparator<Key> ORDER = Comparator.comparing(Key::range, RangeTree::compare)
                .thenComparing(key -> key.range().isSingle())
                .thenComparing(key -> key.view().puts())
                .thenComparing(key -> key.view().deletes())
                .thenComparing(key -> key.view().previous());

        @Override
        public int compareTo(Key other) {
            return ORDER.compare(this, other);
        }
    }

    final Key key;
    /// The number of watchers in this group, in any state.
    int watcherCount;
    /// The synced watchers. Each stores its position, so removal takes constant time.
    private final List<Watcher> synced = new ArrayList<>();
    /// The events of the current round.
    final EventCollector collector = new EventCollector();

    WatcherGroup(Key key) {
        this.key = key;
    }

    KeyRange range() {
        return key.range();
    }

    EventFilter view() {
        return key.view();
    }

    void join(Watcher watcher) {
        watcher.position = synced.size();
        synced.add(watcher);
    }

    void leave(Watcher watcher) {
        var last = synced.removeLast();
        if (last != watcher) {
            synced.set(watcher.position, last);
            last.position = watcher.position;
        }
    }

    int syncedCount() {
        return synced.size();
    }

    Watcher synced(int position) {
        return synced.get(position);
    }
}
