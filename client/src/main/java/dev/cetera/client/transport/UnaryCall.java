package dev.cetera.client.transport;

import com.google.common.util.concurrent.MoreExecutors;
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
    private static final int MAX_REAUTHENTICATIONS = 3;
    private static final long BACKOFF_MILLIS = 25;
    private static final Metadata.Key<String> TIMEOUT =
            Metadata.Key.of("grpc-timeout", Metadata.ASCII_STRING_MARSHALLER);
    private static final long MAX_TIMEOUT_VALUE = 99_999_999;

    private final Transport transport;
    private final MethodDescriptor<Q, A> method;
    private final Q request;
    private final RetryPolicy retryPolicy;
    private final CallSettings settings;
    private final UnaryCallFuture<A, ?> future;
    private final CallerExecutor callbacks;
    private final boolean mayGoToLeader = LeaderHint.takeRepeatable();
    private final long startNanos = System.nanoTime();
    private final AtomicBoolean finished = new AtomicBoolean();
    private final Runnable attemptTask = this::attempt;
    private final Runnable closeTask = this::close;

    /// The current attempt, or null. An attempt that has ended must not be canceled, because the event loop of a
    /// closed client rejects tasks.
    private volatile @Nullable ClientCall<Q, A> call;

    private volatile @Nullable ScheduledFuture<?> deadlineTask;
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
    private volatile boolean isPassedToGrpc;
    private final AtomicInteger attempts = new AtomicInteger();
    /// When the current attempt started. No member can have received it earlier.
    private long sentNanos;
    private int reauthentications;
    /// Whether the current attempt requires a leader although the caller did not ask for that.
    private boolean addedLeaderRequirement;
    /// When a member first rejected an attempt for lack of a leader; null if none has.
    private @Nullable Long leaderlessNanos;
    private @Nullable String usedToken;
    private @Nullable String rejectedToken;

    UnaryCall(
            Transport transport,
            MethodDescriptor<Q, A> method,
            Q request,
            RetryPolicy retryPolicy,
            CallSettings settings,
            UnaryCallFuture<A, ?> future) {
        this.transport = transport;
        this.method = method;
        this.request = request;
        this.retryPolicy = retryPolicy;
        this.settings = settings;
        this.future = future;
        this.callbacks = new CallerExecutor(transport.executor());
    }

    CallerExecutor callbacks() {
        return callbacks;
    }

    void start() {
        transport.onCallStart(closeTask);
        var timeout = settings.timeout();
        if (timeout != null) {
            deadlineTask = transport.schedule(
                    () -> fail(transport.deadlineFailure(settings.endpoint(), false)), timeout.toNanos());
        }
        attempt();
    }

    void cancel() {
        fail(Failures.canceled(false));
    }

    private void close() {
        fail(Failures.CLOSED);
    }

    private void attempt() {
        if (finished.get()) {
            return;
        }
        if (transport.isClosed()) {
            fail(Failures.CLOSED);
            return;
        }
        var hinted = mayGoToLeader && endpoint == null ? transport.leaderHint().pick() : null;
        var target = hinted != null ? hinted : transport.pick(settings.endpoint(), endpoint);
        if (target == null) {
            transport.balancer().whenReady(attemptTask, () -> transport.pick(settings.endpoint(), null) != null);
            return;
        }
        var monitor = transport.monitor();
        boolean prefersLeader = prefersLeader();
        if (prefersLeader && monitor.awaitsElection(target) && !isRetryable()) {
            retryAfterBackoff();
            return;
        }
        endpoint = target;
        if (prefersLeader && Requests.writesThenWaits(method) && target.member().isServing()) {
            var context = Context.current(); // carries the caller's gRPC deadline
            monitor.probe(
                    target, leaderless -> context.run(leaderless ? attemptTask : () -> authenticateAndSend(target)));
        } else {
            authenticateAndSend(target);
        }
    }

    /// Whether the call still avoids members without a leader. The time limit covers an endpoint whose probes succeed
    /// while it rejects calls, such as a proxy.
    private boolean prefersLeader() {
        return transport.monitor().canFailOver(settings)
                && (leaderlessNanos == null || System.nanoTime() - leaderlessNanos < LeaderMonitor.ELECTION_NANOS);
    }

    private boolean isRetryable() {
        return retryPolicy == RetryPolicy.ALWAYS || Requests.isReadOnly(request);
    }

    private void retryAfterBackoff() {
        long delayNanos = TimeUnit.MICROSECONDS.toNanos(
                BACKOFF_MILLIS * ThreadLocalRandom.current().nextInt(900, 1101));
        transport.runAfterDelay(attemptTask, delayNanos);
    }

    private void authenticateAndSend(Endpoint target) {
        if (!transport.needsToken(method)) {
            send(target, AuthTokenCache.NONE);
            return;
        }
        var unused = transport.tokens().getToken(rejectedToken).whenComplete((token, failure) -> {
            if (failure == null) {
                send(target, token);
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

    private void send(Endpoint target, String token) {
        Metadata headers;
        try {
            headers = transport.headers(settings, token);
        } catch (Throwable e) { // application code, which may throw undeclared checked exceptions
            fail(Failures.metadataFailed(e));
            return;
        }
        addedLeaderRequirement = prefersLeader()
                && target.member().isServing()
                && !Requests.writesThenWaits(method)
                && !headers.containsKey(LeaderMonitor.HAS_LEADER);
        if (addedLeaderRequirement) {
            headers.put(LeaderMonitor.HAS_LEADER, "true");
            headers.put(LeaderMonitor.FAILOVER, "true");
        }
        isPassedToGrpc = false;
        mayHaveArrived = true;
        if (finished.get()) {
            return;
        }
        attempts.incrementAndGet();
        usedToken = token;
        sentNanos = System.nanoTime();
        var tracer = new HeadersTracer();
        var options = target.options()
                .withExecutor(settings.isInline() ? MoreExecutors.directExecutor() : callbacks)
                .withMaxInboundMessageSize(transport.config().maxReceiveBytes())
                .withStreamTracerFactory(tracer);
        var timeout = settings.timeout();
        if (timeout != null) {
            long remainingNanos = timeout.toNanos() - (sentNanos - startNanos);
            if (Context.current().getDeadline() == null) {
                // gRPC's own deadline would arm a second timer, which wakes an event loop.
                headers.put(TIMEOUT, timeoutText(remainingNanos));
            } else {
                options = options.withDeadlineAfter(remainingNanos, TimeUnit.NANOSECONDS); // gRPC sends the earlier one
            }
        }
        target.onCallStart(attemptTask);
        var listener = new ResponseListener(target, tracer);
        ClientCall<Q, A> newCall;
        boolean callStarted = false; // once started, gRPC calls onClose
        try {
            newCall = target.newCall(method, options);
            call = newCall;
            newCall.start(listener, headers);
            callStarted = true;
            newCall.request(2);
            newCall.sendMessage(request);
            newCall.halfClose();
        } catch (Throwable e) { // the caller would otherwise wait forever
            if (!callStarted) {
                target.onCallEnd(attemptTask);
            }
            fail(transport.isClosed() ? Failures.CLOSED : Failures.startFailed(e));
            return;
        }
        if (transport.isClosed()) {
            fail(Failures.CLOSED); // gRPC never closes a call that starts after its event loop has stopped
            if (transport.balancer().isClosed()) {
                return;
            }
        }
        isPassedToGrpc = true;
        if (finished.get()) {
            newCall.cancel("context canceled", null); // canceled while it was being sent
        } else if (transport.monitor().canFailOver(settings)) {
            listener.registerWithMonitor(newCall);
        }
    }

    /// Formats a timeout in gRPC's eight digits, rounded up.
    static String timeoutText(long nanos) {
        long value = Math.max(1, nanos);
        int unit = 0;
        for (; value > MAX_TIMEOUT_VALUE; unit++) {
            value = (value - 1) / (unit < 3 ? 1000 : 60) + 1;
        }
        return value + "numSMH".substring(unit, unit + 1);
    }

    /// Handles the end of one attempt.
    private void onAttemptEnd(Endpoint callee, Status status, boolean mayHaveBeenWritten, @Nullable A response) {
        boolean redirected = shouldRedirect(callee, status);
        boolean sent = mayHaveBeenWritten && !redirected;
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
                future.onResponse(response, sentNanos);
            }
            return;
        }
        var failure = MessageSizeErrors.fromStatus(status, everSent);
        if (finished.get()) {
            return;
        }
        if (transport.isClosed()) {
            fail(Failures.CLOSED);
        } else if (status.getCode() == Status.Code.DEADLINE_EXCEEDED && settings.timeout() != null) {
            fail(transport.deadlineFailure(settings.endpoint(), true));
        } else if (transport.needsToken(method)
                && CallFailure.isStaleToken(failure.text())
                && reauthentications < MAX_REAUTHENTICATIONS) {
            reauthentications++;
            rejectedToken = usedToken;
            attempt();
        } else if ((redirected || shouldRetry(status, sent)) && attempts.get() < MAX_ATTEMPTS) {
            inDoubt |= sent || status.getCode() == Status.Code.DEADLINE_EXCEEDED;
            if (attempts.get() % transport.balancer().quorum() == 0) {
                retryAfterBackoff();
            } else {
                attempt();
            }
        } else {
            fail(inDoubt ? Failures.withEarlierAttemptInDoubt(failure) : failure);
        }
    }

    /// Returns whether the member rejected the call before executing it, and another endpoint may serve it. Reports
    /// such a member to the monitor.
    private boolean shouldRedirect(Endpoint target, Status status) {
        var availability = Availability.of(status);
        if (availability == null || !transport.monitor().canFailOver(settings)) {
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

    private boolean shouldRetry(Status status, boolean sent) {
        boolean evicted = Objects.equals(status.getDescription(), Failures.EVICTED.getDescription());
        return switch (status.getCode()) {
            case UNAVAILABLE -> retryPolicy == RetryPolicy.ALWAYS || !sent || (evicted && isRetryable());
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
        transport.balancer().removeWaiter(attemptTask);
        var currentCall = call;
        if (currentCall != null && isPassedToGrpc) {
            currentCall.cancel(failure.text(), null);
        }
        var callee = endpoint;
        finish(callee, failure.status().getCode());
        var result = new CallFailure(failure.status(), failure.origin(), sent, failure.inDoubt());
        future.onFailure(
                callee == null ? result : result.of(method, callee.address().text()));
    }

    private void finish(@Nullable Endpoint callee, Status.Code code) {
        transport.onCallEnd(closeTask);
        var task = deadlineTask;
        if (task != null) {
            task.cancel(false);
        }
        transport
                .config()
                .observer()
                .onCallCompleted(
                        method.getFullMethodName(),
                        callee == null ? "" : callee.address().text(),
                        code.name(),
                        System.nanoTime() - startNanos,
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
        private final int connectionGeneration;
        private final HeadersTracer tracer;
        private @Nullable A response;
        private volatile @Nullable ClientCall<Q, A> monitoredCall;
        private volatile boolean evicted;
        private volatile boolean closed;

        ResponseListener(Endpoint callee, HeadersTracer tracer) {
            this.callee = callee;
            this.connectionGeneration = callee.connectionGeneration();
            this.tracer = tracer;
        }

        /// Makes the attempt evictable. It must have been handed to gRPC completely.
        void registerWithMonitor(ClientCall<Q, A> newCall) {
            monitoredCall = newCall;
            transport.monitor().register(callee, this);
            if (closed) {
                callee.member().calls.remove(this);
            }
        }

        @Override
        public boolean isRetryable() {
            return UnaryCall.this.isRetryable();
        }

        @Override
        public void evict() {
            var currentCall = monitoredCall;
            if (currentCall != null && !closed) {
                evicted = true;
                currentCall.cancel(Failures.EVICTED.getDescription(), null);
            }
        }

        @Override
        public void onMessage(A message) {
            response = message;
        }

        @Override
        public void onClose(Status rawStatus, Metadata trailers) {
            closed = true;
            if (monitoredCall != null) {
                callee.member().calls.remove(this);
            }
            var status = evicted && rawStatus.getCode() == Status.Code.CANCELLED
                    ? Failures.EVICTED
                    : Failures.normalize(rawStatus);
            if (isMemberResponse(status.getCode())) {
                callee.recordResponse();
            } else {
                callee.redialer().check();
            }
            callee.onCallEnd(attemptTask);
            // A connection that the client closes may still flush a queued request.
            onAttemptEnd(
                    callee,
                    status,
                    tracer.sent || evicted || callee.connectionGeneration() != connectionGeneration,
                    response);
        }
    }
}
