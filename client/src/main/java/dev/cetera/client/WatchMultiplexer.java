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
    private static final long FIRST_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(1);
    private static final long MAX_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
    /// The backoff after a failure that is likely to recur: a rejected token, an overloaded member, or a response
    /// that did not fit in memory.
    private static final long LONG_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(500);
    /// The errors of etcd 3.4 and later for a token that predates a change of users or roles, or the enabling of
    /// authentication.
    private static final List<String> STALE_TOKEN_ERRORS =
            List.of("etcdserver: revision of auth store is old", Refusal.USER_EMPTY.text());

    /// The watch ID in the response to a progress request.
    private static final long ALL_WATCHES = -1;

    private final CallInvoker calls;
    private final SerialExecutor serial;

    private final Set<Watcher> watchers = new LinkedHashSet<>();
    private final Map<Long, Watcher> byId = new HashMap<>();
    private final Deque<Watcher> pendingCreates = new ArrayDeque<>();
    private @Nullable Watcher creating;
    private @Nullable StreamCall<WatchRequest, WatchResponse> stream;
    private @Nullable StreamCall<?, ?> failed;
    private boolean open;
    /// A progress request waits until all watches are created, so that its response reaches them too.
    private boolean progressRequested;

    private boolean pausing;
    private boolean closed;
    private long pauseNanos = FIRST_PAUSE_NANOS;

    WatchMultiplexer(CallInvoker calls) {
        this.calls = calls;
        this.serial = new SerialExecutor(calls.transport().executor());
    }

    void add(Watcher watcher) {
        serial.execute(() -> {
            if (closed) {
                watcher.end(new ClosedException(EtcdException.Fate.NOT_APPLIED));
            } else if (!watcher.released()) {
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
                if (watchers.isEmpty() && stream != null) {
                    stream.cancel();
                }
            }
        });
    }

    /// Resumes a paused watch whose consumer has caught up.
    void resume(Watcher watcher) {
        serial.execute(() -> {
            if (watchers.contains(watcher)
                    && watcher.id() < 0
                    && watcher != creating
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
            endAll(new ClosedException(EtcdException.Fate.NOT_APPLIED));
            if (stream != null) {
                stream.cancel();
            }
        });
    }

    // Serial executor only

    private void enqueueCreate(Watcher watcher) {
        pendingCreates.add(watcher);
        if (stream == null) {
            if (!pausing) {
                stream = calls.open(WatchGrpc.getWatchMethod(), failed, new ResponseListener());
            }
        } else {
            sendNextRequest();
        }
    }

    private void sendNextRequest() {
        if (!open || creating != null || stream == null) {
            return;
        }
        var next = pendingCreates.poll();
        if (next != null) {
            creating = next;
            stream.send(
                    WatchRequest.newBuilder().setCreateRequest(next.request()).build());
        } else if (progressRequested) {
            progressRequested = false;
            stream.send(WatchRequest.newBuilder()
                    .setProgressRequest(WatchProgressRequest.getDefaultInstance())
                    .build());
        }
    }

    private void cancelWatch(Watcher watcher) {
        long id = watcher.id();
        if (id >= 0 && byId.remove(id, watcher)) {
            watcher.detach();
            cancelOnMember(id);
        }
    }

    private void cancelOnMember(long id) {
        if (stream != null && open) {
            stream.send(WatchRequest.newBuilder()
                    .setCancelRequest(WatchCancelRequest.newBuilder().setWatchId(id))
                    .build());
        }
    }

    /// Handles a response and requests the next. If handling fails, it cancels the stream, so that the watches
    /// resume and receive the lost events again.
    private void receive(StreamCall<?, ?> from, WatchResponse response) {
        try {
            message(response);
            from.request(1);
        } catch (Throwable e) {
            pauseNanos = LONG_PAUSE_NANOS;
            from.cancel();
            throw e;
        }
    }

    private void message(WatchResponse response) {
        pauseNanos = FIRST_PAUSE_NANOS;
        if (response.getCreated()) {
            handleCreated(response);
            return;
        }
        if (response.getWatchId() == ALL_WATCHES && !response.getCanceled()) {
            for (var each : List.copyOf(byId.values())) {
                if (each.requestedProgress(Protos.header(response.getHeader()))) {
                    pause(each);
                }
            }
            return;
        }
        var watcher = byId.get(response.getWatchId());
        if (watcher == null) {
            return; // the response was in flight when the watch was canceled
        }
        if (response.getCanceled()) {
            byId.remove(response.getWatchId());
            watcher.detach();
            handleCanceled(watcher, response);
            return;
        }
        var header = Protos.header(response.getHeader());
        boolean full;
        if (response.getEventsCount() > 0 || response.getFragment()) {
            var events = response.getEventsList().stream()
                    .map(WatchMultiplexer::event)
                    .toList();
            full = watcher.receive(header, events, response.getSerializedSize(), response.getFragment());
        } else {
            full = watcher.progress(header);
        }
        if (full) {
            pause(watcher);
        }
    }

    /// Cancels a watch on the member until its consumer has caught up.
    private void pause(Watcher watcher) {
        cancelWatch(watcher);
        if (watcher.resumeIfCaughtUp()) {
            enqueueCreate(watcher);
        }
    }

    private void handleCreated(WatchResponse response) {
        var watcher = creating;
        creating = null;
        if (watcher != null) {
            if (response.getCanceled() || response.getWatchId() < 0) {
                if (watchers.contains(watcher)) {
                    handleCanceled(watcher, response);
                }
            } else if (watchers.contains(watcher)) {
                byId.put(response.getWatchId(), watcher);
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
            end(watcher, new CompactedException(response.getCompactRevision(), Protos.header(response.getHeader())));
        } else if (isTokenRejection(watcher, reason)) {
            // A new stream is needed to send a new token.
            pendingCreates.add(watcher);
            pauseNanos = LONG_PAUSE_NANOS;
            if (stream != null) {
                calls.transport().renewToken();
                stream.cancel();
            }
        } else if (reason.isEmpty()) {
            end(watcher, new RefusedException(Refusal.FUTURE_REVISION));
        } else {
            end(watcher, new RefusedException(Code.FAILED_PRECONDITION, reason));
        }
    }

    /// Returns whether a watch may have been rejected only because of the token of its stream.
    private boolean isTokenRejection(Watcher watcher, String reason) {
        return reason.endsWith(Refusal.INVALID_TOKEN.text())
                || (calls.transport().hasLogin()
                        && (STALE_TOKEN_ERRORS.stream().anyMatch(reason::endsWith)
                                || (reason.endsWith(Refusal.PERMISSION_DENIED.text()) && watcher.recordDenial())));
    }

    private void end(Watcher watcher, EtcdException cause) {
        watchers.remove(watcher);
        watcher.end(cause);
    }

    private void endAll(EtcdException cause) {
        pendingCreates.clear();
        byId.clear();
        creating = null;
        for (var watcher : new ArrayList<>(watchers)) {
            watcher.detach();
            end(watcher, cause);
        }
    }

    @SuppressWarnings("ReferenceEquality") // compares stream identity
    private void handleClose(StreamCall<?, ?> closedStream, @Nullable CallFailure failure) {
        if (stream != closedStream) {
            return;
        }
        stream = null;
        open = false;
        failed = closedStream;
        creating = null;
        byId.clear();
        pendingCreates.clear();
        if (failure != null && isFinal(failure)) {
            endAll(EtcdException.from(failure));
            return;
        }
        for (var watcher : watchers) {
            watcher.detach();
            if (!watcher.paused()) {
                pendingCreates.add(watcher);
            }
        }
        if (failure != null
                && (failure.status().getCause() instanceof Error // a response did not fit in memory
                        || failure.text().equals(Refusal.TOO_MANY_REQUESTS.text()))) {
            pauseNanos = LONG_PAUSE_NANOS;
        }
        pausing = true;
        long pause = pauseNanos;
        pauseNanos = Math.min(pauseNanos * 5 / 4 + 1, MAX_PAUSE_NANOS);
        calls.transport().afterPause(() -> serial.execute(this::reopen), pause);
    }

    private void reopen() {
        pausing = false;
        if (stream == null && !pendingCreates.isEmpty() && !closed) {
            stream = calls.open(WatchGrpc.getWatchMethod(), failed, new ResponseListener());
        }
    }

    /// Returns whether a new stream would fail in the same way. Failures of a member or its connection are not final.
    private static boolean isFinal(CallFailure failure) {
        return switch (failure.origin()) {
            case CANCELED, DEADLINE -> false; // initiated by this multiplexer
            case CLOSED, LIMIT -> true;
            case REMOTE -> isRefusal(failure);
        };
    }

    private static boolean isRefusal(CallFailure failure) {
        var cause = EtcdException.from(failure);
        return switch (cause.code()) {
            case UNAUTHENTICATED -> !cause.text().equals(Refusal.INVALID_TOKEN.text());
            case RESOURCE_EXHAUSTED -> !cause.mayPass();
            case PERMISSION_DENIED, INVALID_ARGUMENT, FAILED_PRECONDITION, UNIMPLEMENTED, NOT_FOUND, OUT_OF_RANGE ->
                true;
            default -> false;
        };
    }

    private static WatchEvent event(Event event) {
        return new WatchEvent(
                event.getType() == Event.EventType.DELETE ? WatchEvent.Kind.DELETE : WatchEvent.Kind.PUT,
                Protos.keyValue(event.getKv()),
                event.hasPrevKv() ? Optional.of(Protos.keyValue(event.getPrevKv())) : Optional.empty());
    }

    @SuppressWarnings("ReferenceEquality") // compares stream identity
    private final class ResponseListener implements StreamCall.Listener<WatchRequest, WatchResponse> {
        @Override
        public void opened(StreamCall<WatchRequest, WatchResponse> opened, String endpoint) {
            opened.request(1);
            serial.execute(() -> {
                if (stream == opened) {
                    open = true;
                    if (watchers.isEmpty()) {
                        opened.cancel();
                    } else {
                        sendNextRequest();
                    }
                }
            });
        }

        @Override
        public void message(StreamCall<WatchRequest, WatchResponse> from, WatchResponse response) {
            serial.execute(() -> {
                if (stream == from) {
                    receive(from, response);
                }
            });
        }

        @Override
        public void closed(StreamCall<WatchRequest, WatchResponse> closedStream, @Nullable CallFailure failure) {
            serial.execute(() -> handleClose(closedStream, failure));
        }
    }
}
