package dev.cetera.ctl.rpc;

import dev.cetera.client.DeadlineException;
import dev.cetera.client.call.CallFailure;
import dev.cetera.client.call.CallSettings;
import dev.cetera.client.call.RetryPolicy;
import dev.cetera.client.call.StreamCall;
import dev.cetera.client.call.TransportConfig;
import dev.cetera.client.raw.RawClient;
import dev.cetera.endpoint.EndpointAddress;
import io.grpc.MethodDescriptor;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// The connections to a cluster. Calls block until their response arrives. Thread-safe.
///
/// Timeouts are [Countdown]s, whose end is not known in advance. A call therefore has no gRPC deadline, and is canceled
/// when its time is up.
public final class Rpc implements AutoCloseable {
    private static final CallSettings INLINE = CallSettings.DEFAULTS.inline();

    private final RawClient client;
    private final ExecutorService executor;

    private Rpc(RawClient client, ExecutorService executor) {
        this.client = client;
        this.executor = executor;
    }

    /// Connects in the background. If the target has credentials, authenticates before returning.
    ///
    /// @throws RpcException if authentication fails
    /// @throws IllegalArgumentException if an endpoint or a TLS file is invalid
    public static Rpc connect(Target target) {
        Preloader.preloadTransport();
        var executor = new ThreadPoolExecutor(
                0,
                Integer.MAX_VALUE,
                1,
                TimeUnit.MINUTES,
                new SynchronousQueue<>(),
                Thread.ofPlatform().name("rpc").daemon().factory(),
                // Discard the callbacks of abandoned calls that arrive after close.
                new ThreadPoolExecutor.DiscardPolicy());
        var rpc = new Rpc(new RawClient(settings(target, executor)), executor);
        try {
            if (target.login() != null) {
                var _ = dial(rpc.client::authenticate, target.dialTimeout());
            }
            return rpc;
        } catch (RuntimeException e) {
            rpc.close();
            throw e;
        }
    }

    private static TransportConfig settings(Target target, ExecutorService executor) {
        return new TransportConfig(
                target.addresses(),
                target.sslContext(),
                TransportConfig.Scope.ALL_BUT_HTTP,
                target.encryption().serverName(),
                target.login(),
                target.keepAliveTime(),
                target.keepAliveTimeout(),
                TransportConfig.Probing.WITH_OPEN_CALLS,
                target.limits().sendBytes(),
                target.limits().receiveBytes(),
                executor,
                target::metadata,
                (method, endpoint, code, nanos, attempts) -> {});
    }

    /// Waits for a connection or a login. As in etcdctl, a timeout of zero is none.
    static <A> A dial(Supplier<Future<? extends A>> attempt, Duration timeout) {
        var countdown = timeout.isPositive() ? new Countdown(timeout) : null;
        while (true) {
            try {
                return await(attempt.get(), countdown);
            } catch (RpcException | DeadlineException e) {
                // The client library limits each login, which must not shorten a longer timeout.
                boolean timedOut = !(e instanceof RpcException failure) || failure.isDeadlineExceeded();
                if (!timedOut || (countdown != null && !countdown.remaining().isPositive())) {
                    throw e;
                }
            }
        }
    }

    /// Calls any connected endpoint.
    ///
    /// @param timeout null for no timeout
    /// @throws RpcException if the call fails
    public <Q, A> A call(
            MethodDescriptor<Q, A> method, Q request, RetryPolicy retryPolicy, @Nullable Duration timeout) {
        return send(method, request, retryPolicy, CallSettings.DEFAULTS, countdown(timeout));
    }

    /// Makes an idempotent call that shares its timeout with others.
    ///
    /// @throws RpcException if the call fails
    public <Q, A> A callWithin(Countdown countdown, MethodDescriptor<Q, A> method, Q request) {
        return send(method, request, RetryPolicy.ALWAYS, CallSettings.DEFAULTS, countdown);
    }

    /// Makes a non-idempotent call under load. Its timeout is a gRPC deadline, because many countdowns would cost CPU
    /// time.
    ///
    /// @param timeout null for no timeout
    /// @throws RpcException if the call fails
    public <Q, A> A callWithDeadline(MethodDescriptor<Q, A> method, Q request, @Nullable Duration timeout) {
        return send(method, request, RetryPolicy.IF_NOT_SENT, new CallSettings(timeout, Map.of(), null), null);
    }

    /// Waits for a call of the client library, and throws its exception if it fails.
    ///
    /// @param timeout null for no timeout
    /// @throws RpcException at the timeout
    public static <A> A awaitWithin(Future<A> call, @Nullable Duration timeout) {
        return await(call, countdown(timeout));
    }

    /// Makes calls that are not idempotent, each after the response to the last, without a timeout. The connection's
    /// own thread sends each, because switching to this one and back would take longer than the call.
    ///
    /// @param requests must not block, nor must `onResponse`
    /// @throws RpcException at the first failure, after which no call is made
    public <Q, A> void callInOrder(MethodDescriptor<Q, A> method, Iterator<Q> requests, Runnable onResponse) {
        var result = new CompletableFuture<Boolean>();
        sendNext(method, requests, onResponse, result);
        var _ = await(result, null);
    }

    private <Q, A> void sendNext(
            MethodDescriptor<Q, A> method,
            Iterator<Q> requests,
            Runnable onResponse,
            CompletableFuture<Boolean> result) {
        if (result.isDone() || !requests.hasNext()) {
            result.complete(true);
            return;
        }
        var _ = client.call(method, requests.next(), RetryPolicy.IF_NOT_SENT, INLINE, RpcException::new)
                .thenRun(() -> {
                    onResponse.run();
                    sendNext(method, requests, onResponse, result);
                })
                .whenComplete((_, failure) -> {
                    if (failure != null) {
                        result.completeExceptionally(failure);
                    }
                });
    }

    /// Calls one endpoint.
    ///
    /// @throws RpcException if the call fails, or the endpoint is malformed
    public <Q, A> A callAt(String endpoint, MethodDescriptor<Q, A> method, Q request, @Nullable Duration timeout) {
        try {
            var _ = EndpointAddress.parse(endpoint);
        } catch (IllegalArgumentException e) {
            throw new RpcException(e);
        }
        var settings = CallSettings.DEFAULTS.withEndpoint(endpoint);
        return send(method, request, RetryPolicy.ALWAYS, settings, countdown(timeout));
    }

    private static @Nullable Countdown countdown(@Nullable Duration timeout) {
        return timeout == null ? null : new Countdown(timeout);
    }

    private <Q, A> A send(
            MethodDescriptor<Q, A> method,
            Q request,
            RetryPolicy retryPolicy,
            CallSettings settings,
            @Nullable Countdown countdown) {
        if (countdown != null && !countdown.remaining().isPositive()) {
            throw RpcException.deadlineExceeded();
        }
        return await(client.call(method, request, retryPolicy, settings, RpcException::new), countdown);
    }

    private static <A> A await(Future<A> future, @Nullable Countdown countdown) {
        try {
            return countdown == null ? future.get() : countdown.await(future);
        } catch (TimeoutException e) {
            future.cancel(true);
            throw RpcException.deadlineExceeded();
        } catch (InterruptedException e) {
            future.cancel(true);
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted", e);
        } catch (ExecutionException e) {
            var loginFailure = RawClient.loginFailure(e);
            if (loginFailure != null) {
                throw new RpcException(loginFailure);
            }
            throw e.getCause() instanceof RuntimeException failure ? failure : new IllegalStateException(e.getCause());
        }
    }

    /// Makes a server-streaming call, without retries, and returns all its responses.
    ///
    /// @throws RpcException if the stream ends with an error
    public <Q, A> List<A> collect(MethodDescriptor<Q, A> method, Q request, Duration timeout) {
        var responses = new ArrayList<A>();
        var result = new CompletableFuture<List<A>>();
        var call = open(method, Map.of(), new StreamCall.Listener<>() {
            @Override
            public void onOpen(StreamCall<Q, A> stream, String endpoint) {
                stream.send(request);
                stream.halfClose();
                stream.request(Integer.MAX_VALUE);
            }

            @Override
            public void onMessage(StreamCall<Q, A> stream, A message) {
                responses.add(message);
            }

            @Override
            public void onClose(StreamCall<Q, A> stream, @Nullable CallFailure failure) {
                if (failure == null) {
                    result.complete(responses);
                } else {
                    result.completeExceptionally(new RpcException(failure));
                }
            }
        });
        try {
            return await(result, new Countdown(timeout));
        } catch (RuntimeException e) {
            call.cancel();
            throw e;
        }
    }

    /// Opens a stream, which is not reopened after a failure.
    public <Q, A> StreamCall<Q, A> open(
            MethodDescriptor<Q, A> method, Map<String, String> metadata, StreamCall.Listener<Q, A> listener) {
        return client.open(method, new CallSettings(null, metadata, null), null, listener);
    }

    @Override
    public void close() {
        client.close();
        executor.shutdown();
    }
}
