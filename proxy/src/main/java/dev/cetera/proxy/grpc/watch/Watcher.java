package dev.cetera.proxy.grpc.watch;

import dev.cetera.api.etcdserverpb.ResponseHeader;
import dev.cetera.api.etcdserverpb.WatchCreateRequest;
import dev.cetera.api.etcdserverpb.WatchResponse;
import org.jspecify.annotations.Nullable;

/// One watch of a client.
///
/// Invariant: every matching event before [#position] has been sent, and none at or after it. The position moves past
/// an event only when that event is sent, so a watcher can move between upstream watches without losing or repeating
/// events. Confined to the coalescer's thread.
final class Watcher {
    private static final long HEAP_BYTES = 512;

    final ClientStream stream;
    final WatchKey key;
    final long id;
    final byte[] encodedId;
    final boolean wantsProgress;
    final boolean acceptsFragments;

    /// The lowest revision still to be sent. It is 0 while a watch without a start revision awaits the current
    /// revision.
    long position;

    /// The revision after which the client would resume this watch. Progress must not be reported below it.
    long reportedRevision;

    /// The latest revision that a member returned for a progress request. It does not advance [#position], because
    /// some etcd releases respond before they have sent all earlier events.
    long confirmedRevision;

    /// The upstream watch. Null before the watcher is attached, and while it is too far behind.
    @Nullable
    SharedWatch source;

    /// The header of the `created` response, once it is known.
    @Nullable
    ResponseHeader createdHeader;

    /// Whether the `created` response has been sent.
    boolean created;

    boolean ended;

    /// Whether this watcher is in its stream's send queue.
    boolean queued;

    /// Whether a periodic progress notification is to follow the buffered events.
    boolean progressDue;

    /// The revision of a member's progress response, or 0. It becomes [#confirmedRevision] once the buffered events are
    /// sent.
    long pendingProgressRevision;

    Watcher(ClientStream stream, WatchKey key, long id, WatchCreateRequest request) {
        this.stream = stream;
        this.key = key;
        this.id = id;
        this.encodedId = WatchResponse.newBuilder().setWatchId(id).build().toByteArray();
        this.wantsProgress = request.getProgressNotify();
        this.acceptsFragments = request.getFragment();
        this.position = request.getStartRevision();
    }

    /// Sets the revision at which the watch is created, unless it is already set.
    void startAfter(ResponseHeader header) {
        if (createdHeader == null) {
            createdHeader = header;
            position = position == 0 ? header.getRevision() + 1 : position;
            reportedRevision = position - 1;
        }
    }

    /// Returns the revision up to which the client has received all events.
    long completeRevision() {
        return Math.max(position - 1, confirmedRevision);
    }

    long heapBytes() {
        return HEAP_BYTES + key.bytes();
    }
}
