package dev.cetera.watch;

import org.jspecify.annotations.Nullable;

/// A doubly linked list whose links are fields of the watchers, so that it takes no memory of its own for them. A
/// watcher is in one list at a time, which its [Watcher.Source] determines. Confined to the hub's thread.
class WatcherList {
    private @Nullable Watcher first;
    private @Nullable Watcher last;

    final boolean isEmpty() {
        return first == null;
    }

    /// Returns the first watcher; [Watcher#after] leads to the others.
    final @Nullable Watcher first() {
        return first;
    }

    final void add(Watcher watcher) {
        watcher.before = last;
        if (last == null) {
            first = watcher;
        } else {
            last.after = watcher;
        }
        last = watcher;
    }

    final void remove(Watcher watcher) {
        if (watcher.before == null) {
            first = watcher.after;
        } else {
            watcher.before.after = watcher.after;
        }
        if (watcher.after == null) {
            last = watcher.before;
        } else {
            watcher.after.before = watcher.before;
        }
        watcher.before = null;
        watcher.after = null;
    }
}
