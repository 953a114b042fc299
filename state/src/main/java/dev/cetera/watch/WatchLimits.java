package dev.cetera.watch;

import dev.cetera.heap.HeapPlan;
import dev.cetera.heap.HeapPlan.Budget;

/// The limits of the watch hub. Immutable.
///
/// @param pageRevisions the maximum revisions per catch-up page or dispatch round; 1000 in etcd
/// @param pageBytes the bytes of changes read at once; a revision is never split, so a page may exceed this by one
///     revision
/// @param pageKeys the maximum index keys that all watchers of a page together look up in order to skip irrelevant
///     revisions; a fraction of the cost of reading the page
/// @param inlineRevisions the largest gap that the hub closes inline from the ring, which guarantees that a watcher
///     catches up under continuous writes
/// @param responseBytes the size above which responses are fragmented for watchers that allow it
/// @param mostBytes the maximum size of the events of one response; a watch is canceled if a single revision exceeds it
/// @param progressIntervalNanos the interval between the progress notifications of a stream
public record WatchLimits(
        int pageRevisions,
        long pageBytes,
        int pageKeys,
        int inlineRevisions,
        long responseBytes,
        long mostBytes,
        long progressIntervalNanos) {
    /// The maximum size of a header of four ten-byte varints, the watch ID and the flags, including their tags.
    private static final int HEADER_BYTES = 64;

    /// A protobuf message is limited to 2 GiB, and needs headroom because it is sent together with others.
    private static final int MAX_MESSAGE_BYTES = Integer.MAX_VALUE - (64 << 20);

    /// etcd's limits for the default `max-request-bytes`.
    public static final WatchLimits DEFAULTS = new WatchLimits(
            1000,
            1 << 20,
            4096,
            64,
            1_572_864 + (512 << 10),
            Math.min(MAX_MESSAGE_BYTES, HeapPlan.CURRENT.bytes(Budget.REVISION_EVENTS)),
            600_000_000_000L);

    WatchLimits withPageBytes(long bytes) {
        return new WatchLimits(
                pageRevisions, bytes, pageKeys, inlineRevisions, responseBytes, mostBytes, progressIntervalNanos);
    }

    public WatchLimits withMostBytes(long bytes) {
        return new WatchLimits(
                pageRevisions, pageBytes, pageKeys, inlineRevisions, responseBytes, bytes, progressIntervalNanos);
    }

    public WatchLimits withResponseBytes(long bytes) {
        return new WatchLimits(
                pageRevisions, pageBytes, pageKeys, inlineRevisions, bytes, mostBytes, progressIntervalNanos);
    }

    public WatchLimits withProgressIntervalNanos(long nanos) {
        return new WatchLimits(pageRevisions, pageBytes, pageKeys, inlineRevisions, responseBytes, mostBytes, nanos);
    }

    /// Returns the bytes available for events in a response of the maximum size, after the header and the watch ID.
    long eventBytes() {
        return Math.max(1, responseBytes - HEADER_BYTES);
    }
}
