package dev.cetera.watch;

/// One `WatchResponse`, without the header fields that identify the member. Immutable.
///
/// @param revision the header's revision
/// @param compactRevision zero unless the watch was canceled because its next revision cannot be sent
/// @param fragment whether more fragments of the same response follow
public record Response(
        long revision,
        long watchId,
        boolean created,
        boolean canceled,
        long compactRevision,
        String cancelReason,
        boolean fragment,
        Events events) {
    /// The watch ID of a rejected create request, and of a response that applies to all watchers of a stream.
    public static final long NO_WATCH = -1;

    static Response created(long watchId, long revision) {
        return new Response(revision, watchId, true, false, 0, "", false, Events.NONE);
    }

    static Response createRejected(long revision, String reason) {
        return new Response(revision, NO_WATCH, true, true, 0, reason, false, Events.NONE);
    }

    static Response canceled(long watchId, long revision) {
        return new Response(revision, watchId, false, true, 0, "", false, Events.NONE);
    }

    static Response permissionRevoked(long watchId, long revision, String reason) {
        return new Response(revision, watchId, false, true, 0, reason, false, Events.NONE);
    }

    static Response compacted(long watchId, long compactRevision) {
        return new Response(0, watchId, false, true, compactRevision, "", false, Events.NONE);
    }

    /// Ends a watch at a revision that cannot be sent. Go's client reports a canceled watch as an error only if it
    /// has a compact revision. That is the first one from which a new watch can succeed.
    static Response canceledAtRevision(long watchId, long revision, String reason) {
        return new Response(0, watchId, false, true, revision + 1, reason, false, Events.NONE);
    }

    static Response progress(long watchId, long revision) {
        return new Response(revision, watchId, false, false, 0, "", false, Events.NONE);
    }

    public static Response events(long watchId, long revision, Events events) {
        return new Response(revision, watchId, false, false, 0, "", false, events);
    }

    static Response fragment(long watchId, long revision, Events events) {
        return new Response(revision, watchId, false, false, 0, "", true, events);
    }
}
