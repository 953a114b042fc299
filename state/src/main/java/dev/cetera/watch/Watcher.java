package dev.cetera.watch;

import org.jspecify.annotations.Nullable;

/// One watcher of one stream. [WatchSpec#heapBytes] counts its fields. Confined to the hub's thread.
final class Watcher {
    /// The source of a watcher's next events.
    enum Source {
        /// Synced: fed by each dispatch. Its next revision is implicitly the hub's dispatched revision + 1.
        IN_STEP,
        /// Waiting for a future revision.
        WAITING,
        /// Unsynced: fed by catch-up pages.
        BEHIND,
        /// Canceled.
        GONE
    }

    final WatchStream stream;
    final long id;
    final WatcherGroup watcherGroup;
    final boolean progressNotify;
    final boolean fragment;

    Source place = Source.GONE;
    /// The next revision not yet sent to the stream. Valid while WAITING or BEHIND.
    long next;
    // Its neighbors in a WatcherList
    @Nullable
    Watcher before;

    @Nullable
    Watcher after;
    /// Whether no events were sent since the last progress notification was due.
    boolean quiet = true;

    Watcher(WatchStream stream, long id, WatcherGroup group, WatchSpec spec) {
        this.stream = stream;
        this.id = id;
        this.watcherGroup = group;
        this.progressNotify = spec.progressNotify();
        this.fragment = spec.fragment();
    }
}
