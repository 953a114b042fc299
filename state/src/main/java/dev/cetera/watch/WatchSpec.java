package dev.cetera.watch;

import dev.cetera.heap.HeapSize;

/// The parameters of a watch create request. Immutable.
///
/// @param startRevision 0 for the next revision; may be in the past or in the future
/// @param watchId the requested ID, or 0 to assign one automatically
/// @param progressNotify whether an idle watcher receives periodic progress notifications
/// @param fragment whether large responses are split
public record WatchSpec(
        KeyRange range,
        EventFilter filter,
        long startRevision,
        long watchId,
        boolean progressNotify,
        boolean fragment) {
    /// The watch ID -1 is reserved, so requesting it assigns an ID automatically.
    public WatchSpec {
        watchId = watchId == Response.NO_WATCH ? 0 : watchId;
    }

    public static WatchSpec of(KeyRange range) {
        return new WatchSpec(range, EventFilter.ALL, 0, 0, false, false);
    }

    public WatchSpec withFilter(EventFilter newFilter) {
        return new WatchSpec(range, newFilter, startRevision, watchId, progressNotify, fragment);
    }

    public WatchSpec startingAt(long revision) {
        return new WatchSpec(range, filter, revision, watchId, progressNotify, fragment);
    }

    public WatchSpec withId(long id) {
        return new WatchSpec(range, filter, startRevision, id, progressNotify, fragment);
    }

    public WatchSpec withProgressNotify() {
        return new WatchSpec(range, filter, startRevision, watchId, true, fragment);
    }

    public WatchSpec withFragments() {
        return new WatchSpec(range, filter, startRevision, watchId, progressNotify, true);
    }

    /// The heap overhead of a watcher whose range no other watcher shares.
    private static final long WATCHER_BYTES = 256;

    /// Returns the estimated heap usage of a watcher with this specification.
    public long heapBytes() {
        return heapBytes(range);
    }

    static long heapBytes(KeyRange range) {
        return WATCHER_BYTES + HeapSize.ofArray(range.key().length) + HeapSize.ofArray(range.rangeEnd().length);
    }
}
