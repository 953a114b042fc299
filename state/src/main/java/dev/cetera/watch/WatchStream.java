package dev.cetera.watch;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.SequencedSet;
import org.jspecify.annotations.Nullable;

/// One client's watch stream and its watchers. An opaque handle for its owner; confined to the hub's thread.
public final class WatchStream {
    /// Marks that no progress request is pending.
    static final long NO_PROGRESS = Long.MAX_VALUE;

    static final long NO_REVISION = Long.MAX_VALUE;

    private static final int MAX_CANCELED_IDS = 1_000;

    final WatchSink sink;
    final Map<Long, Watcher> watchers = new HashMap<>();
    /// In the order in which they are served.
    final WatcherList unsynced = new WatcherList();
    /// The number of [#watchers] that wait for a future revision.
    int futureWatcherCount;
    /// Control responses waiting for the transport, which are sent before any events. Bounded: the next request is
    /// read and progress is reported only when this is empty, and each watcher ends at most once.
    final Deque<Response> pendingResponses = new ArrayDeque<>();

    /// The most recent watches that the member canceled and the client has not. As with etcd, the client may still
    /// cancel them and wait for the response.
    final SequencedSet<Long> canceledIds = new LinkedHashSet<>();

    long nextId;

    long watcherBytes;
    /// Whether a request is being handled. The next one is requested once [#pendingResponses] is empty.
    boolean requestInProgress;
    /// The revision that must be dispatched before the pending progress request gets its response.
    long progressRevision = NO_PROGRESS;
    long progressDueNanos;
    /// Whether a [StoreRead] is in flight for this stream.
    boolean readInFlight;
    /// The large revision that is being sent. Nothing else is sent until it ends: its parts are one message, or
    /// fragments, which Go's client joins without regard to their watch.
    @Nullable
    Transfer transfer;
    /// Whether this stream is in the hub's catch-up queue.
    boolean queuedForCatchUp;
    boolean closed;

    WatchStream(WatchSink watchSink) {
        this.sink = watchSink;
    }

    /// Returns the estimated heap usage of this stream's watchers.
    public long watcherBytes() {
        return watcherBytes;
    }

    /// Returns whether any of its watchers has to catch up.
    public boolean isBehind() {
        return !unsynced.isEmpty() || transfer != null;
    }

    /// Queues the response with which the member cancels one of the watches.
    ///
    /// @param finalResponse the watch's final response
    void cancelWatch(Response finalResponse) {
        pendingResponses.add(finalResponse);
        canceledIds.add(finalResponse.watchId());
        if (canceledIds.size() > MAX_CANCELED_IDS) {
            canceledIds.removeFirst();
        }
    }

    /// Returns whether there is something to read from the store, and the client can take it.
    boolean canRead() {
        if (closed || readInFlight) {
            return false;
        }
        // The size of a part is unknown, and one that has been read cannot wait.
        return transfer != null
                ? sink.isReady() && sink.hasMemoryFor(WatchLimits.MAX_PART_BYTES, WatchLimits.MAX_PART_BYTES)
                : !unsynced.isEmpty() && canSendEvents();
    }

    /// Returns whether these events can be sent now.
    boolean canSend(Events events) {
        return canSendEvents() && hasMemoryFor(events);
    }

    private boolean hasMemoryFor(Events events) {
        return sink.hasMemoryFor(events.size(), events.firstRevisionSize());
    }

    /// Returns the first whole revisions of these events that can be sent now, which may be all or none.
    Events sendablePrefix(Events events) {
        if (!canSendEvents()) {
            return Events.NONE;
        }
        return hasMemoryFor(events) ? events : events.prefix(sink.maxPrefixBytes());
    }

    /// Returns whether events can be sent now.
    boolean canSendEvents() {
        return transfer == null && pendingResponses.isEmpty() && sink.isReady();
    }

    /// Sends pending responses while the transport is writable, and asks for the next request once all are sent.
    void flush() {
        while (!pendingResponses.isEmpty() && transfer == null && sink.isReady()) {
            sink.send(pendingResponses.remove());
        }
        if (pendingResponses.isEmpty() && requestInProgress) {
            requestInProgress = false;
            sink.requestNext();
        }
    }
}
