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

    /// A lower bound on the revision from which the client would resume this watch on another stream.
    long resumeRevision;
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

    /// Sends events, in fragments if they are large and the client asked for that.
    void send(Events events, long revision, WatchLimits limits, WatchCounters counters) {
        idle = false;
        resumeRevision = events.lastRevision() + 1;
        counters.events.add(events.count());
        var watchSink = stream.sink;
        if (!fragment || events.size() < limits.eventBytes()) {
            watchSink.send(Response.events(id, revision, events));
            return;
        }
        var parts = events.split(limits.eventBytes());
        for (var part : parts.subList(0, parts.size() - 1)) {
            watchSink.send(Response.fragment(id, revision, part));
        }
        watchSink.send(Response.events(id, revision, parts.getLast()));
    }
}
