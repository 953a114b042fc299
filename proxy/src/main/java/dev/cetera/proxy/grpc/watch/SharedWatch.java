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
    private static final int MAX_QUEUED_RESPONSES = 4;

    private static final long UNKNOWN_REVISION = Long.MAX_VALUE;
    private static final Duration RESUME_DELAY = Duration.ofMillis(100);
    private static final WatchRequest PROGRESS_REQUEST = WatchRequest.newBuilder()
            .setProgressRequest(WatchProgressRequest.getDefaultInstance())
            .build();

    /// Makes clients recreate their watches with a fresh token, so that they get the member's own response.
    private static final Status NOT_RESUMED =
            Status.UNAVAILABLE.withDescription("grpcproxy: the member refused to resume a watch");

    final WatchKey key;

    private final WatchCoalescer coalescer;
    private final Set<Watcher> watchers = new LinkedHashSet<>();

    /// The buffered batches, keyed by last revision.
    private final TreeMap<Long, EventBatch> buffer = new TreeMap<>();

    /// The watchers waiting for the progress request in flight, and those that requested progress after it was sent.
    private final Set<Watcher> awaitingProgress = new LinkedHashSet<>();
    private final Set<Watcher> awaitingNextProgress = new LinkedHashSet<>();

    private long bufferBytes;
    private long firstRevision;
    private long nextRevision;

    /// A lower bound of the attached watchers' positions.
    private long lowestPosition = UNKNOWN_REVISION;

    /// The last revision of the latest spooled batch.
    private long lastSpooledRevision;

    private Attempt attempt;

    /// The header of the latest upstream response; null unless the member has confirmed the watch.
    private @Nullable ResponseHeader header;

    private boolean closed;

    /// @param startRevision the start revision, or 0 for the member's next revision
    SharedWatch(WatchCoalescer coalescer, WatchKey key, long startRevision) {
        this.coalescer = coalescer;
        this.key = key;
        this.firstRevision = startRevision <= 0 ? UNKNOWN_REVISION : startRevision;
        this.nextRevision = startRevision;
        this.attempt = new Attempt(startRevision, null);
    }

    long nextRevision() {
        return nextRevision;
    }

    boolean covers(Watcher watcher) {
        return watcher.position >= firstRevision;
    }

    boolean isEstablished() {
        return header != null;
    }

    /// Returns the first batch with an event at `position` or later, or null.
    @Nullable
    EventBatch batchAt(long position) {
        var entry = position >= nextRevision ? null : buffer.ceilingEntry(position);
        return entry == null ? null : entry.getValue();
    }

    void attach(Watcher watcher) {
        watcher.source = this;
        watchers.add(watcher);
        lowestPosition = Math.min(lowestPosition, watcher.position);
        if (header != null) {
            watcher.stream.confirmCreated(watcher, coalescer.header());
        }
        if (watcher.stream.awaitsProgress(watcher)) {
            requestProgress(watcher);
        }
    }

    /// Detaches a watcher, and closes the upstream watch if it was the last one.
    void detach(Watcher watcher) {
        watcher.source = null;
        watcher.pendingProgressRevision = 0; // valid only after this buffer's events have been sent
        watchers.remove(watcher);
        awaitingProgress.remove(watcher);
        awaitingNextProgress.remove(watcher);
        if (watchers.isEmpty() && !closed) {
            closed = true;
            attempt.call.cancel();
            coalescer.onWatchClosed(this, buffer.values());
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
            coalescer.thread.execute(this::startProgressRound); // so that the stream's other watchers join the round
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
            attempt.call.send(PROGRESS_REQUEST);
        }
    }

    /// Drops the oldest batch, and detaches the watchers that have not received it.
    void evictOldest() {
        var batch = buffer.pollFirstEntry().getValue();
        bufferBytes -= batch.heapBytes();
        coalescer.onBatchEvicted(batch);
        firstRevision = batch.lastRevision() + 1;
        if (lowestPosition < firstRevision) {
            lowestPosition = firstRevision;
            watchers.stream().filter(watcher -> !covers(watcher)).toList().forEach(this::detach);
        }
    }

    /// Repeats a progress request, and frees the files of spooled batches that every watcher has been given.
    void tick() {
        sendProgressRequest();
        if (lastSpooledRevision >= firstRevision
                && watchers.stream().allMatch(watcher -> watcher.position > lastSpooledRevision)) {
            while (!buffer.isEmpty() && buffer.firstKey() <= lastSpooledRevision) {
                evictOldest();
            }
        }
    }

    private void receive(UpstreamResponse upstreamResponse) {
        var response = upstreamResponse.parsed();
        coalescer.observeHeader(response.getHeader());
        if (response.getCanceled() || (response.getCreated() && response.getWatchId() < 0)) {
            onCanceled(response);
            return;
        }
        header = response.getHeader();
        if (response.getCreated()) {
            onCreated(response.getHeader());
        } else if (upstreamResponse.spooled() != null) {
            appendSpooled(upstreamResponse.spooled());
        } else if (response.getEventsCount() > 0) {
            append(response);
        } else {
            onProgress(response);
        }
    }

    private void onCreated(ResponseHeader createdHeader) {
        if (firstRevision == UNKNOWN_REVISION && nextRevision == 0) {
            firstRevision = createdHeader.getRevision() + 1;
            nextRevision = firstRevision;
        }
        boolean allCaughtUp = true;
        for (var watcher : watchers) {
            watcher.stream.confirmCreated(watcher, createdHeader);
            allCaughtUp &= watcher.position > createdHeader.getRevision();
        }
        sendProgressRequest();
        if (allCaughtUp) { // otherwise the member may still report the start revision as compacted
            coalescer.merge(this, 0);
        }
    }

    private void append(WatchResponse response) {
        // A resumed watch may start one revision early.
        var events = response.getEventsList();
        int duplicates = 0;
        while (duplicates < events.size() && events.get(duplicates).getKv().getModRevision() < nextRevision) {
            duplicates++;
        }
        if (duplicates < events.size()) {
            append(new HeapBatch(response.getHeader(), events.subList(duplicates, events.size()), coalescer.namespace));
        }
    }

    /// Repeated events stay in the batch. They are below the position of every watcher that reaches it.
    private void appendSpooled(SpooledBatch batch) {
        if (batch.lastRevision() >= nextRevision) {
            lastSpooledRevision = batch.lastRevision();
            append(batch);
        } else {
            batch.release();
        }
    }

    private void append(EventBatch batch) {
        lowestPosition = UNKNOWN_REVISION;
        for (var watcher : watchers) {
            skipTo(watcher, batch.firstRevision());
            lowestPosition = Math.min(lowestPosition, watcher.position);
            watcher.stream.enqueue(watcher);
        }
        nextRevision = batch.lastRevision() + 1;
        buffer.put(batch.lastRevision(), batch);
        bufferBytes += batch.heapBytes();
        coalescer.onBatchBuffered(this, batch, (long) batch.count() * (watchers.size() - 1));
        trim();
        if (!closed) {
            coalescer.merge(this, nextRevision);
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
        if (bufferBytes > coalescer.limits.watchBufferBytes() || coalescer.isOverBudget()) {
            coalescer.flush(); // lets every reading client advance before any is detached
            while (bufferBytes > coalescer.limits.watchBufferBytes() && buffer.size() > 1) {
                evictOldest();
            }
            coalescer.enforceBudget();
        }
    }

    private void onProgress(WatchResponse response) {
        long revision = response.getHeader().getRevision();
        if (response.getWatchId() >= 0) {
            for (var watcher : watchers) {
                skipTo(watcher, revision + 1);
                if (watcher.wantsProgress) {
                    watcher.progressDue = true;
                    watcher.stream.enqueue(watcher);
                }
            }
            nextRevision = Math.max(nextRevision, revision + 1);
            return;
        }
        for (var watcher : awaitingProgress) {
            watcher.pendingProgressRevision = revision;
            watcher.stream.enqueue(watcher);
        }
        awaitingProgress.clear();
        startProgressRound();
    }

    private void onCanceled(WatchResponse response) {
        long compactRevision = response.getCompactRevision();
        long startRevision = attempt.startRevision;
        var detached = List.copyOf(watchers);
        detached.forEach(this::detach);
        coalescer.observeHeader(
                response.getHeader().toBuilder().setRevision(compactRevision).build());
        for (var watcher : detached) {
            if (response.getCreated() && watcher.created) {
                watcher.stream.close(NOT_RESUMED);
            } else if (!watcher.ended
                    && compactRevision != 0
                    && watcher.position >= compactRevision
                    && watcher.position > startRevision) {
                coalescer.assignUpstreamWatch(watcher); // only the shared start revision was compacted
            } else {
                watcher.stream.end(watcher, response);
            }
        }
    }

    private void onStreamFailure(Status status) {
        header = null;
        if (Upstream.isConnectionLoss(status)) {
            coalescer.thread.schedule(this::resume, RESUME_DELAY);
        } else {
            List.copyOf(watchers).forEach(watcher -> watcher.stream.close(status));
        }
    }

    private void resume() {
        if (!closed) {
            attempt = new Attempt(coalescer.startRevision(nextRevision), attempt.call);
        }
    }

    /// One upstream stream of the watch.
    private final class Attempt implements Upstream.StreamObserver<UpstreamResponse> {
        private final long startRevision;
        private final StreamCall<WatchRequest, UpstreamResponse> call;

        Attempt(long startRevision, @Nullable StreamCall<?, ?> failedStream) {
            this.startRevision = startRevision;
            this.call = coalescer.upstream.open(
                    coalescer.upstreamMethod, key.credentials().settings(), failedStream, coalescer.thread, this);
        }

        @Override
        public void onOpen() {
            call.send(WatchRequest.newBuilder()
                    .setCreateRequest(key.createRequest(startRevision))
                    .build());
            call.request(MAX_QUEUED_RESPONSES);
        }

        @Override
        public void onMessage(UpstreamResponse response) {
            if (!closed) {
                receive(response);
                call.request(1);
            } else if (response.spooled() != null) {
                response.spooled().release();
            }
        }

        @Override
        public void onClose(Status status) {
            if (!closed) {
                onStreamFailure(status);
            }
        }
    }
}
