package dev.cetera.proxy.grpc.watch;

import dev.cetera.api.etcdserverpb.ResponseHeader;
import dev.cetera.api.etcdserverpb.WatchProgressRequest;
import dev.cetera.api.etcdserverpb.WatchRequest;
import dev.cetera.api.etcdserverpb.WatchResponse;
import dev.cetera.client.call.StreamCall;
import dev.cetera.proxy.grpc.call.Upstream;
import io.grpc.Status;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// One upstream watch, its recent events, and the watchers that read them. It has its own upstream stream, so that a
/// progress response applies to exactly this watch. After a connection loss it resumes, on another member if possible.
///
/// Invariant: the buffer holds every matching event from its first revision up to, but excluding, its next revision,
/// and no attached watcher's position is below the first revision. A watcher that falls further behind is detached.
/// Confined to the coalescer's thread.
final class SharedWatch {
    /// The history retained for resuming clients even if no attached watcher needs it.
    private static final long HISTORY_BYTES = 64 << 10;

    /// The maximum number of upstream responses queued on the thread.
    private static final int WINDOW = 4;

    private static final long UNKNOWN = Long.MAX_VALUE;
    private static final Duration RESUME_DELAY = Duration.ofMillis(100);
    private static final WatchRequest PROGRESS = WatchRequest.newBuilder()
            .setProgressRequest(WatchProgressRequest.getDefaultInstance())
            .build();

    /// Makes clients recreate their watches with a fresh token, so that they get the member's own response.
    private static final Status NOT_RESUMED =
            Status.UNAVAILABLE.withDescription("grpcproxy: the member refused to resume a watch");

    final WatchKey key;

    private final WatchCoalescer hub;
    private final Set<Watcher> watchers = new LinkedHashSet<>();

    /// The buffered batches, keyed by last revision.
    private final TreeMap<Long, EventBatch> buffer = new TreeMap<>();

    /// The watchers waiting for the progress request in flight, and those that requested progress after it was sent.
    private final Set<Watcher> awaitingProgress = new LinkedHashSet<>();
    private final Set<Watcher> awaitingNextProgress = new LinkedHashSet<>();

    private long bufferBytes;
    private long from;
    private long next;

    /// A lower bound of the attached watchers' positions.
    private long lowestPosition = UNKNOWN;

    /// The last revision of the latest spooled batch.
    private long spooledThrough;

    private Attempt attempt;

    /// The header of the latest upstream response; null unless the member has confirmed the watch.
    private @Nullable ResponseHeader header;

    private boolean closed;

    /// @param start the start revision, or 0 for the member's next revision
    SharedWatch(WatchCoalescer hub, WatchKey key, long start) {
        this.hub = hub;
        this.key = key;
        this.from = start <= 0 ? UNKNOWN : start;
        this.next = start;
        this.attempt = new Attempt(start, null);
    }

    long next() {
        return next;
    }

    boolean covers(Watcher watcher) {
        return watcher.position >= from;
    }

    boolean isEstablished() {
        return header != null;
    }

    /// Returns the first batch with an event at `position` or later, or null.
    @Nullable
    EventBatch batchAt(long position) {
        var entry = position >= next ? null : buffer.ceilingEntry(position);
        return entry == null ? null : entry.getValue();
    }

    void attach(Watcher watcher) {
        watcher.source = this;
        watchers.add(watcher);
        lowestPosition = Math.min(lowestPosition, watcher.position);
        if (header != null) {
            watcher.stream.confirm(watcher, hub.header());
        }
        if (watcher.stream.awaitsProgress(watcher)) {
            requestProgress(watcher);
        }
    }

    /// Detaches a watcher, and closes the upstream watch if it was the last one.
    void detach(Watcher watcher) {
        watcher.source = null;
        watcher.progressArrived = 0; // valid only after this buffer's events have been sent
        watchers.remove(watcher);
        awaitingProgress.remove(watcher);
        awaitingNextProgress.remove(watcher);
        if (watchers.isEmpty() && !closed) {
            closed = true;
            attempt.call.cancel();
            hub.closed(this, buffer.values());
            buffer.clear();
        }
    }

    /// Moves every watcher whose position `other` covers to `other`. Returns whether no watcher is left.
    boolean mergeInto(SharedWatch other) {
        for (var watcher : List.copyOf(watchers)) {
            if (other.covers(watcher)) {
                detach(watcher);
                other.attach(watcher);
            }
        }
        return closed;
    }

    void requestProgress(Watcher watcher) {
        awaitingNextProgress.add(watcher);
        if (awaitingProgress.isEmpty()) {
            hub.thread.execute(this::startProgressRound); // so that the stream's other watchers join the round
            awaitingProgress.add(watcher);
        }
    }

    private void startProgressRound() {
        awaitingProgress.addAll(awaitingNextProgress);
        awaitingNextProgress.clear();
        sendProgressRequest();
    }

    /// Sends a progress request if a watcher awaits one. Also called periodically, because etcd drops a request
    /// that arrives while its watcher is catching up.
    private void sendProgressRequest() {
        if (header != null && !closed && !(awaitingProgress.isEmpty() && awaitingNextProgress.isEmpty())) {
            attempt.call.send(PROGRESS);
        }
    }

    /// Drops the oldest batch, and detaches the watchers that have not received it.
    void evictOldest() {
        var batch = buffer.pollFirstEntry().getValue();
        bufferBytes -= batch.heapBytes();
        hub.evicted(batch);
        from = batch.lastRevision() + 1;
        if (lowestPosition < from) {
            lowestPosition = from;
            watchers.stream().filter(watcher -> !covers(watcher)).toList().forEach(this::detach);
        }
    }

    /// Repeats a progress request, and frees the files of spooled batches that every watcher has been given.
    void tick() {
        sendProgressRequest();
        if (spooledThrough >= from && watchers.stream().allMatch(watcher -> watcher.position > spooledThrough)) {
            while (!buffer.isEmpty() && buffer.firstKey() <= spooledThrough) {
                evictOldest();
            }
        }
    }

    private void receive(UpstreamResponse received) {
        var response = received.parsed();
        hub.observe(response.getHeader());
        if (response.getCanceled() || (response.getCreated() && response.getWatchId() < 0)) {
            canceled(response);
            return;
        }
        header = response.getHeader();
        if (response.getCreated()) {
            created(response.getHeader());
        } else if (received.spooled() != null) {
            appendSpooled(received.spooled());
        } else if (response.getEventsCount() > 0) {
            append(response);
        } else {
            progress(response);
        }
    }

    private void created(ResponseHeader current) {
        if (from == UNKNOWN && next == 0) {
            from = current.getRevision() + 1;
            next = from;
        }
        boolean live = true;
        for (var watcher : watchers) {
            watcher.stream.confirm(watcher, current);
            live &= watcher.position > current.getRevision();
        }
        sendProgressRequest();
        if (live) { // otherwise the member may still report the start revision as compacted
            hub.merge(this, 0);
        }
    }

    private void append(WatchResponse response) {
        // A resumed watch may start one revision early.
        var events = response.getEventsList();
        int seen = 0;
        while (seen < events.size() && events.get(seen).getKv().getModRevision() < next) {
            seen++;
        }
        if (seen < events.size()) {
            append(new HeapBatch(response.getHeader(), events.subList(seen, events.size()), hub.namespace));
        }
    }

    /// Repeated events stay in the batch. They are below the position of every watcher that reaches it.
    private void appendSpooled(SpooledBatch batch) {
        if (batch.lastRevision() >= next) {
            spooledThrough = batch.lastRevision();
            append(batch);
        }
    }

    private void append(EventBatch batch) {
        lowestPosition = UNKNOWN;
        for (var watcher : watchers) {
            skipTo(watcher, batch.firstRevision());
            lowestPosition = Math.min(lowestPosition, watcher.position);
            watcher.stream.enqueue(watcher);
        }
        next = batch.lastRevision() + 1;
        buffer.put(batch.lastRevision(), batch);
        bufferBytes += batch.heapBytes();
        hub.buffered(this, batch, (long) batch.count() * (watchers.size() - 1));
        trim();
        if (!closed) {
            hub.merge(this, next);
        }
    }

    /// Advances a caught-up watcher past revisions without events, so that compacting them does not cancel it.
    private void skipTo(Watcher watcher, long revision) {
        if (watcher.position < revision && batchAt(watcher.position) == null) {
            watcher.position = revision;
        }
    }

    private void trim() {
        while (bufferBytes > HISTORY_BYTES && !buffer.isEmpty() && buffer.firstKey() < lowestPosition) {
            evictOldest();
        }
        if (bufferBytes > hub.limits.watchBufferBytes() || hub.isOverBudget()) {
            hub.flush(); // lets every reading client advance before any is detached
            while (bufferBytes > hub.limits.watchBufferBytes() && buffer.size() > 1) {
                evictOldest();
            }
            hub.enforceBudget();
        }
    }

    private void progress(WatchResponse response) {
        long revision = response.getHeader().getRevision();
        if (response.getWatchId() >= 0) {
            for (var watcher : watchers) {
                skipTo(watcher, revision + 1);
                if (watcher.wantsProgress) {
                    watcher.progressDue = true;
                    watcher.stream.enqueue(watcher);
                }
            }
            next = Math.max(next, revision + 1);
            return;
        }
        for (var watcher : awaitingProgress) {
            watcher.progressArrived = revision;
            watcher.stream.enqueue(watcher);
        }
        awaitingProgress.clear();
        startProgressRound();
    }

    private void canceled(WatchResponse response) {
        long compacted = response.getCompactRevision();
        long start = attempt.start;
        var affected = List.copyOf(watchers);
        affected.forEach(this::detach);
        hub.observe(response.getHeader().toBuilder().setRevision(compacted).build());
        for (var watcher : affected) {
            if (response.getCreated() && watcher.created) {
                watcher.stream.close(NOT_RESUMED);
            } else if (!watcher.ended && compacted != 0 && watcher.position >= compacted && watcher.position > start) {
                hub.place(watcher); // only the shared start revision was compacted
            } else {
                watcher.stream.end(watcher, response);
            }
        }
    }

    private void failed(Status status) {
        header = null;
        if (Upstream.isConnectionLoss(status)) {
            hub.thread.schedule(this::resume, RESUME_DELAY);
        } else {
            List.copyOf(watchers).forEach(watcher -> watcher.stream.close(status));
        }
    }

    private void resume() {
        if (!closed) {
            attempt = new Attempt(hub.startRevision(next), attempt.call);
        }
    }

    /// One upstream stream of the watch.
    private final class Attempt implements Upstream.StreamObserver<UpstreamResponse> {
        private final long start;
        private final StreamCall<WatchRequest, UpstreamResponse> call;

        Attempt(long start, @Nullable StreamCall<?, ?> failed) {
            this.start = start;
            this.call = hub.upstream.open(hub.upstreamMethod, key.credentials().settings(), failed, hub.thread, this);
        }

        @Override
        public void opened() {
            call.send(WatchRequest.newBuilder()
                    .setCreateRequest(key.request(start))
                    .build());
            call.request(WINDOW);
        }

        @Override
        public void message(UpstreamResponse response) {
            if (!closed) {
                receive(response);
                call.request(1);
            }
        }

        @Override
        public void closed(Status status) {
            if (!closed) {
                failed(status);
            }
        }
    }
}
