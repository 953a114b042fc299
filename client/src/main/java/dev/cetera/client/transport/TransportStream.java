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
    private static final int MAX_REPLAYED = 1024;
    private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(25);

    private final Transport transport;
    private final MethodDescriptor<Q, A> method;
    private final CallSettings settings;
    private final Listener<Q, A> listener;
    private final @Nullable Endpoint avoided;
    private final AtomicBoolean finished = new AtomicBoolean();
    /// Serializes sending with cancellation, so that nothing is sent on a canceled call.
    private final ReentrantLock sending = new ReentrantLock();

    private final Runnable next = this::open;
    private final Runnable closing = this::close;

    private volatile @Nullable ClientCall<Q, A> call;
    private volatile @Nullable Endpoint endpoint;
    private volatile @Nullable ScheduledFuture<?> deadline;
    private volatile @Nullable CallFailure localFailure;

    /// The requests so far; null once the stream can no longer move to another endpoint.
    @GuardedBy("sending")
    private @Nullable List<Q> replay = new ArrayList<>();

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
            @Nullable Endpoint avoided,
            Listener<Q, A> listener) {
        this.transport = transport;
        this.method = method;
        this.settings = settings;
        this.avoided = avoided;
        this.listener = listener;
    }

    void start() {
        var timeout = settings.timeout();
        if (timeout != null) {
            deadline = transport.schedule(() -> end(transport.expired(settings.endpoint(), true)), timeout.toNanos());
        }
        transport.executor().execute(next);
    }

    @Override
    public void send(Q message) {
        sending.lock();
        try {
            var running = call;
            if (replay != null && running != null && replay.size() >= MAX_REPLAYED) {
                replay = null;
            } else if (replay != null && attempts > 0) {
                replay.add(message);
            }
            if (running != null && localFailure == null && !finished.get()) {
                running.sendMessage(message);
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
            var running = call;
            if (running != null && localFailure == null && !finished.get()) {
                running.halfClose();
            }
        } finally {
            sending.unlock();
        }
    }

    @Override
    public void request(int count) {
        @Nullable ClientCall<Q, A> running;
        sending.lock();
        try {
            if (replay != null && attempts > 0) {
                demand += count;
            }
            running = call;
        } finally {
            sending.unlock();
        }
        if (running != null && !finished.get()) {
            running.request(count);
        }
    }

    @Override
    public void cancel() {
        end(Failures.canceled(true));
    }

    @Nullable
    Endpoint endpoint() {
        return endpoint;
    }

    private void close() {
        end(Failures.CLOSED);
    }

    private void end(CallFailure failure) {
        @Nullable ClientCall<Q, A> running;
        sending.lock();
        try {
            localFailure = failure;
            running = call;
            if (running != null) {
                running.cancel(failure.text(), null);
            }
        } finally {
            sending.unlock();
        }
        if (running == null) {
            finish(failure);
        }
    }

    private void open() {
        if (finished.get()) {
            return;
        }
        if (transport.closed()) {
            finish(Failures.CLOSED);
            return;
        }
        var chosen = transport.pick(settings.endpoint(), endpoint == null ? avoided : endpoint);
        if (chosen == null) {
            transport.balancer().whenReady(next, () -> transport.pick(settings.endpoint(), null) != null);
            return;
        }
        endpoint = chosen;
        if (!transport.needsToken(method)) {
            open(chosen, AuthTokenCache.NONE);
            return;
        }
        var unused = transport.tokens().current(null).whenComplete((token, failure) -> {
            if (failure == null) {
                open(chosen, token);
            } else {
                var loginFailure = Transport.failureOf(failure);
                finish(
                        loginFailure != null
                                ? loginFailure
                                : new CallFailure(Status.UNKNOWN.withCause(failure), CallFailure.Origin.REMOTE, false));
            }
        });
    }

    private void open(Endpoint chosen, String token) {
        if (finished.get()) {
            return;
        }
        Metadata headers;
        try {
            headers = transport.headers(settings, token);
        } catch (Throwable e) { // application code, which may throw undeclared checked exceptions
            finish(Failures.withoutMetadata(e));
            return;
        }
        var options = chosen.options()
                .withExecutor(transport.executor())
                .withMaxInboundMessageSize(transport.settings().maxReceiveBytes());
        chosen.callBegins(closing);
        var responses = new ResponseListener(chosen, token);
        int attempt;
        try {
            attempt = startAttempt(chosen.newCall(method, options), responses, headers);
        } catch (Throwable e) { // gRPC will not close the call, so the listener must be notified here
            chosen.callEnds(closing);
            finish(transport.closed() ? Failures.CLOSED : Failures.notHandedOver(e));
            return;
        }
        if (transport.closed()) {
            finish(Failures.CLOSED); // gRPC never closes a call that starts after its event loop has stopped
            return;
        }
        if (attempt == 1) {
            listener.opened(this, chosen.address().text());
        }
        if (attempt > 0 && settings.endpoint() == null) {
            responses.monitor();
        }
    }

    /// Starts a call and replays what earlier attempts sent. Returns its number, or 0 if the stream has ended.
    private int startAttempt(ClientCall<Q, A> started, ResponseListener responses, Metadata headers) {
        sending.lock();
        try {
            started.start(responses, headers);
            call = started;
            var ended = localFailure;
            if (ended != null) {
                started.cancel(ended.text(), null);
                return 0;
            }
            if (replay != null) {
                replay.forEach(started::sendMessage);
            }
            if (halfClosed) {
                started.halfClose();
            }
            if (demand > 0) {
                started.request((int) Math.min(demand, Integer.MAX_VALUE));
            }
            return ++attempts;
        } finally {
            sending.unlock();
        }
    }

    /// Moves the stream to another endpoint if `target` rejected it and another may serve it. Returns whether it did.
    private boolean redirect(Endpoint target, Status status) {
        var availability = Availability.of(status);
        if (availability == null || !transport.monitor().covers(settings)) {
            return false;
        }
        transport.monitor().report(target, availability);
        boolean connected = transport.balancer().anyServing();
        // A learner may be the first endpoint to connect. A caller that requires a leader wants its error promptly.
        boolean connecting = availability == Availability.REJECTING
                && transport.balancer().endpoints().stream()
                        .anyMatch(other -> other.member().availability() != Availability.REJECTING);
        return (connected || connecting) && reopen(connected ? 0 : PAUSE_NANOS);
    }

    /// Schedules another attempt and returns true, unless the requests can no longer be replayed.
    private boolean reopen(long pauseNanos) {
        sending.lock();
        try {
            if (replay == null || localFailure != null || attempts >= UnaryCall.MAX_ATTEMPTS) {
                return false;
            }
            call = null;
        } finally {
            sending.unlock();
        }
        transport.afterPause(next, pauseNanos);
        return true;
    }

    private void finish(@Nullable CallFailure failure) {
        if (!finished.compareAndSet(false, true)) {
            return;
        }
        transport.balancer().forget(next);
        var timer = deadline;
        if (timer != null) {
            timer.cancel(false);
        }
        listener.closed(this, failure);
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
        void monitor() {
            transport.monitor().register(callee, this);
            if (closed || (responded && Requests.isTransfer(method))) {
                callee.member().calls.remove(this);
            } else if (transport.monitor().covers(settings)) {
                transport.monitor().probeIfDue(callee);
            }
        }

        @Override
        public boolean isRepeatable() {
            return true;
        }

        @Override
        public void evict() {
            sending.lock();
            try {
                var running = call;
                if (running != null && !closed && !(responded && Requests.isTransfer(method))) {
                    evicted = true;
                    running.cancel(Failures.EVICTED.getDescription(), null);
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
                    replay = null;
                }
            } finally {
                sending.unlock();
            }
            if (Requests.isTransfer(method)) {
                callee.member().calls.remove(this);
            }
            return responded;
        }

        @Override
        public void onHeaders(Metadata headers) {
            callee.heard();
        }

        @Override
        public void onMessage(A message) {
            callee.heard();
            if (responded || acceptFirstResponse()) {
                listener.message(TransportStream.this, message);
            }
        }

        @Override
        public void onClose(Status received, Metadata trailers) {
            var status = evicted ? Failures.EVICTED : Failures.named(received);
            closed = true;
            callee.member().calls.remove(this);
            callee.callEnds(closing);
            var own = localFailure;
            if (own != null) {
                finish(own);
            } else if (transport.closed()) {
                finish(Failures.CLOSED);
            } else if (status.isOk()) {
                finish(null);
            } else if (!(evicted ? reopen(0) : redirect(callee, status))) {
                var failure = MessageSizeErrors.received(status, true);
                if (failure.isStaleToken()) {
                    transport.refuse(token);
                }
                finish(failure);
            }
        }
    }
}
