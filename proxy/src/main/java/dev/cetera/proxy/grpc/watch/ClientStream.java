package dev.cetera.proxy.grpc.watch;

import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.ResponseHeader;
import dev.cetera.api.etcdserverpb.WatchCreateRequest;
import dev.cetera.api.etcdserverpb.WatchRequest;
import dev.cetera.api.etcdserverpb.WatchResponse;
import dev.cetera.memory.UnsentBudget;
import dev.cetera.proxy.grpc.call.Credentials;
import dev.cetera.rpc.RequestParser;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.grpc.StatusException;
import java.io.InputStream;
import java.util.ArrayDeque;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/// One client's watch stream. It reads a request only after the previous one has been handled and while the client is
/// reading, so watches are confirmed in order and responses cannot accumulate.
///
/// The listener methods run on the event loop and only submit tasks. Everything else is confined to the coalescer's
/// thread.
final class ClientStream extends ServerCall.Listener<InputStream> {
    private static final long NO_WATCH_ID = -1;
    private static final String DUPLICATE_ID = "mvcc: duplicate watch ID provided on the WatchStream";
    private static final String TOO_MANY_WATCHERS =
            "rpc error: code = ResourceExhausted desc = grpcproxy: too many watchers; cancel some, or raise -Xmx";

    private final WatchCoalescer coalescer;
    private final ServerCall<InputStream, ByteString> call;
    private final Credentials credentials;
    private final ResponseWriter writer;
    private final Map<Long, Watcher> watchers = new LinkedHashMap<>();

    /// Watchers that may have something to send, served round-robin.
    private final Queue<Watcher> sendQueue = new ArrayDeque<>();

    /// The watchers that still await an upstream response to the current progress request.
    private final Set<Watcher> awaitingProgress = new HashSet<>();

    private boolean progressRequested;

    /// Whether another progress request arrived during the current one.
    private boolean progressRequestedAgain;

    private @Nullable Future<?> probe;
    private long nextId;
    private boolean requestHandled;
    private boolean closed;

    ClientStream(WatchCoalescer coalescer, ServerCall<InputStream, ByteString> call, Credentials credentials) {
        this.coalescer = coalescer;
        this.call = call;
        this.credentials = credentials;
        this.writer = new ResponseWriter(coalescer, call, () -> coalescer.markDirty(this));
    }

    @Override
    public void onMessage(InputStream message) {
        try {
            var request = RequestParser.parse(message, WatchRequest.parser(), coalescer.maxRequestBytes);
            coalescer.thread.execute(() -> handle(request));
        } catch (StatusException e) {
            coalescer.thread.execute(() -> close(e.getStatus()));
        }
    }

    @Override
    public void onCancel() {
        coalescer.thread.execute(this::release);
    }

    // Requests

    private void handle(WatchRequest request) {
        if (closed) {
            return;
        }
        switch (request.getRequestUnionCase()) {
            case CREATE_REQUEST -> {
                create(request.getCreateRequest());
                return;
            }
            case CANCEL_REQUEST -> {
                var watcher = watchers.get(request.getCancelRequest().getWatchId());
                if (watcher != null) {
                    end(watcher, response().setCanceled(true).build());
                }
            }
            case PROGRESS_REQUEST -> requestProgress();
            case REQUESTUNION_NOT_SET -> {}
        }
        acceptNextRequest();
    }

    private void acceptNextRequest() {
        requestHandled = true;
        coalescer.markDirty(this);
    }

    private void create(WatchCreateRequest request) {
        long id = request.getWatchId();
        if (id == 0) {
            while (watchers.containsKey(nextId)) {
                nextId++;
            }
            id = nextId;
        } else if (watchers.containsKey(id)) {
            reject(response().setCanceled(true).setCancelReason(DUPLICATE_ID));
            return;
        }
        var watcher = new Watcher(this, WatchKey.of(credentials, request, coalescer.namespace), id, request);
        if (coalescer.admit(watcher)) {
            watchers.put(id, watcher);
            probe = coalescer.create(watcher);
        } else {
            reject(response().setCanceled(true).setCancelReason(TOO_MANY_WATCHERS));
        }
    }

    private void reject(WatchResponse.Builder rejection) {
        writer.write(rejection.setWatchId(NO_WATCH_ID).setCreated(true).build());
        acceptNextRequest();
    }

    private WatchResponse.Builder response() {
        return WatchResponse.newBuilder().setHeader(coalescer.header());
    }

    /// Called when a member has established the watcher's upstream watch. Sends the `created` response, unless
    /// already sent.
    void confirmCreated(Watcher watcher, ResponseHeader header) {
        if (!watcher.created) {
            watcher.created = true;
            watcher.startAfter(header);
            if (watcher.id == nextId) {
                nextId++;
            }
            writer.write(WatchResponse.newBuilder()
                    .setHeader(Objects.requireNonNull(watcher.createdHeader))
                    .setWatchId(watcher.id)
                    .setCreated(true)
                    .build());
            writer.flush(); // some clients expect this response in a frame of its own
            acceptNextRequest();
        }
        enqueue(watcher);
    }

    /// Ends a watcher with a cancellation or rejection response.
    void end(Watcher watcher, WatchResponse response) {
        if (watcher.ended) {
            return;
        }
        watchers.remove(watcher.id);
        awaitingProgress.remove(watcher);
        coalescer.release(watcher);
        if (watcher.created) {
            writer.write(response.toBuilder().setWatchId(watcher.id).build());
            coalescer.markDirty(this);
        } else {
            reject(response.toBuilder());
        }
    }

    // Responses

    void enqueue(Watcher watcher) {
        if (!watcher.queued) {
            if (sendQueue.isEmpty()) {
                coalescer.markDirty(this);
            }
            watcher.queued = true;
            sendQueue.add(watcher);
        }
    }

    /// Sends as much as the client's window allows.
    void sendPending() {
        if (!closed && writer.isInTransfer() && coalescer.hasCapacityFor(this)) {
            writer.continueTransfer();
        }
        while (!closed && writer.isReady() && coalescer.hasCapacityFor(this)) {
            var watcher = sendQueue.poll();
            if (watcher == null) {
                if (progressRequested && awaitingProgress.isEmpty()) {
                    respondToProgressRequest();
                }
                break;
            }
            watcher.queued = false;
            if (!watcher.ended && watcher.created) {
                sendEvents(watcher);
            }
        }
        if (closed) {
            return;
        }
        writer.flush();
        if (requestHandled && writer.isReady()) {
            requestHandled = false;
            call.request(1);
        }
    }

    boolean isNextResponseSmall() {
        var watcher = sendQueue.peek();
        var batch = watcher == null || watcher.source == null ? null : watcher.source.batchAt(watcher.position);
        return !writer.isInTransfer() && (batch == null || batch.heapBytes() <= UnsentBudget.SMALL_BYTES);
    }

    private void sendEvents(Watcher watcher) {
        var source = watcher.source;
        if (source == null) {
            coalescer.assignUpstreamWatch(watcher);
            return;
        }
        var batch = source.batchAt(watcher.position);
        if (batch != null) {
            writer.write(batch, watcher);
            watcher.position = batch.lastRevision() + 1;
            watcher.reportedRevision = batch.lastRevision();
            if (watcher.position < source.nextRevision()) {
                enqueue(watcher);
                return;
            }
        }
        watcher.position = Math.max(watcher.position, source.nextRevision());
        if (watcher.progressDue) {
            watcher.progressDue = false;
            notifyProgress(watcher);
        }
        if (watcher.pendingProgressRevision != 0) {
            watcher.confirmedRevision = Math.max(watcher.confirmedRevision, watcher.pendingProgressRevision);
            watcher.pendingProgressRevision = 0;
            awaitingProgress.remove(watcher);
        }
    }

    // Progress

    private void requestProgress() {
        if (progressRequested) {
            progressRequestedAgain = true;
            return;
        }
        progressRequested = true;
        for (var watcher : watchers.values()) {
            if (watcher.created) {
                awaitingProgress.add(watcher);
                if (watcher.source != null) {
                    watcher.source.requestProgress(watcher);
                }
            }
        }
    }

    boolean awaitsProgress(Watcher watcher) {
        return awaitingProgress.contains(watcher);
    }

    /// Responds to the current progress request. A client applies a response without a watch ID to all its watches
    /// and resumes them after that revision, so one is sent only for a revision that every watcher has reached and
    /// none has passed. Otherwise each watcher gets its own notification.
    private void respondToProgressRequest() {
        var active =
                watchers.values().stream().filter(watcher -> watcher.created).toList();
        long commonRevision =
                active.stream().mapToLong(Watcher::completeRevision).min().orElse(0);
        if (commonRevision > 0
                && commonRevision <= coalescer.header().getRevision()
                && active.stream().allMatch(watcher -> watcher.reportedRevision <= commonRevision)) {
            writer.write(progress(NO_WATCH_ID, commonRevision));
            active.forEach(watcher -> watcher.reportedRevision = commonRevision);
        } else {
            active.forEach(this::notifyProgress);
        }
        progressRequested = false;
        if (progressRequestedAgain) {
            progressRequestedAgain = false;
            requestProgress();
            coalescer.markDirty(this);
        }
    }

    /// Sends a progress notification, unless the watcher is waiting for a future revision.
    private void notifyProgress(Watcher watcher) {
        long revision = watcher.completeRevision();
        if (revision > 0 && revision <= coalescer.header().getRevision()) {
            writer.write(progress(watcher.id, revision));
            watcher.reportedRevision = revision;
        }
    }

    private WatchResponse progress(long watchId, long revision) {
        return WatchResponse.newBuilder()
                .setHeader(coalescer.header().toBuilder().setRevision(revision))
                .setWatchId(watchId)
                .build();
    }

    // Termination

    void resetIfStalled() {
        writer.resetIfStalled();
    }

    void close(Status status) {
        if (!closed) {
            release();
            writer.close(status);
        }
    }

    private void release() {
        closed = true;
        if (probe != null) {
            probe.cancel(false);
        }
        List.copyOf(watchers.values()).forEach(coalescer::release);
        watchers.clear();
        sendQueue.clear();
        awaitingProgress.clear();
        writer.endTransfer();
        coalescer.removeStream(this);
    }
}
