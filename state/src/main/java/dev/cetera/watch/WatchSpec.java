package dev.cetera.watch;

import dev.cetera.heap.HeapSize;
/// A watch as a client asks for it. Immutable.
///
/// @param startRevision  0 for the next revision; may lie in the past or in the future
/// @param watchId        the id wanted, or 0 for one of the stream's choice
/// @param progressNotify whether a quiet watcher is told the store's revision from time to time
/// @param fragment       whether large responses are split

public record WatchSpec(
        KeyRange range, EventFilter view, long startRevision, long watchId, boolean progressNotify, boolean fragment) {
    /// No watch has the id -1: whoever asks for it leaves the choice to the stream.
    public WatchSpec {
        watchId = watchId == Response.NO_WATCH ? 0 : watchId;
    }

    public static WatchSpec of(KeyRange range) {
        return new WatchSpec(range, EventFilter.ALL, 0, 0, false, false);
    }

    public WatchSpec withView(EventFilter newView) {
        return new WatchSpec(range, newView, startRevision, watchId, progressNotify, fragment);
    }

    public WatchSpec startingAt(long revision) {
        return new WatchSpec(range, view, revision, watchId, progressNotify, fragment);
    }

    public WatchSpec withId(long id) {
        return new WatchSpec(range, view, startRevision, id, progressNotify, fragment);
    }

    public WatchSpec withProgressNotify() {
        return new WatchSpec(range, view, startRevision, watchId, true, fragment);
    }

    public WatchSpec withFragments() {
        return new WatchSpec(range, view, startRevision, watchId, progressNotify, true);
    }

    /// The objects of a watcher whose range no other watcher shares.
    private static final long WATCHER_BYTES = 448;

    /// Returns the estimated heap usage of a watcher with this specification.
    public long heapBytes() {
        return WATCHER_BYTES + HeapSize.ofArray(range.key().length) + HeapSize.ofArray(range.rangeEnd().length);
    }
}
