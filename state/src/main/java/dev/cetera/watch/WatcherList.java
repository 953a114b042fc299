package dev.cetera.watch;

import org.jspecify.annotations.Nullable;

/// A doubly linked list whose links are fields of the watchers, so that it takes no memory of its own for them. A
/// watcher is in one list at a time, which its [Watcher.State] determines. Confined to the hub's thread.
class WatcherList {
    private @Nullable Watcher first;
    private @Nullable Watcher last;

    final boolean isEmpty() {
        return first == null;
    }

    /// Returns the first watcher; [Watcher#nextInList] leads to the others.
    final @Nullable Watcher first() {
        return first;
    }

    final void add(Watcher watcher) {
        watcher.prevInList = last;
        if (last == null) {
            first = watcher;
        } else {
            last.nextInList = watcher;
        }
        last = watcher;
    }

    final void remove(Watcher watcher) {
        if (watcher.prevInList == null) {
            first = watcher.nextInList;
        } else {
            watcher.prevInList.nextInList = watcher.nextInList;
        }
        if (watcher.nextInList == null) {
            last = watcher.prevInList;
        } else {
            watcher.nextInList.prevInList = watcher.prevInList;
        }
        watcher.prevInList = null;
        watcher.nextInList = null;
    }
}
