package dev.cetera.client.transport;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cetera.client.call.CallFailure;
import dev.cetera.client.call.CallSettings;
import dev.cetera.client.call.StreamCall;
import dev.cetera.client.transport.MemberState.Availability;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/// A [StreamCall] with all its attempts. Thread-safe; its lock serializes sending and cancellation.
final class TransportStream<Q, A> implements StreamCall<Q, A> {
    /// The requests that are kept until the first response, to be replayed if the stream has to move before then.
    private static final int MAX_REPLAYED_REQUESTS = 1024;
    private static final long BACKOFF_NANOS = TimeUnit.MILLISECONDS.toNanos(25);

    private final Transport transport;
    private final MethodDescriptor<Q, A> method;
    private final CallSettings settings;
    private final Listener<Q, A> listener;
    private final @Nullable Endpoint avoidedEndpoint;
    private final AtomicBoolean finished = new AtomicBoolean();
    /// Serializes sending with cancellation, so that nothing is sent on a canceled call.
    private final ReentrantLock sending = new ReentrantLock();

    private final Runnable openTask = this::open;
    private final Runnable closeTask = this::close;

    private volatile @Nullable ClientCall<Q, A> call;
    private volatile @Nullable Endpoint endpoint;
    private volatile @Nullable ScheduledFuture<?> deadlineTask;
    private volatile @Nullable CallFailure localFailure;

    /// The requests so far; null once the stream can no longer move to another endpoint.
    @GuardedBy("sending")
    private @Nullable List<Q> replayBuffer = new ArrayList<>();

    /// The number of responses requested while the stream could still move.
    @GuardedBy("sending")
    private long demand;

    @GuardedBy("sending")
    private boolean halfClosed;

    @GuardedBy("sending")
    private int attempts;

    TransportStream(
            Transport transport,
            MethodDescriptor<Q, A> method,
            CallSettings settings,
            @Nullable Endpoint avoidedEndpoint,
            Listener<Q, A> listener) {
        this.transport = transport;
        this.method = method;
        this.settings = settings;
        this.avoidedEndpoint = avoidedEndpoint;
        this.listener = listener;
    }

    void start() {
        transport.onCallStart(closeTask);
        var timeout = settings.timeout();
        if (timeout != null) {
            deadlineTask = transport.schedule(
                    () -> abort(transport.deadlineFailure(settings.endpoint(), true)), timeout.toNanos());
        }
        transport.executor().execute(openTask);
    }

    @Override
    public void send(Q message) {
        sending.lock();
        try {
            var currentCall = call;
            if (replayBuffer != null && currentCall != null && replayBuffer.size() >= MAX_REPLAYED_REQUESTS) {
                replayBuffer = null;
            } else if (replayBuffer != null && attempts > 0) {
                replayBuffer.add(message);
            }
            if (currentCall != null && localFailure == null && !finished.get()) {
                currentCall.sendMessage(message);
            }
        } finally {
            sending.unlock();
        }
    }

    @Override
    public void halfClose() {
        sending.lock();
        try {
            halfClosed = attempts > 0;
            var currentCall = call;
            if (currentCall != null && localFailure == null && !finished.get()) {
                currentCall.halfClose();
            }
        } finally {
            sending.unlock();
        }
    }

    @Override
    public void request(int count) {
        @Nullable ClientCall<Q, A> currentCall;
        sending.lock();
        try {
            if (replayBuffer != null && attempts > 0) {
                demand += count;
            }
            currentCall = call;
        } finally {
            sending.unlock();
        }
        if (currentCall != null && !finished.get()) {
            currentCall.request(count);
        }
    }

    @Override
    public void cancel() {
        abort(Failures.canceled(true));
    }

    @Nullable
    Endpoint endpoint() {
        return endpoint;
    }

    private void close() {
        abort(Failures.CLOSED);
    }

    private void abort(CallFailure failure) {
        @Nullable ClientCall<Q, A> currentCall;
        sending.lock();
        try {
            localFailure = failure;
            currentCall = call;
            if (currentCall != null) {
                currentCall.cancel(failure.text(), null);
            }
        } finally {
            sending.unlock();
        }
        if (currentCall == null) {
            finish(failure);
        }
    }

    private void open() {
        if (finished.get()) {
            return;
        }
        if (transport.isClosed()) {
            finish(Failures.CLOSED);
            return;
        }
        var target = transport.pick(settings.endpoint(), endpoint == null ? avoidedEndpoint : endpoint);
        if (target == null) {
            transport.balancer().whenReady(openTask, () -> transport.pick(settings.endpoint(), null) != null);
            return;
        }
        endpoint = target;
        if (!transport.needsToken(method)) {
            open(target, AuthTokenCache.NONE);
            return;
        }
        var unused = transport.tokens().getToken(null).whenComplete((token, failure) -> {
            if (failure == null) {
                open(target, token);
            } else {
                var loginFailure = Transport.failureOf(failure);
                finish(
                        loginFailure != null
                                ? loginFailure
                                : new CallFailure(Status.UNKNOWN.withCause(failure), CallFailure.Origin.REMOTE, false));
            }
        });
    }

    private void open(Endpoint target, String token) {
        if (finished.get()) {
            return;
        }
        Metadata headers;
        try {
            headers = transport.headers(settings, token);
        } catch (Throwable e) { // application code, which may throw undeclared checked exceptions
            finish(Failures.metadataFailed(e));
            return;
        }
        // The monitor moves streams between endpoints itself, and an application's own token may have expired.
        boolean hasOwnToken = token.isEmpty()
                && (headers.keys().contains("token") || headers.keys().contains("authorization"));
        if (transport.monitor().canFailOver(settings) || hasOwnToken) {
            headers.discardAll(LeaderMonitor.FAILOVER);
        }
        var options = target.options()
                .withExecutor(transport.executor())
                .withMaxInboundMessageSize(transport.config().maxReceiveBytes());
        target.onCallStart(closeTask);
        var responseListener = new ResponseListener(target, token);
        int attempt;
        try {
            attempt = startAttempt(target.newCall(method, options), responseListener, headers);
        } catch (Throwable e) { // gRPC will not close the call, so the listener must be notified here
            target.onCallEnd(closeTask);
            finish(transport.isClosed() ? Failures.CLOSED : Failures.startFailed(e));
            return;
        }
        if (transport.balancer().isClosed()) {
            finish(Failures.CLOSED); // gRPC never closes a call that starts after its event loop has stopped
            return;
        }
        if (attempt == 1) {
            listener.onOpen(this, target.address().text());
        }
        if (attempt > 0 && settings.endpoint() == null) {
            responseListener.registerWithMonitor();
        }
    }

    /// Starts a call and replays what earlier attempts sent. Returns its number, or 0 if the stream has ended.
    private int startAttempt(ClientCall<Q, A> newCall, ResponseListener responseListener, Metadata headers) {
        sending.lock();
        try {
            newCall.start(responseListener, headers);
            call = newCall;
            var failure = localFailure;
            if (failure != null) {
                newCall.cancel(failure.text(), null);
                return 0;
            }
            if (replayBuffer != null) {
                replayBuffer.forEach(newCall::sendMessage);
            }
            if (halfClosed) {
                newCall.halfClose();
            }
            if (demand > 0) {
                newCall.request((int) Math.min(demand, Integer.MAX_VALUE));
            }
            return ++attempts;
        } finally {
            sending.unlock();
        }
    }

    /// Moves the stream to another endpoint if `target` rejected it and another may serve it. Returns whether it did.
    private boolean redirect(Endpoint target, Status status) {
        var availability = Availability.of(status);
        if (availability == null || !transport.monitor().canFailOver(settings)) {
            return false;
        }
        transport.monitor().report(target, availability);
        boolean connected = transport.balancer().anyServing();
        // A learner may be the first endpoint to connect. A caller that requires a leader wants its error promptly.
        boolean connecting = availability == Availability.REJECTING
                && transport.balancer().endpoints().stream()
                        .anyMatch(other -> other.member().availability() != Availability.REJECTING);
        return (connected || connecting) && reopen(connected ? 0 : BACKOFF_NANOS);
    }

    /// Schedules another attempt and returns true, unless the requests can no longer be replayed.
    private boolean reopen(long delayNanos) {
        sending.lock();
        try {
            if (replayBuffer == null || localFailure != null || attempts >= UnaryCall.MAX_ATTEMPTS) {
                return false;
            }
            call = null;
        } finally {
            sending.unlock();
        }
        transport.runAfterDelay(openTask, delayNanos);
        return true;
    }

    private void finish(@Nullable CallFailure failure) {
        if (!finished.compareAndSet(false, true)) {
            return;
        }
        transport.onCallEnd(closeTask);
        transport.balancer().removeWaiter(openTask);
        var task = deadlineTask;
        if (task != null) {
            task.cancel(false);
        }
        listener.onClose(this, failure);
    }

    private final class ResponseListener extends ClientCall.Listener<A> implements MemberState.Evictable {
        private final Endpoint callee;
        private final String token;
        private volatile boolean responded;
        private volatile boolean evicted;
        private volatile boolean closed;

        ResponseListener(Endpoint callee, String token) {
            this.callee = callee;
            this.token = token;
        }

        /// Makes the stream evictable. Streams do not require a leader by default, so a probe checks for one.
        void registerWithMonitor() {
            transport.monitor().register(callee, this);
            if (closed || (responded && Requests.isFiniteTransfer(method))) {
                callee.member().calls.remove(this);
            } else if (transport.monitor().canFailOver(settings)) {
                transport.monitor().probeIfDue(callee);
            }
        }

        @Override
        public boolean isRetryable() {
            return true;
        }

        @Override
        public void evict() {
            sending.lock();
            try {
                var currentCall = call;
                if (currentCall != null && !closed && !(responded && Requests.isFiniteTransfer(method))) {
                    evicted = true;
                    call = null; // gRPC throws if a request follows the cancellation
                    currentCall.cancel(Failures.EVICTED.getDescription(), null);
                }
            } finally {
                sending.unlock();
            }
        }

        /// Commits the stream to this member, unless it has been evicted and is about to move.
        private boolean acceptFirstResponse() {
            sending.lock();
            try {
                if (!evicted) {
                    responded = true;
                    replayBuffer = null;
                }
            } finally {
                sending.unlock();
            }
            if (Requests.isFiniteTransfer(method)) {
                callee.member().calls.remove(this);
            }
            return responded;
        }

        @Override
        public void onHeaders(Metadata headers) {
            callee.recordResponse();
        }

        @Override
        public void onMessage(A message) {
            callee.recordResponse();
            if (responded || acceptFirstResponse()) {
                listener.onMessage(TransportStream.this, message);
            }
        }

        @Override
        public void onClose(Status rawStatus, Metadata trailers) {
            var status = evicted ? Failures.EVICTED : Failures.normalize(rawStatus);
            closed = true;
            callee.member().calls.remove(this);
            callee.onCallEnd(closeTask);
            var localError = localFailure;
            if (localError != null) {
                finish(localError);
            } else if (transport.isClosed()) {
                finish(Failures.CLOSED);
            } else if (status.isOk()) {
                finish(null);
            } else if (!(evicted ? reopen(0) : redirect(callee, status))) {
                if (status.getCode() == Status.Code.UNAVAILABLE) {
                    callee.redialer().check();
                }
                var failure = MessageSizeErrors.fromStatus(status, true);
                if (failure.isStaleToken()) {
                    transport.invalidateToken(token);
                }
                finish(failure.of(method, callee.address().text()));
            }
        }
    }
}
