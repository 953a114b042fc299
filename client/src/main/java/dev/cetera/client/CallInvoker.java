package dev.cetera.client;

import dev.cetera.client.call.CallFailure;
import dev.cetera.client.call.CallSettings;
import dev.cetera.client.call.RetryPolicy;
import dev.cetera.client.call.StreamCall;
import dev.cetera.client.transport.CallFuture;
import dev.cetera.client.transport.Requests;
import dev.cetera.client.transport.TimedResponseMapper;
import dev.cetera.client.transport.Transport;
import io.grpc.MethodDescriptor;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Starts calls on the transport with the settings (timeout, metadata, endpoint) of one view of the client.
///
/// @param namespace for the services to apply; the calls themselves have the store's keys
record CallInvoker(Transport transport, CallSettings settings, KeyPrefix namespace) {
    /// The maximum number of consecutive times that a stream is reopened with a new token, as a member may reject each.
    static final int MAX_REAUTHENTICATIONS = 3;

    /// How long a watch or keep-alive stream outlasts its last user.
    static final long IDLE_STREAM_NANOS = TimeUnit.SECONDS.toNanos(1);

    private CallInvoker with(CallSettings newSettings) {
        return new CallInvoker(transport, newSettings, namespace);
    }

    CallInvoker namespaced(Key prefix) {
        return new CallInvoker(transport, settings, namespace.plus(prefix));
    }

    CallInvoker within(Duration timeout) {
        if (timeout.isNegative() || timeout.isZero()) {
            throw new IllegalArgumentException("timeout must be positive: " + timeout);
        }
        return with(settings.withTimeout(timeout));
    }

    /// Returns a copy without a timeout, for long-lived streams.
    CallInvoker withoutTimeout() {
        return with(new CallSettings(null, settings.metadata(), settings.endpoint()));
    }

    CallInvoker withEndpoint(String endpoint) {
        return with(settings.withEndpoint(endpoint));
    }

    /// For a stream that is opened again when it fails. A member that cannot serve may then end it.
    CallInvoker redirectable() {
        return with(settings.withMetadata("cetera-failover", "true"));
    }

    CallInvoker requiringLeader() {
        return with(settings.withMetadata("hasleader", "true"));
    }

    <Q, A, R> CompletableFuture<R> call(
            MethodDescriptor<Q, A> method, Q request, RetryPolicy retryPolicy, Function<A, R> mapper) {
        return transport.call(method, request, retryPolicy, settings, mapper, failure -> toException(request, failure));
    }

    <Q, A, R> CompletableFuture<R> callTimed(
            MethodDescriptor<Q, A> method, Q request, RetryPolicy retryPolicy, TimedResponseMapper<A, R> mapper) {
        return transport.callTimed(
                method, request, retryPolicy, settings, mapper, failure -> toException(request, failure));
    }

    private static EtcdException toException(Object request, CallFailure failure) {
        return Requests.isReadOnly(request) ? EtcdException.ofRead(failure) : EtcdException.from(failure);
    }

    <Q, A> StreamCall<Q, A> open(
            MethodDescriptor<Q, A> method,
            @Nullable StreamCall<?, ?> failedStream,
            StreamCall.Listener<Q, A> listener) {
        return transport.open(method, settings, failedStream, listener);
    }

    /// Returns whether a stream was rejected only because of its token. The next stream uses a new token.
    boolean hadStaleToken(@Nullable CallFailure failure) {
        return failure != null && transport.hasCredentials() && failure.isStaleToken();
    }

    /// Waits for a call; an interrupt cancels it. Safe on virtual threads, because it parks without holding a lock.
    static <T> T await(CompletableFuture<T> future) {
        return await(future, EtcdException.Fate.UNKNOWN);
    }

    /// The same for a call that changes nothing.
    static <T> T awaitRead(CompletableFuture<T> future) {
        return await(future, EtcdException.Fate.NOT_APPLIED);
    }

    private static <T> T await(CompletableFuture<T> future, EtcdException.Fate ifInterrupted) {
        try {
            if (future instanceof CallFuture<T> call) {
                call.workUntilDone();
            }
            return future.get();
        } catch (InterruptedException e) {
            future.cancel(true);
            Thread.currentThread().interrupt();
            throw new CanceledException(ifInterrupted);
        } catch (ExecutionException e) {
            throw toUnchecked(e.getCause());
        }
    }

    /// Returns the exception to throw for a failed call. An [EtcdException] gets the stack trace of the waiting thread.
    private static RuntimeException toUnchecked(@Nullable Throwable cause) {
        if (cause instanceof EtcdException failure) {
            failure.setStackTrace(new Throwable().getStackTrace());
            return failure;
        }
        if (cause instanceof Error error) {
            throw error;
        }
        return cause instanceof RuntimeException e ? e : new IllegalStateException(cause);
    }
}
