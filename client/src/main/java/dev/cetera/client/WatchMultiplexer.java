package dev.cetera.client;

import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.WatchCancelRequest;
import dev.cetera.api.etcdserverpb.WatchGrpc;
import dev.cetera.api.etcdserverpb.WatchProgressRequest;
import dev.cetera.api.etcdserverpb.WatchRequest;
import dev.cetera.api.etcdserverpb.WatchResponse;
import dev.cetera.api.mvccpb.Event;
import dev.cetera.client.call.CallFailure;
import dev.cetera.client.call.StreamCall;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// Multiplexes over one stream all watches of a client that use the same metadata. When the stream breaks, a new one is
/// opened on another member and every watch resumes from its next revision. Watches are created one at a time, because
/// the member assigns their IDs and only the order matches responses to requests; through a proxy, even the order would
/// not.
///
/// Confined to its serial executor, except for the methods that submit work to it.
final class WatchMultiplexer {
    private static final long INITIAL_BACKOFF_NANOS = TimeUnit.MILLISECONDS.toNanos(1);
    private static final long MAX_BACKOFF_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
    /// The backoff after a failure that is likely to recur: a rejected token, an overloaded member, or a response
    /// that did not fit in memory.
    private static final long LONG_BACKOFF_NANOS = TimeUnit.MILLISECONDS.toNanos(500);
    /// The errors of etcd 3.4 and later for a token that predates a change of users or roles, or the enabling of
    /// authentication.
    private static final List<String> STALE_TOKEN_ERRORS =
            List.of("etcdserver: revision of auth store is old", Refusal.USER_EMPTY.text());

    /// The watch ID in the response to a progress request.
    private static final long BROADCAST_WATCH_ID = -1;

    /// The responses that are requested in advance while they are small. Requesting each after the last would take
    /// three thread switches for it.
    private static final int READ_AHEAD = 32;

    private static final int SMALL_RESPONSE_BYTES = 64 << 10;

    private final CallInvoker calls;
    private final SerialExecutor serial;
    private final HistoryCheck history;

    private final Set<Watcher> watchers = new LinkedHashSet<>();
    private final Map<Long, Watcher> watchersById = new HashMap<>();
    private final Deque<Watcher> pendingCreates = new ArrayDeque<>();
    private @Nullable Watcher watcherBeingCreated;
    private @Nullable StreamCall<WatchRequest, WatchResponse> stream;
    private @Nullable StreamCall<?, ?> failedStream;
    private boolean isStreamOpen;
    private boolean hasStreamResponded;
    /// A progress request waits until all watches are created, so that its response reaches them too.
    private boolean progressRequested;

    private long idleSinceNanos;
    private boolean isIdleCheckScheduled;
    private boolean isBackingOff;
    private boolean closed;
    private long backoffNanos = INITIAL_BACKOFF_NANOS;

    WatchMultiplexer(CallInvoker calls) {
        this.calls = calls;
        this.serial = new SerialExecutor(calls.transport().executor());
        this.history = new HistoryCheck(calls, serial);
    }

    void add(Watcher watcher) {
        serial.execute(() -> {
            if (closed) {
                watcher.end(new ClosedException(EtcdException.Fate.NOT_APPLIED));
            } else if (!watcher.isReleased()) {
                watchers.add(watcher);
                enqueueCreate(watcher);
            }
        });
    }

    void remove(Watcher watcher) {
        serial.execute(() -> {
            if (watchers.remove(watcher)) {
                pendingCreates.remove(watcher);
                cancelWatch(watcher);
                closeWhenIdle();
            }
        });
    }

    /// Resumes a paused watch whose consumer has caught up.
    void resume(Watcher watcher) {
        serial.execute(() -> {
            if (watchers.contains(watcher)
                    && watcher.id() < 0
                    && watcher != watcherBeingCreated
                    && !pendingCreates.contains(watcher)) {
                enqueueCreate(watcher);
            }
        });
    }

    void requestProgress() {
        serial.execute(() -> {
            progressRequested = true;
            sendNextRequest();
        });
    }

    /// Returns the executor on which application code does not delay other watches.
    Executor executor() {
        return calls.transport().executor();
    }

    void close() {
        serial.execute(() -> {
            closed = true;
            terminateAll(new ClosedException(EtcdException.Fate.NOT_APPLIED));
            if (stream != null) {
                stream.cancel();
            }
        });
    }

    // Serial executor only

    /// Ends the stream once it has had no watch for a while. A lock's waiters would otherwise open one each.
    private void closeWhenIdle() {
        if (watchers.isEmpty() && stream != null) {
            idleSinceNanos = System.nanoTime();
            if (!isIdleCheckScheduled) {
                scheduleIdleCheck(CallInvoker.IDLE_STREAM_NANOS);
            }
        }
    }

    private void scheduleIdleCheck(long delayNanos) {
        isIdleCheckScheduled = true;
        var unused = calls.transport().schedule(() -> serial.execute(this::checkIdle), delayNanos);
    }

    private void checkIdle() {
        isIdleCheckScheduled = false;
        if (watchers.isEmpty() && stream != null) {
            long remainingNanos = idleSinceNanos + CallInvoker.IDLE_STREAM_NANOS - System.nanoTime();
            if (remainingNanos > 0) {
                scheduleIdleCheck(remainingNanos);
            } else {
                stream.cancel();
            }
        }
    }

    private void enqueueCreate(Watcher watcher) {
        pendingCreates.add(watcher);
        if (stream == null) {
            if (!isBackingOff) {
                stream = calls.redirectable().open(WatchGrpc.getWatchMethod(), failedStream, new ResponseListener());
            }
        } else {
            sendNextRequest();
        }
    }

    private void sendNextRequest() {
        if (!isStreamOpen || watcherBeingCreated != null || stream == null) {
            return;
        }
        var next = pendingCreates.poll();
        if (next != null) {
            watcherBeingCreated = next;
            stream.send(WatchRequest.newBuilder()
                    .setCreateRequest(next.createRequest())
                    .build());
        } else if (progressRequested) {
            progressRequested = false;
            stream.send(WatchRequest.newBuilder()
                    .setProgressRequest(WatchProgressRequest.getDefaultInstance())
                    .build());
        }
    }

    private void cancelWatch(Watcher watcher) {
        long id = watcher.id();
        if (id >= 0 && watchersById.remove(id, watcher)) {
            watcher.detach();
            cancelOnMember(id);
        }
    }

    private void cancelOnMember(long id) {
        if (stream != null && isStreamOpen) {
            stream.send(WatchRequest.newBuilder()
                    .setCancelRequest(WatchCancelRequest.newBuilder().setWatchId(id))
                    .build());
        }
    }

    private void message(WatchResponse response) {
        backoffNanos = INITIAL_BACKOFF_NANOS;
        var header = Protos.header(response.getHeader());
        if (!hasStreamResponded || history.isOtherCluster(header)) {
            verifyHistory(header);
            hasStreamResponded = true;
        }
        history.record(header);
        if (response.getCreated()) {
            handleCreated(response);
            return;
        }
        if (response.getWatchId() == BROADCAST_WATCH_ID && !response.getCanceled()) {
            for (var progressWatcher : List.copyOf(watchersById.values())) {
                if (progressWatcher.onRequestedProgress(header)) {
                    pause(progressWatcher);
                }
            }
            return;
        }
        var watcher = watchersById.get(response.getWatchId());
        if (watcher == null) {
            return; // the response was in flight when the watch was canceled
        }
        if (response.getCanceled()) {
            watchersById.remove(response.getWatchId());
            watcher.detach();
            handleCanceled(watcher, response);
            return;
        }
        boolean isQueueFull;
        if (response.getEventsCount() > 0 || response.getFragment()) {
            var events = response.getEventsList().stream()
                    .map(WatchMultiplexer::toWatchEvent)
                    .toList();
            if (!response.getFragment() && watcher.seesAllEvents()) {
                history.record(events.get(events.size() - 1));
            }
            isQueueFull = watcher.receive(header, events, response.getSerializedSize(), response.getFragment());
        } else {
            isQueueFull = watcher.onProgress(header);
        }
        if (isQueueFull) {
            pause(watcher);
        }
    }

    /// Ends the watches of earlier streams if their revisions mean nothing at this one.
    private void verifyHistory(Header header) {
        var resumed = watchers.stream().filter(Watcher::hasBeenCreated).toList();
        if (resumed.isEmpty()) {
            history.clear();
            return;
        }
        history.verify(header, resumed.get(0).firstKey(), cause -> {
            for (var watcher : resumed) {
                if (watchers.contains(watcher)) {
                    pendingCreates.remove(watcher);
                    cancelWatch(watcher);
                    terminate(watcher, cause);
                }
            }
        });
    }

    /// Cancels a watch on the member until its consumer has caught up.
    private void pause(Watcher watcher) {
        cancelWatch(watcher);
        if (watcher.resumeIfCaughtUp()) {
            enqueueCreate(watcher);
        }
    }

    private void handleCreated(WatchResponse response) {
        var watcher = watcherBeingCreated;
        watcherBeingCreated = null;
        if (watcher != null) {
            if (response.getCanceled() || response.getWatchId() < 0) {
                if (watchers.contains(watcher)) {
                    handleCanceled(watcher, response);
                }
            } else if (watchers.contains(watcher)) {
                watchersById.put(response.getWatchId(), watcher);
                watcher.created(response.getWatchId(), Protos.header(response.getHeader()));
            } else {
                cancelOnMember(response.getWatchId()); // closed while it was being created
            }
        }
        sendNextRequest();
    }

    /// Handles the cancellation of a watch by the member.
    private void handleCanceled(Watcher watcher, WatchResponse response) {
        var reason = response.getCancelReason(); // the error text follows a gRPC status prefix
        if (response.getCompactRevision() != 0) {
            terminate(
                    watcher,
                    new CompactedException(response.getCompactRevision(), Protos.header(response.getHeader())));
        } else if (isTokenRejection(watcher, reason)) {
            // A new stream is needed to send a new token.
            pendingCreates.add(watcher);
            backoffNanos = LONG_BACKOFF_NANOS;
            if (stream != null) {
                calls.transport().renewToken();
                stream.cancel();
            }
        } else if (reason.isEmpty()) {
            terminate(watcher, new RefusedException(Refusal.FUTURE_REVISION));
        } else {
            terminate(watcher, new RefusedException(Code.FAILED_PRECONDITION, reason));
        }
    }

    /// Returns whether a watch may have been rejected only because of the token of its stream.
    private boolean isTokenRejection(Watcher watcher, String reason) {
        return reason.endsWith(Refusal.INVALID_TOKEN.text())
                || (calls.transport().hasCredentials()
                        && (STALE_TOKEN_ERRORS.stream().anyMatch(reason::endsWith)
                                || (reason.endsWith(Refusal.PERMISSION_DENIED.text()) && watcher.recordDenial())));
    }

    private void terminate(Watcher watcher, EtcdException cause) {
        watchers.remove(watcher);
        watcher.end(cause);
        closeWhenIdle();
    }

    private void terminateAll(EtcdException cause) {
        pendingCreates.clear();
        watchersById.clear();
        watcherBeingCreated = null;
        for (var watcher : new ArrayList<>(watchers)) {
            watcher.detach();
            terminate(watcher, cause);
        }
    }

    @SuppressWarnings("ReferenceEquality") // compares stream identity
    private void handleClose(StreamCall<?, ?> closedStream, @Nullable CallFailure failure) {
        if (stream != closedStream) {
            return;
        }
        stream = null;
        isStreamOpen = false;
        hasStreamResponded = false;
        failedStream = closedStream;
        watcherBeingCreated = null;
        watchersById.clear();
        pendingCreates.clear();
        if (failure != null && isPermanent(failure)) {
            terminateAll(EtcdException.from(failure));
            return;
        }
        for (var watcher : watchers) {
            watcher.onStreamClosed();
            if (!watcher.isPaused()) {
                pendingCreates.add(watcher);
            }
        }
        if (failure != null
                && (failure.status().getCause() instanceof Error // a response did not fit in memory
                        || failure.text().equals(Refusal.TOO_MANY_REQUESTS.text()))) {
            backoffNanos = LONG_BACKOFF_NANOS;
        }
        isBackingOff = true;
        long delayNanos = backoffNanos;
        backoffNanos = Math.min(backoffNanos * 5 / 4 + 1, MAX_BACKOFF_NANOS);
        calls.transport().runAfterDelay(() -> serial.execute(this::reopen), delayNanos);
    }

    private void reopen() {
        isBackingOff = false;
        if (stream == null && !pendingCreates.isEmpty() && !closed) {
            stream = calls.redirectable().open(WatchGrpc.getWatchMethod(), failedStream, new ResponseListener());
        }
    }

    /// Returns whether a new stream would fail in the same way. Failures of a member or its connection are not final.
    private static boolean isPermanent(CallFailure failure) {
        return switch (failure.origin()) {
            case CANCELED, DEADLINE -> false; // initiated by this multiplexer
            case CLOSED, LIMIT -> true;
            case REMOTE -> isPermanentRejection(failure);
        };
    }

    private static boolean isPermanentRejection(CallFailure failure) {
        var cause = EtcdException.from(failure);
        return switch (cause.code()) {
            case UNAUTHENTICATED -> !cause.text().equals(Refusal.INVALID_TOKEN.text());
            case RESOURCE_EXHAUSTED -> !cause.mayPass();
            case PERMISSION_DENIED, INVALID_ARGUMENT, FAILED_PRECONDITION, UNIMPLEMENTED, NOT_FOUND, OUT_OF_RANGE ->
                true;
            default -> false;
        };
    }

    private static WatchEvent toWatchEvent(Event event) {
        return new WatchEvent(
                event.getType() == Event.EventType.DELETE ? WatchEvent.Kind.DELETE : WatchEvent.Kind.PUT,
                Protos.keyValue(event.getKv()),
                event.hasPrevKv() ? Optional.of(Protos.keyValue(event.getPrevKv())) : Optional.empty());
    }

    @SuppressWarnings("ReferenceEquality") // compares stream identity
    private final class ResponseListener implements StreamCall.Listener<WatchRequest, WatchResponse> {
        // Serial executor only
        private int requested = 1;
        private boolean hasFailed;

        /// Handles a response and requests more. If handling fails, it cancels the stream and ignores its other
        /// responses, so that the watches resume and receive the lost events again.
        private void receive(StreamCall<?, ?> sourceStream, WatchResponse response) {
            try {
                message(response);
                int target = response.getSerializedSize() <= SMALL_RESPONSE_BYTES ? READ_AHEAD : 1;
                if (--requested <= target / 2) {
                    sourceStream.request(target - requested);
                    requested = target;
                }
            } catch (Throwable e) {
                hasFailed = true;
                backoffNanos = LONG_BACKOFF_NANOS;
                sourceStream.cancel();
                throw e;
            }
        }

        @Override
        public void onOpen(StreamCall<WatchRequest, WatchResponse> openedStream, String endpoint) {
            openedStream.request(1);
            serial.execute(() -> {
                if (stream == openedStream) {
                    isStreamOpen = true;
                    if (watchers.isEmpty()) {
                        openedStream.cancel();
                    } else {
                        sendNextRequest();
                    }
                }
            });
        }

        @Override
        public void onMessage(StreamCall<WatchRequest, WatchResponse> sourceStream, WatchResponse response) {
            serial.executeHereIfIdle(() -> {
                if (stream == sourceStream && !hasFailed) {
                    receive(sourceStream, response);
                }
            });
        }

        @Override
        public void onClose(StreamCall<WatchRequest, WatchResponse> closedStream, @Nullable CallFailure failure) {
            serial.execute(() -> handleClose(closedStream, failure));
        }
    }
}
