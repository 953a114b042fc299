package dev.cetera.client;

import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.WatchCancelRequest;
import dev.cetera.api.etcdserverpb.WatchGrpc;
import dev.cetera.api.etcdserverpb.WatchProgressRequest;
import dev.cetera.api.etcdserverpb.WatchRequest;
import dev.cetera.api.etcdserverpb.WatchResponse;
import dev.cetera.api.mvccpb.Event;
import dev.cetera.client.transport.CallFailure;
import dev.cetera.client.transport.StreamCall;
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
    private static final long LAST_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
    /// The backoff after a failure that is likely to recur: a rejected token, an overloaded member, or a response
    /// that did not fit in memory.
    private static final long LONG_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(500);
    /// The errors of etcd 3.4 and later for a token that predates a change of users or roles, or the enabling of
    /// authentication.
    private static final List<String> OLD_TOKENS =
            List.of("etcdserver: revision of auth store is old", Refusal.USER_EMPTY.text());

    /// The watch ID in the response to a progress request.
    private static final long ALL_WATCHES = -1;

    private final CallInvoker calls;
    private final SerialExecutor serial;

    private final Set<Watcher> watchers = new LinkedHashSet<>();
    private final Map<Long, Watcher> byId = new HashMap<>();
    private final Deque<Watcher> wanted = new ArrayDeque<>();
    private @Nullable Watcher making;
    private @Nullable StreamCall<WatchRequest, WatchResponse> stream;
    private @Nullable StreamCall<?, ?> failed;
    private boolean open;
    /// A progress request waits until all watches are created, so that its response reaches them too.
    private boolean progressWanted;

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
                want(watcher);
            }
        });
    }

    void remove(Watcher watcher) {
        serial.execute(() -> {
            if (watchers.remove(watcher)) {
                wanted.remove(watcher);
                takeOff(watcher);
                if (watchers.isEmpty() && stream != null) {
                    stream.cancel();
                }
            }
        });
    }

    /// Resumes a paused watch whose consumer has caught up.
    void readmit(Watcher watcher) {
        serial.execute(() -> {
            if (watchers.contains(watcher) && watcher.id() < 0 && watcher != making && !wanted.contains(watcher)) {
                want(watcher);
            }
        });
    }

    void requestProgress() {
        serial.execute(() -> {
            progressWanted = true;
            makeNext();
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

    private void want(Watcher watcher) {
        wanted.add(watcher);
        if (stream == null) {
            if (!pausing) {
                stream = calls.open(WatchGrpc.getWatchMethod(), failed, new ResponseListener());
            }
        } else {
            makeNext();
        }
    }

    private void makeNext() {
        if (!open || making != null || stream == null) {
            return;
        }
        var next = wanted.poll();
        if (next != null) {
            making = next;
            stream.send(
                    WatchRequest.newBuilder().setCreateRequest(next.request()).build());
        } else if (progressWanted) {
            progressWanted = false;
            stream.send(WatchRequest.newBuilder()
                    .setProgressRequest(WatchProgressRequest.getDefaultInstance())
                    .build());
        }
    }

    private void takeOff(Watcher watcher) {
        long id = watcher.id();
        if (id >= 0 && byId.remove(id, watcher)) {
            watcher.forgotten();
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
    private void take(StreamCall<?, ?> from, WatchResponse answer) {
        try {
            message(answer);
            from.request(1);
        } catch (Throwable e) {
            pauseNanos = LONG_PAUSE_NANOS;
            from.cancel();
            throw e;
        }
    }

    private void message(WatchResponse answer) {
        pauseNanos = FIRST_PAUSE_NANOS;
        if (answer.getCreated()) {
            made(answer);
            return;
        }
        if (answer.getWatchId() == ALL_WATCHES && !answer.getCanceled()) {
            for (var each : List.copyOf(byId.values())) {
                if (each.requestedProgress(Protos.header(answer.getHeader()))) {
                    pause(each);
                }
            }
            return;
        }
        var watcher = byId.get(answer.getWatchId());
        if (watcher == null) {
            return; // the response was in flight when the watch was canceled
        }
        if (answer.getCanceled()) {
            byId.remove(answer.getWatchId());
            watcher.forgotten();
            canceled(watcher, answer);
            return;
        }
        var header = Protos.header(answer.getHeader());
        boolean full;
        if (answer.getEventsCount() > 0 || answer.getFragment()) {
            var events =
                    answer.getEventsList().stream().map(WatchMultiplexer::event).toList();
            full = watcher.take(header, events, answer.getSerializedSize(), answer.getFragment());
        } else {
            full = watcher.progress(header);
        }
        if (full) {
            pause(watcher);
        }
    }

    /// Cancels a watch on the member until its consumer has caught up.
    private void pause(Watcher watcher) {
        takeOff(watcher);
        if (watcher.caughtUpMeanwhile()) {
            want(watcher);
        }
    }

    private void made(WatchResponse answer) {
        var watcher = making;
        making = null;
        if (watcher != null) {
            if (answer.getCanceled() || answer.getWatchId() < 0) {
                if (watchers.contains(watcher)) {
                    canceled(watcher, answer);
                }
            } else if (watchers.contains(watcher)) {
                byId.put(answer.getWatchId(), watcher);
                watcher.created(answer.getWatchId(), Protos.header(answer.getHeader()));
            } else {
                cancelOnMember(answer.getWatchId()); // closed while it was being created
            }
        }
        makeNext();
    }

    /// Handles the cancellation of a watch by the member.
    private void canceled(Watcher watcher, WatchResponse answer) {
        var reason = answer.getCancelReason(); // the error text follows a gRPC status prefix
        if (answer.getCompactRevision() != 0) {
            end(watcher, new CompactedException(answer.getCompactRevision(), Protos.header(answer.getHeader())));
        } else if (isForItsToken(watcher, reason)) {
            // A new stream is needed to send a new token.
            wanted.add(watcher);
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
    private boolean isForItsToken(Watcher watcher, String reason) {
        return reason.endsWith(Refusal.INVALID_TOKEN.text())
                || (calls.transport().hasLogin()
                        && (OLD_TOKENS.stream().anyMatch(reason::endsWith)
                                || (reason.endsWith(Refusal.PERMISSION_DENIED.text())
                                        && watcher.mayBeDeniedForItsToken())));
    }

    private void end(Watcher watcher, EtcdException why) {
        watchers.remove(watcher);
        watcher.end(why);
    }

    private void endAll(EtcdException why) {
        wanted.clear();
        byId.clear();
        making = null;
        for (var watcher : new ArrayList<>(watchers)) {
            watcher.forgotten();
            end(watcher, why);
        }
    }

    private void ended(StreamCall<?, ?> gone, @Nullable CallFailure failure) {
        if (stream != gone) {
            return;
        }
        stream = null;
        open = false;
        failed = gone;
        making = null;
        byId.clear();
        wanted.clear();
        if (failure != null && isFinal(failure)) {
            endAll(EtcdException.from(failure));
            return;
        }
        for (var watcher : watchers) {
            watcher.forgotten();
            if (!watcher.heldBack()) {
                wanted.add(watcher);
            }
        }
        if (failure != null
                && (failure.status().getCause() instanceof Error // a response did not fit in memory
                        || failure.text().equals(Refusal.TOO_MANY_REQUESTS.text()))) {
            pauseNanos = LONG_PAUSE_NANOS;
        }
        pausing = true;
        long pause = pauseNanos;
        pauseNanos = Math.min(pauseNanos * 5 / 4 + 1, LAST_PAUSE_NANOS);
        calls.transport().afterPause(() -> serial.execute(this::openAgain), pause);
    }

    private void openAgain() {
        pausing = false;
        if (stream == null && !wanted.isEmpty() && !closed) {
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
        var why = EtcdException.from(failure);
        return switch (why.code()) {
            case UNAUTHENTICATED -> !why.text().equals(Refusal.INVALID_TOKEN.text());
            case RESOURCE_EXHAUSTED -> !why.mayPass();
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
                        makeNext();
                    }
                }
            });
        }

        @Override
        public void message(StreamCall<WatchRequest, WatchResponse> from, WatchResponse answer) {
            serial.execute(() -> {
                if (stream == from) {
                    take(from, answer);
                }
            });
        }

        @Override
        public void closed(StreamCall<WatchRequest, WatchResponse> gone, @Nullable CallFailure failure) {
            serial.execute(() -> ended(gone, failure));
        }
    }
}
