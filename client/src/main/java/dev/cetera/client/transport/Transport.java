package dev.cetera.client.transport;

import com.google.protobuf.MessageLite;
import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.AuthGrpc;
import dev.cetera.api.etcdserverpb.AuthenticateRequest;
import dev.cetera.api.etcdserverpb.AuthenticateResponse;
import dev.cetera.client.call.CallFailure;
import dev.cetera.client.call.CallSettings;
import dev.cetera.client.call.ConnectFailures;
import dev.cetera.client.call.MessageSpool;
import dev.cetera.client.call.RetryPolicy;
import dev.cetera.client.call.StreamCall;
import dev.cetera.client.call.TransportConfig;
import dev.cetera.endpoint.EndpointAddress;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// All connections of one client. Thread-safe; only [#close] blocks.
public final class Transport {
    private final TransportConfig transportConfig;
    private final ScheduledThreadPoolExecutor timer;
    private final ChannelFactory channelFactory;
    private final Balancer balancer;
    private final LeaderMonitor monitor;
    private final LeaderHint leaderHint;
    private final AuthTokenCache tokens;
    /// Endpoints outside the balancer, used only by calls that name them.
    private final ConcurrentHashMap<String, Endpoint> namedEndpoints;
    /// The scopes, and the transports over application-supplied channels. They share this one's timer and close
    /// with it.
    private final Set<Transport> dependents = ConcurrentHashMap.newKeySet();
    /// The transport of which this one is a [scope][#newScope], or null.
    private final @Nullable Transport parent;
    /// What ends each open call of a scope. Other transports end theirs by closing the connections.
    private final Set<Runnable> scopedCalls = ConcurrentHashMap.newKeySet();
    private volatile boolean isScopeClosed;
    /// Delayed tasks and close hooks. Closing the client stops the timer and runs them all.
    private final Set<Runnable> delayedTasks = ConcurrentHashMap.newKeySet();

    public Transport(TransportConfig transportConfig) {
        this(transportConfig, null);
    }

    /// @param spool receives large responses; null to leave them all to gRPC
    public Transport(TransportConfig transportConfig, @Nullable MessageSpool spool) {
        this(transportConfig, spool, newTimer());
        try {
            balancer.update(transportConfig.endpoints());
        } catch (Throwable e) {
            close(); // the caller never receives this instance
            throw e;
        }
    }

    private Transport(
            TransportConfig transportConfig, @Nullable MessageSpool spool, ScheduledThreadPoolExecutor timer) {
        this.transportConfig = transportConfig;
        this.timer = timer;
        this.channelFactory = new ChannelFactory(transportConfig, spool);
        this.balancer = new Balancer(this::newEndpoint, transportConfig.executor());
        this.monitor = new LeaderMonitor(this, balancer);
        this.leaderHint = new LeaderHint(this);
        this.tokens = new AuthTokenCache(this::loginInRootContext, transportConfig.executor());
        this.namedEndpoints = new ConcurrentHashMap<>();
        this.parent = null;
    }

    private Transport(Transport parent) {
        this.transportConfig = parent.transportConfig;
        this.timer = parent.timer;
        this.channelFactory = parent.channelFactory;
        this.balancer = parent.balancer;
        this.monitor = parent.monitor;
        this.leaderHint = parent.leaderHint;
        this.tokens = parent.tokens;
        this.namedEndpoints = parent.namedEndpoints;
        this.parent = parent;
    }

    /// Returns a transport on the same connections, whose closing ends only its own calls and delayed tasks.
    public Transport newScope() {
        return adopt(new Transport(this));
    }

    private Transport adopt(Transport dependent) {
        dependents.add(dependent);
        if (isClosed()) {
            dependent.shutdown();
        }
        return dependent;
    }

    /// Registers what ends a call when this scope closes. The call must check [#isClosed] afterwards.
    void onCallStart(Runnable closeTask) {
        if (parent != null) {
            scopedCalls.add(closeTask);
        }
    }

    void onCallEnd(Runnable closeTask) {
        if (parent != null) {
            scopedCalls.remove(closeTask);
        }
    }

    private static ScheduledThreadPoolExecutor newTimer() {
        var timer = new ScheduledThreadPoolExecutor(1, task -> {
            var thread = new Thread(task, "cetera-client-timer");
            thread.setDaemon(true);
            return thread;
        });
        timer.setRemoveOnCancelPolicy(true);
        return timer;
    }

    /// Returns a transport with the same settings over an application-supplied channel, which it never closes.
    public Transport forChannel(Channel channel, CallOptions options) {
        var external = new Transport(transportConfig, null, timer);
        external.balancer.setOnlyEndpoint(new Endpoint(
                transportConfig.endpoints().get(0),
                channel,
                options,
                external.channelFactory::connect,
                timer,
                transportConfig));
        return adopt(external);
    }

    private Endpoint newEndpoint(EndpointAddress endpointAddress) {
        var endpoint =
                new Endpoint(endpointAddress, channelFactory::connect, timer, transportConfig, this::onEndpointReady);
        endpoint.redialer().enableWhile(() -> balancer.endpoints().equals(List.of(endpoint)));
        return endpoint;
    }

    private Endpoint startNamedEndpoint(String address) {
        if (parent != null) {
            return parent.startNamedEndpoint(address);
        }
        var created = newEndpoint(EndpointAddress.parse(address));
        created.start();
        if (isClosed()) {
            created.close();
        }
        return created;
    }

    private void onEndpointReady() {
        balancer.wakeWaiters();
    }

    /// Makes a unary call. One function maps the response to the result, and the other maps a failure to an exception.
    public <Q, A, R> CompletableFuture<R> call(
            MethodDescriptor<Q, A> method,
            Q request,
            RetryPolicy retryPolicy,
            CallSettings settings,
            Function<A, R> mapper,
            Function<CallFailure, RuntimeException> exceptionFactory) {
        return callTimed(
                method,
                request,
                retryPolicy,
                settings,
                (message, sentNanos) -> mapper.apply(message),
                exceptionFactory);
    }

    /// Makes a unary call whose result depends on when the request was sent.
    public <Q, A, R> CompletableFuture<R> callTimed(
            MethodDescriptor<Q, A> method,
            Q request,
            RetryPolicy retryPolicy,
            CallSettings settings,
            TimedResponseMapper<A, R> mapper,
            Function<CallFailure, RuntimeException> exceptionFactory) {
        var future = new UnaryCallFuture<A, R>(mapper, exceptionFactory);
        int size = request instanceof MessageLite message ? message.getSerializedSize() : 0;
        if (size > transportConfig.maxSendBytes()) {
            future.onFailure(MessageSizeErrors.tooLargeToSend(size, transportConfig.maxSendBytes()));
        } else {
            future.start(new UnaryCall<>(this, method, request, retryPolicy, settings, future));
        }
        return future;
    }

    /// Opens a stream, preferably on a different endpoint than that of the failed stream.
    public <Q, A> StreamCall<Q, A> open(
            MethodDescriptor<Q, A> method,
            CallSettings settings,
            @Nullable StreamCall<?, ?> failedStream,
            StreamCall.Listener<Q, A> listener) {
        var avoided = failedStream instanceof TransportStream<?, ?> previousStream ? previousStream.endpoint() : null;
        var stream = new TransportStream<>(this, method, settings, avoided, listener);
        stream.start();
        return stream;
    }

    /// Returns a future that completes when any endpoint is connected.
    public CompletableFuture<@Nullable Void> whenConnected(Function<CallFailure, RuntimeException> exceptionFactory) {
        var result = new CompletableFuture<@Nullable Void>();
        balancer.whenReady(
                () -> {
                    if (isClosed()) {
                        result.completeExceptionally(exceptionFactory.apply(Failures.CLOSED));
                    } else {
                        result.complete(null);
                    }
                },
                balancer::anyReady);
        return result;
    }

    /// Returns the failure of a call whose deadline has expired. If no endpoint that the call may use is connected,
    /// the cause of its status is an [UnreachableException].
    ///
    /// @param pinnedEndpoint the only endpoint that the call may use; null for any
    public CallFailure deadlineFailure(@Nullable String pinnedEndpoint, boolean sent) {
        var candidates = balancer.endpoints();
        if (pinnedEndpoint != null) {
            var balancedEndpoint = balancer.findByAddress(pinnedEndpoint);
            var pinned = balancedEndpoint != null ? balancedEndpoint : namedEndpoints.get(pinnedEndpoint);
            candidates = pinned == null ? List.of() : List.of(pinned);
        }
        if (candidates.isEmpty() || candidates.stream().anyMatch(Endpoint::isReady)) {
            return Failures.deadline(sent, null);
        }
        var reasons = new ArrayList<String>();
        var causes = new ArrayList<Throwable>();
        for (var endpoint : candidates) {
            var address = endpoint.address();
            var status = endpoint.connectFailure();
            var reason = status == null
                    ? ConnectFailures.NO_RESPONSE
                    : connectFailures(channelFactory.usesTls(address)).explain(status);
            reasons.add(address.text() + ": " + reason);
            if (status != null && status.getCause() != null) {
                causes.add(status.getCause());
            }
        }
        return Failures.deadline(sent, new UnreachableException(reasons, causes));
    }

    /// Returns the explanations in terms of the Java client's settings.
    private static ConnectFailures connectFailures(boolean encrypted) {
        return new ConnectFailures(
                encrypted,
                ConnectFailures.unknownAuthority("Tls.trusting"),
                "Tls.withCertificate",
                "https://, ClientBuilder.tls");
    }

    /// Authenticates if credentials are configured. The future has the token, which is empty if none is needed.
    public CompletableFuture<String> authenticate() {
        return transportConfig.login() == null
                ? CompletableFuture.completedFuture(AuthTokenCache.NONE)
                : tokens.getToken(null);
    }

    /// Returns the call failure behind a failed future of [#authenticate], or null if it had another cause.
    public static @Nullable CallFailure failureOf(Throwable thrown) {
        for (Throwable cause = thrown; cause != null; cause = cause.getCause()) {
            if (cause instanceof LoginException login) {
                return login.failure;
            }
        }
        return null;
    }

    public List<String> endpoints() {
        return balancer.endpoints().stream()
                .map(endpoint -> endpoint.address().text())
                .toList();
    }

    public List<String> connectedEndpoints() {
        return balancer.endpoints().stream()
                .filter(Endpoint::isReady)
                .map(endpoint -> endpoint.address().text())
                .toList();
    }

    public void endpoints(List<String> addresses) {
        balancer.update(addresses.stream().map(EndpointAddress::parse).toList());
        monitor.activate();
    }

    /// Runs `task` on the executor after a delay, so that application code never blocks the timer. Returns null if
    /// the client is closed.
    public @Nullable ScheduledFuture<?> schedule(Runnable task, long delayNanos) {
        try {
            return timer.schedule(() -> transportConfig.executor().execute(task), delayNanos, TimeUnit.NANOSECONDS);
        } catch (RejectedExecutionException e) {
            return null;
        }
    }

    /// Runs `task` on the executor periodically, until the result is canceled. A run is skipped if no thread or
    /// memory is available. Returns null if the client is closed.
    public @Nullable ScheduledFuture<?> schedulePeriodic(Runnable task, long intervalNanos) {
        Runnable submit = () -> {
            try {
                transportConfig.executor().execute(task);
            } catch (Throwable e) {
                // An exception would cancel all later runs.
            }
        };
        try {
            return timer.scheduleWithFixedDelay(submit, intervalNanos, intervalNanos, TimeUnit.NANOSECONDS);
        } catch (RejectedExecutionException e) {
            return null;
        }
    }

    /// Runs `task` once, as soon as the client is closed.
    public void whenClosed(Runnable task) {
        delayedTasks.add(task);
        if (isClosed()) {
            runOnce(task);
        }
    }

    /// Runs `task` once, after a delay or as soon as the client is closed, so that callers who depend on it never hang.
    public void runAfterDelay(Runnable task, long delayNanos) {
        if (delayNanos <= 0) {
            transportConfig.executor().execute(task);
            return;
        }
        delayedTasks.add(task);
        // Checked after the task is registered, so that a concurrent close is not missed.
        if (schedule(() -> runOnce(task), delayNanos) == null || isClosed()) {
            runOnce(task);
        }
    }

    private void runOnce(Runnable task) {
        if (delayedTasks.remove(task)) {
            task.run();
        }
    }

    public Executor executor() {
        return transportConfig.executor();
    }

    public boolean hasCredentials() {
        return transportConfig.login() != null;
    }

    /// Discards the current token and authenticates again.
    public void renewToken() {
        if (transportConfig.login() != null) {
            var unused = tokens.getToken(null).thenCompose(tokens::getToken);
        }
    }

    /// Discards a token that a member has rejected, unless it has been replaced already.
    void invalidateToken(String token) {
        if (transportConfig.login() != null) {
            var unused = tokens.getToken(token);
        }
    }

    public void close() {
        shutdown();
        if (parent == null) {
            timer.shutdownNow();
        } else {
            parent.dependents.remove(this);
        }
    }

    private void shutdown() {
        isScopeClosed = true;
        if (parent == null) {
            balancer.close();
        }
        delayedTasks.forEach(task -> transportConfig.executor().execute(() -> runOnce(task)));
        scopedCalls.forEach(transportConfig.executor()::execute);
        if (parent == null) {
            namedEndpoints.values().forEach(Endpoint::close);
            channelFactory.close(this::hasOpenCalls);
        }
        dependents.forEach(Transport::shutdown);
    }

    private boolean hasOpenCalls() {
        return balancer.hasOpenCalls() || namedEndpoints.values().stream().anyMatch(Endpoint::hasOpenCalls);
    }

    public boolean isClosed() {
        return isScopeClosed || balancer.isClosed();
    }

    TransportConfig config() {
        return transportConfig;
    }

    Balancer balancer() {
        return balancer;
    }

    LeaderMonitor monitor() {
        return monitor;
    }

    LeaderHint leaderHint() {
        return leaderHint;
    }

    AuthTokenCache tokens() {
        return tokens;
    }

    @Nullable
    Endpoint pick(@Nullable String pinnedEndpoint, @Nullable Endpoint avoided) {
        if (pinnedEndpoint == null) {
            return balancer.pick(avoided);
        }
        var endpoint = balancer.findByAddress(pinnedEndpoint);
        if (endpoint == null) {
            endpoint = namedEndpoints.computeIfAbsent(pinnedEndpoint, this::startNamedEndpoint);
        }
        return endpoint.isReady() ? endpoint : null;
    }

    boolean needsToken(MethodDescriptor<?, ?> method) {
        return transportConfig.login() != null && method != AuthGrpc.getAuthenticateMethod();
    }

    Metadata headers(CallSettings settings, String token) {
        var headers = new Metadata();
        putHeader(headers, "client-api-version", "3.3");
        transportConfig.metadata().get().forEach((name, value) -> putHeader(headers, name, value));
        settings.metadata().forEach((name, value) -> putHeader(headers, name, value));
        if (!token.isEmpty()) {
            putHeader(headers, "token", token);
        }
        return headers;
    }

    private static void putHeader(Metadata headers, String name, String value) {
        headers.put(Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER), value);
    }

    /// Authenticates in the root context. In the first caller's context, that caller's deadline would fail all
    /// calls that wait for the token.
    private CompletableFuture<String> loginInRootContext() {
        var previous = Context.ROOT.attach();
        try {
            return login();
        } finally {
            Context.ROOT.detach(previous);
        }
    }

    private CompletableFuture<String> login() {
        var credentials = transportConfig.login();
        if (credentials == null) {
            return CompletableFuture.completedFuture(AuthTokenCache.NONE);
        }
        var request = AuthenticateRequest.newBuilder()
                .setName(credentials.user())
                .setPassword(credentials.password())
                .build();
        var settings = CallSettings.DEFAULTS.withTimeout(Duration.ofSeconds(30));
        return call(
                        AuthGrpc.getAuthenticateMethod(),
                        request,
                        RetryPolicy.ALWAYS,
                        settings,
                        AuthenticateResponse::getToken,
                        LoginException::new)
                .exceptionally(thrown -> {
                    var failure = failureOf(thrown);
                    if (failure != null && failure.text().equals(Refusal.AUTH_NOT_ENABLED.text())) {
                        return AuthTokenCache.NONE;
                    }
                    throw thrown instanceof RuntimeException e ? e : new IllegalStateException(thrown);
                });
    }

    /// Carries the failure of a login to the calls that wait for its token.
    private static final class LoginException extends RuntimeException {
        private static final long serialVersionUID = 1;
        private final transient CallFailure failure;

        LoginException(CallFailure failure) {
            super(failure.text(), null, false, false);
            this.failure = failure;
        }
    }
}
