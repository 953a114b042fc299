package dev.cetera.client.raw;

import dev.cetera.client.call.CallFailure;
import dev.cetera.client.call.CallSettings;
import dev.cetera.client.call.MessageSpool;
import dev.cetera.client.call.RetryPolicy;
import dev.cetera.client.call.StreamCall;
import dev.cetera.client.call.TransportConfig;
import dev.cetera.client.transport.Transport;
import io.grpc.MethodDescriptor;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Sends any gRPC message to a cluster, with the client's balancing, retries and authentication. Responses are
/// returned as they arrive, and the caller chooses the exception for a failure.
///
/// Thread-safe; only [#close] blocks.
public final class RawClient implements AutoCloseable {
    private final Transport transport;

    /// Connects in the background.
    public RawClient(TransportConfig config) {
        transport = new Transport(config);
    }

    /// Connects in the background, and passes large responses to a spool.
    public RawClient(TransportConfig config, MessageSpool spool) {
        transport = new Transport(config, spool);
    }

    /// Makes a unary call. Canceling the future cancels the call.
    ///
    /// @param toException maps a failure to the exception with which the future fails
    public <Q, A> CompletableFuture<A> call(
            MethodDescriptor<Q, A> method,
            Q request,
            RetryPolicy retryPolicy,
            CallSettings settings,
            Function<CallFailure, RuntimeException> toException) {
        return transport.call(method, request, retryPolicy, settings, Function.identity(), toException);
    }

    /// Opens a stream.
    ///
    /// @param failedStream an earlier stream whose endpoint should be avoided, or null
    public <Q, A> StreamCall<Q, A> open(
            MethodDescriptor<Q, A> method,
            CallSettings settings,
            @Nullable StreamCall<?, ?> failedStream,
            StreamCall.Listener<Q, A> listener) {
        return transport.open(method, settings, failedStream, listener);
    }

    /// Authenticates now, if credentials are configured. Calls otherwise do so on demand.
    public CompletableFuture<?> authenticate() {
        return transport.authenticate();
    }

    /// Returns the call failure behind a failed future of [#authenticate], or null if it had another cause.
    public static @Nullable CallFailure loginFailure(Throwable thrown) {
        return Transport.failureOf(thrown);
    }

    /// Returns the endpoints over which calls are balanced.
    public List<String> endpoints() {
        return transport.endpoints();
    }

    /// Replaces the endpoints.
    public void endpoints(List<String> endpoints) {
        transport.endpoints(endpoints);
    }

    /// Runs `task` on the configured executor periodically, until this client is closed.
    public void schedulePeriodic(Duration interval, Runnable task) {
        var unused = transport.schedulePeriodic(task, interval.toNanos());
    }

    /// Closes the connections. Calls in flight fail with the origin `CLOSED`.
    @Override
    public void close() {
        transport.close();
    }
}
