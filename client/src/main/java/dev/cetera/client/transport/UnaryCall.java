package dev.cetera.client.transport;

import dev.cetera.client.call.CallFailure;
import dev.cetera.client.call.CallSettings;
import dev.cetera.client.call.RetryPolicy;
import dev.cetera.client.transport.MemberState.Availability;
import io.grpc.ClientCall;
import io.grpc.ClientStreamTracer;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.util.Objects;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/// One unary request and its attempts. An attempt goes to the next connected endpoint, or waits for one. A failed
/// attempt is retried as [RetryPolicy] allows, up to [#MAX_ATTEMPTS] attempts, with a pause each time a majority of the
/// endpoints has been tried. A stream tracer detects an attempt whose headers were never written, after which even a
/// write is retried.
///
/// With a choice of members, an attempt requires a leader, so that a member without one rejects it at admission and it
/// can go to another. When no member has a leader, the request is sent without that requirement.
///
/// Attempts are sequential, so their fields are confined to the current attempt. `finished` resolves the race between
/// completion, the deadline, cancellation and the closing of the client.
final class UnaryCall<Q, A> {
    static final int MAX_ATTEMPTS = 100;
    private static final int MAX_LOGINS = 3;
    private static final long PAUSE_MILLIS = 25;

    private final Transport transport;
    private final MethodDescriptor<Q, A> method;
    private final Q request;
    private final RetryPolicy retryPolicy;
    private final CallSettings settings;
    private final UnaryCallFuture<A, ?> reply;
    private final long beganNanos = System.nanoTime();
    private final AtomicBoolean finished = new AtomicBoolean();
    private final Runnable next = this::attempt;

    /// The current attempt, or null. An attempt that has ended must not be canceled, because the event loop of a
    /// closed client rejects tasks.
    private volatile @Nullable ClientCall<Q, A> call;

    private volatile @Nullable ScheduledFuture<?> deadline;
    private volatile @Nullable Endpoint endpoint;
    /// Whether any completed attempt may have been sent.
    private boolean everSent;
    /// Whether an attempt with an unknown outcome has been followed by another.
    private boolean inDoubt;
    /// Whether a member may have received the request, or still may: `everSent` is true or an attempt is in flight.
    ///
    /// Invariant: a request that has failed as not sent is never sent. An attempt sets this field, then reads
    /// `finished`, and starts only if that is false. A thread that ends the call sets `finished`, then reads this
    /// field. At least one of them sees the other's write. It is a single field because an attempt could end
    /// between the reads of two.
    private volatile boolean mayHaveArrived;
    /// Whether the attempt has been passed to gRPC completely. Canceling it earlier would make the sending thread fail.
    private volatile boolean handedOver;
    private final AtomicInteger attempts = new AtomicInteger();
    /// When the current attempt started. No member can have received it earlier.
    private long sentNanos;
    private int logins;
    /// Whether the current attempt requires a leader although the caller did not ask for that.
    private boolean addedLeaderRequirement;
    /// When a member first rejected an attempt for lack of a leader; null if none has.
    private @Nullable Long leaderlessNanos;
    private @Nullable String usedToken;
    private @Nullable String refusedToken;

    UnaryCall(
            Transport transport,
            MethodDescriptor<Q, A> method,
            Q request,
            RetryPolicy retryPolicy,
            CallSettings settings,
            UnaryCallFuture<A, ?> reply) {
        this.transport = transport;
        this.method = method;
        this.request = request;
        this.retryPolicy = retryPolicy;
        this.settings = settings;
        this.reply = reply;
    }

    void start() {
        var timeout = settings.timeout();
        if (timeout != null) {
            deadline = transport.schedule(() -> fail(transport.expired(settings.endpoint(), false)), timeout.toNanos());
        }
        attempt();
    }

    void cancel() {
        fail(Failures.canceled(false));
    }

    private void attempt() {
        if (finished.get()) {
            return;
        }
        if (transport.closed()) {
            fail(Failures.CLOSED);
            return;
        }
        var chosen = transport.pick(settings.endpoint(), endpoint);
        if (chosen == null) {
            transport.balancer().whenReady(next, () -> transport.pick(settings.endpoint(), null) != null);
            return;
        }
        var monitor = transport.monitor();
        boolean seeksLeader = seeksLeader();
        if (seeksLeader && monitor.awaitsElection(chosen) && !isRepeatable()) {
            pause();
            return;
        }
        endpoint = chosen;
        if (seeksLeader && Requests.writesThenWaits(method) && chosen.member().isServing()) {
            var context = Context.current(); // carries the caller's gRPC deadline
            monitor.probe(chosen, leaderless -> context.run(leaderless ? next : () -> authenticateAndSend(chosen)));
        } else {
            authenticateAndSend(chosen);
        }
    }

    /// Whether the call still avoids members without a leader. The time limit covers an endpoint whose probes succeed
    /// while it rejects calls, such as a proxy.
    private boolean seeksLeader() {
        return transport.monitor().covers(settings)
                && (leaderlessNanos == null || System.nanoTime() - leaderlessNanos < LeaderMonitor.ELECTION_NANOS);
    }

    private boolean isRepeatable() {
        return retryPolicy == RetryPolicy.ALWAYS || Requests.isReadOnly(request);
    }

    private void pause() {
        long nanos = TimeUnit.MICROSECONDS.toNanos(
                PAUSE_MILLIS * ThreadLocalRandom.current().nextInt(900, 1101));
        transport.afterPause(next, nanos);
    }

    private void authenticateAndSend(Endpoint chosen) {
        if (!transport.needsToken(method)) {
            send(chosen, AuthTokenCache.NONE);
            return;
        }
        var unused = transport.tokens().current(refusedToken).whenComplete((token, failure) -> {
            if (failure == null) {
                send(chosen, token);
            } else {
                var loginFailure = Transport.failureOf(failure);
                // The failure's `sent` flag describes the login, not this request.
                fail(
                        loginFailure != null
                                ? new CallFailure(loginFailure.status(), loginFailure.origin(), false, inDoubt)
                                : new CallFailure(Status.UNKNOWN.withCause(failure), CallFailure.Origin.REMOTE, false));
            }
        });
    }

    private void send(Endpoint chosen, String token) {
        Metadata headers;
        try {
            headers = transport.headers(settings, token);
        } catch (Throwable e) { // application code, which may throw undeclared checked exceptions
            fail(Failures.withoutMetadata(e));
            return;
        }
        addedLeaderRequirement = seeksLeader()
                && chosen.member().isServing()
                && !Requests.writesThenWaits(method)
                && !headers.containsKey(LeaderMonitor.HAS_LEADER);
        if (addedLeaderRequirement) {
            headers.put(LeaderMonitor.HAS_LEADER, "true");
        }
        handedOver = false;
        mayHaveArrived = true;
        if (finished.get()) {
            return;
        }
        attempts.incrementAndGet();
        usedToken = token;
        sentNanos = System.nanoTime();
        var tracer = new HeadersTracer();
        var options = chosen.options()
                .withExecutor(transport.executor())
                .withMaxInboundMessageSize(transport.settings().maxReceiveBytes())
                .withStreamTracerFactory(tracer);
        var timeout = settings.timeout();
        if (timeout != null) {
            long left = timeout.toNanos() - (sentNanos - beganNanos);
            options = options.withDeadlineAfter(left, TimeUnit.NANOSECONDS);
        }
        chosen.callBegins(next);
        var listener = new ResponseListener(chosen, tracer);
        ClientCall<Q, A> started;
        boolean callStarted = false; // once started, gRPC calls onClose
        try {
            started = chosen.newCall(method, options);
            call = started;
            started.start(listener, headers);
            callStarted = true;
            started.request(2);
            started.sendMessage(request);
            started.halfClose();
        } catch (Throwable e) { // the caller would otherwise wait forever
            if (!callStarted) {
                chosen.callEnds(next);
            }
            fail(transport.closed() ? Failures.CLOSED : Failures.notHandedOver(e));
            return;
        }
        if (transport.closed()) {
            fail(Failures.CLOSED); // gRPC never closes a call that starts after its event loop has stopped
            return;
        }
        handedOver = true;
        if (finished.get()) {
            started.cancel("context canceled", null); // canceled while it was being sent
        } else if (transport.monitor().covers(settings)) {
            listener.monitor(started);
        }
    }

    /// Handles the end of one attempt.
    private void ended(Endpoint callee, Status status, boolean written, @Nullable A response) {
        boolean redirected = isForAnotherMember(callee, status);
        boolean sent = written && !redirected;
        // A request that timed out may still be queued for sending, although no headers were written yet.
        everSent |= sent || status.getCode() == Status.Code.DEADLINE_EXCEEDED;
        call = null;
        mayHaveArrived = everSent;
        if (status.isOk()) {
            if (response == null) {
                fail(new CallFailure(
                        Status.INTERNAL.withDescription("unary call completed without a response message"),
                        CallFailure.Origin.REMOTE,
                        true));
            } else if (finished.compareAndSet(false, true)) {
                finish(callee, Status.Code.OK);
                reply.answered(response, sentNanos);
            }
            return;
        }
        var failure = MessageSizeErrors.received(status, everSent);
        if (finished.get()) {
            return;
        }
        if (transport.closed()) {
            fail(Failures.CLOSED);
        } else if (status.getCode() == Status.Code.DEADLINE_EXCEEDED && settings.timeout() != null) {
            fail(transport.expired(settings.endpoint(), true));
        } else if (transport.needsToken(method) && CallFailure.isStaleToken(failure.text()) && logins < MAX_LOGINS) {
            logins++;
            refusedToken = usedToken;
            attempt();
        } else if ((redirected || mayRepeat(status, sent)) && attempts.get() < MAX_ATTEMPTS) {
            inDoubt |= sent || status.getCode() == Status.Code.DEADLINE_EXCEEDED;
            if (attempts.get() % transport.balancer().quorum() == 0) {
                pause();
            } else {
                attempt();
            }
        } else {
            fail(inDoubt ? Failures.withEarlierAttemptInDoubt(failure) : failure);
        }
    }

    /// Returns whether the member rejected the call before executing it, and another endpoint may serve it. Reports
    /// such a member to the monitor.
    private boolean isForAnotherMember(Endpoint target, Status status) {
        var availability = Availability.of(status);
        if (availability == null || !transport.monitor().covers(settings)) {
            return availability == Availability.LEADERLESS && addedLeaderRequirement; // the endpoints have changed
        }
        transport.monitor().report(target, availability);
        if (availability == Availability.REJECTING) {
            return true;
        }
        if (leaderlessNanos == null) {
            leaderlessNanos = System.nanoTime();
        }
        return addedLeaderRequirement
                || (!Requests.writesThenWaits(method) && transport.balancer().anyServing());
    }

    private boolean mayRepeat(Status status, boolean sent) {
        boolean evicted = Objects.equals(status.getDescription(), Failures.EVICTED.getDescription());
        return switch (status.getCode()) {
            case UNAVAILABLE -> retryPolicy == RetryPolicy.ALWAYS || !sent || (evicted && isRepeatable());
            case DEADLINE_EXCEEDED -> retryPolicy == RetryPolicy.ALWAYS;
            // A cause indicates a local failure, such as a response that did not fit in memory.
            case CANCELLED -> retryPolicy == RetryPolicy.ALWAYS && status.getCause() == null;
            default -> false;
        };
    }

    /// Fails the call unless it has finished. The request counts as sent if `failure` or [#mayHaveArrived] says so.
    private void fail(CallFailure failure) {
        if (!finished.compareAndSet(false, true)) {
            return;
        }
        boolean sent = failure.sent() || mayHaveArrived;
        transport.balancer().forget(next);
        var running = call;
        if (running != null && handedOver) {
            running.cancel(failure.text(), null);
        }
        finish(endpoint, failure.status().getCode());
        reply.failed(new CallFailure(failure.status(), failure.origin(), sent, failure.inDoubt()));
    }

    private void finish(@Nullable Endpoint callee, Status.Code code) {
        var timer = deadline;
        if (timer != null) {
            timer.cancel(false);
        }
        transport
                .settings()
                .observer()
                .ended(
                        method.getFullMethodName(),
                        callee == null ? "" : callee.address().text(),
                        code.name(),
                        System.nanoTime() - beganNanos,
                        attempts.get());
    }

    /// Records whether the headers of an attempt were written to a connection.
    private static final class HeadersTracer extends ClientStreamTracer.Factory {
        private volatile boolean sent;

        @Override
        public ClientStreamTracer newClientStreamTracer(ClientStreamTracer.StreamInfo info, Metadata headers) {
            return new ClientStreamTracer() {
                @Override
                public void outboundHeaders() {
                    sent = true;
                }
            };
        }
    }

    /// Returns whether a status proves that the member responded. Timeouts, cancellations and connection failures
    /// are generated locally, and must not make a hung member appear alive. A member can return these codes too,
    /// but they are not counted.
    static boolean isMemberResponse(Status.Code code) {
        return code != Status.Code.UNAVAILABLE
                && code != Status.Code.DEADLINE_EXCEEDED
                && code != Status.Code.CANCELLED;
    }

    private final class ResponseListener extends ClientCall.Listener<A> implements MemberState.Evictable {
        private final Endpoint callee;
        private final int connection;
        private final HeadersTracer tracer;
        private @Nullable A response;
        private volatile @Nullable ClientCall<Q, A> monitored;
        private volatile boolean evicted;
        private volatile boolean closed;

        ResponseListener(Endpoint callee, HeadersTracer tracer) {
            this.callee = callee;
            this.connection = callee.connection();
            this.tracer = tracer;
        }

        /// Makes the attempt evictable. It must have been handed to gRPC completely.
        void monitor(ClientCall<Q, A> started) {
            monitored = started;
            transport.monitor().register(callee, this);
            if (closed) {
                callee.member().calls.remove(this);
            }
        }

        @Override
        public boolean isRepeatable() {
            return UnaryCall.this.isRepeatable();
        }

        @Override
        public void evict() {
            var running = monitored;
            if (running != null && !closed) {
                evicted = true;
                running.cancel(Failures.EVICTED.getDescription(), null);
            }
        }

        @Override
        public void onMessage(A message) {
            response = message;
        }

        @Override
        public void onClose(Status received, Metadata trailers) {
            closed = true;
            if (monitored != null) {
                callee.member().calls.remove(this);
            }
            var status = evicted && received.getCode() == Status.Code.CANCELLED
                    ? Failures.EVICTED
                    : Failures.named(received);
            if (isMemberResponse(status.getCode())) {
                callee.heard();
            }
            callee.callEnds(next);
            // A connection that the client closes may still flush a queued request.
            ended(callee, status, tracer.sent || evicted || callee.connection() != connection, response);
        }
    }
}
