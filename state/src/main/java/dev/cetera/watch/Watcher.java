package dev.cetera.watch;

import org.jspecify.annotations.Nullable;

/// One watcher of one stream. [WatchSpec#heapBytes] counts its fields. Confined to the hub's thread.
final class Watcher {
    /// The source of a watcher's next events.
    enum State {
        /// Synced: fed by each dispatch. Its next revision is implicitly the hub's dispatched revision + 1.
        SYNCED,
        /// Waiting for a future revision.
        WAITING,
        /// Unsynced: fed by catch-up pages.
        UNSYNCED,
        /// Canceled.
        CANCELED
    }

    final WatchStream stream;
    final long id;
    final WatcherGroup watcherGroup;
    final boolean progressNotify;
    final boolean fragment;

    State state = State.CANCELED;
    /// The next revision not yet sent to the stream. Valid while WAITING or BEHIND.
    long nextRevision;
    // Its neighbors in a WatcherList
    @Nullable
    Watcher prevInList;

    @Nullable
    Watcher nextInList;
    /// Whether no events were sent since the last progress notification was due.
    boolean idle = true;

    Watcher(WatchStream stream, long id, WatcherGroup group, WatchSpec spec) {
        this.stream = stream;
        this.id = id;
        this.watcherGroup = group;
        this.progressNotify = spec.progressNotify();
        this.fragment = spec.fragment();
    }
}
