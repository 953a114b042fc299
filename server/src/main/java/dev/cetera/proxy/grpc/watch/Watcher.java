package dev.cetera.proxy.grpc.watch;

import dev.cetera.api.etcdserverpb.ResponseHeader;
import dev.cetera.api.etcdserverpb.WatchCreateRequest;
import dev.cetera.api.etcdserverpb.WatchResponse;
import org.jspecify.annotations.Nullable;

/// One watch of a client.
///
/// Invariant: every matching event before [#position] has been sent, and none from it on. Only the step that sends
/// events passes them, so a watcher can move between upstream watches without losing or repeating any. Confined to the
/// coalescer's thread.
final class Watcher {
    private static final long HEAP_BYTES = 512;

    final ClientStream stream;
    final WatchKey key;
    final long id;
    final byte[] encodedId;
    final boolean wantsProgress;
    final boolean acceptsFragments;

    /// The lowest revision that is still to be sent. It is 0 while a watch that starts now awaits the current revision.
    long position;

    /// The revision after which the client would resume this watch. Progress must not be reported below it.
    long reported;

    /// The latest revision that a member gave for a progress request. It does not advance [#position], because some
    /// etcd releases respond before they have sent all earlier events.
    long confirmed;

    /// Null before the watch is placed, and while it is too far behind.
    @Nullable
    SharedWatch source;

    /// The header of the `created` response, once it is known.
    @Nullable
    ResponseHeader creation;

    /// Whether that response has been sent.
    boolean created;

    boolean ended;

    /// Whether it is in its stream's queue of watchers that may have something to send.
    boolean queued;

    /// Whether a periodic progress notification is to follow the buffered events.
    boolean progressDue;

    /// A member's response to a progress request, which becomes [#confirmed] after the buffered events; or 0.
    long progressArrived;

    Watcher(ClientStream stream, WatchKey key, long id, WatchCreateRequest request) {
        this.stream = stream;
        this.key = key;
        this.id = id;
        this.encodedId = WatchResponse.newBuilder().setWatchId(id).build().toByteArray();
        this.wantsProgress = request.getProgressNotify();
        this.acceptsFragments = request.getFragment();
        this.position = request.getStartRevision();
    }

    /// Fixes the revision at which the watch is created, unless that has happened.
    void startAfter(ResponseHeader current) {
        if (creation == null) {
            creation = current;
            position = position == 0 ? current.getRevision() + 1 : position;
            reported = position - 1;
        }
    }

    /// The revision up to which the client has everything.
    long completeRevision() {
        return Math.max(position - 1, confirmed);
    }

    long heapBytes() {
        return HEAP_BYTES + key.bytes();
    }
}
