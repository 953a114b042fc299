package dev.cetera.watch;

import dev.cetera.heap.HeapPlan;
import dev.cetera.heap.HeapPlan.Budget;

/// The limits of the watch hub. Immutable.
///
/// @param pageRevisions the maximum revisions per catch-up page or dispatch round; 1000 in etcd
/// @param pageBytes the bytes of changes read at once; a page may exceed this by one revision
/// @param pageKeys the maximum index keys that all watchers of a page together look up in order to skip irrelevant
///     revisions; a fraction of the cost of reading the page
/// @param inlineRevisions the largest gap that the hub closes inline from the ring, which guarantees that a watcher
///     catches up under continuous writes
/// @param responseBytes the size above which responses are fragmented for watchers that allow it
/// @param maxBufferedBytes the most that one round or page holds of previous values and copied events; a revision that
///     needs more, or whose changes alone take half of it, is large: it is read for each watcher separately, in parts
/// @param progressIntervalNanos the interval between the progress notifications of a stream
public record WatchLimits(
        int pageRevisions,
        long pageBytes,
        int pageKeys,
        int inlineRevisions,
        long responseBytes,
        long maxBufferedBytes,
        long progressIntervalNanos) {
    /// The maximum size of a header of four ten-byte varints, the watch ID and the flags, including their tags.
    private static final int HEADER_BYTES = 64;

    /// Large enough that handing a part from thread to thread costs little, and small enough that hundreds of streams
    /// can have one in flight.
    static final long MAX_PART_BYTES = 128 << 10;

    /// Holds a put of the default maximum size with its previous value, after a full page.
    private static final long MAX_BUFFERED_BYTES = 8 << 20;

    /// etcd's limits for the default `max-request-bytes`.
    public static final WatchLimits DEFAULTS = new WatchLimits(
            1000,
            1 << 20,
            4096,
            64,
            1_572_864 + (512 << 10),
            Math.min(MAX_BUFFERED_BYTES, HeapPlan.CURRENT.bytes(Budget.REVISION_EVENTS)),
            600_000_000_000L);

    WatchLimits withPageBytes(long bytes) {
        return new WatchLimits(
                pageRevisions,
                bytes,
                pageKeys,
                inlineRevisions,
                responseBytes,
                maxBufferedBytes,
                progressIntervalNanos);
    }

    public WatchLimits withMaxBufferedBytes(long bytes) {
        return new WatchLimits(
                pageRevisions, pageBytes, pageKeys, inlineRevisions, responseBytes, bytes, progressIntervalNanos);
    }

    public WatchLimits withResponseBytes(long bytes) {
        return new WatchLimits(
                pageRevisions, pageBytes, pageKeys, inlineRevisions, bytes, maxBufferedBytes, progressIntervalNanos);
    }

    public WatchLimits withProgressIntervalNanos(long nanos) {
        return new WatchLimits(
                pageRevisions, pageBytes, pageKeys, inlineRevisions, responseBytes, maxBufferedBytes, nanos);
    }

    /// Returns the bytes available for events in a response of the maximum size, after the header and the watch ID.
    long eventBytes() {
        return Math.max(1, responseBytes - HEADER_BYTES);
    }

    /// Returns the size of one part of a large revision.
    long partBytes() {
        return Math.min(MAX_PART_BYTES, Math.min(pageBytes, eventBytes()));
    }

    /// Returns how many keys and records of a large revision one read examines.
    int scanSteps() {
        return Math.max(2, pageKeys);
    }
}
