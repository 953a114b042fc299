package dev.cetera.rpc.interceptor;

import dev.cetera.metrics.Counter;
import dev.cetera.metrics.GrpcMetrics;
import dev.cetera.metrics.WatchSendMetrics;
import dev.cetera.node.Node;
import dev.cetera.rpc.MetadataKeys;
import dev.cetera.rpc.Redirection;
import dev.cetera.rpc.ReleaseErrors;
import io.grpc.Attributes;
import io.grpc.Context;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/// Counts the calls and messages of every method, and rejects calls that require a leader while there is none. Watch
/// and lease keep-alive streams tolerate a short election and end themselves after a long one, because etcd's client
/// treats this rejection as the end of all its watches. Errors are counted and sent in the form of the presented
/// release. Thread-safe.
public final class MetricsInterceptor<Q, A> implements ServerCallHandler<Q, A> {
    /// grpc-go always sends `grpc-message`, even if it is empty, and some clients rely on it to detect the end of a
    /// call.
    private static final Status OK = Status.OK.withDescription("");

    /// The call attribute that holds a streaming call's counter, for messages that bypass grpc-java.
    private static final Attributes.Key<Counter> SENT = Attributes.Key.create("cetera-sent");

    private static final Attributes.Key<WatchSendMetrics> WATCH_SENDS = Attributes.Key.create("cetera-watch-sends");

    private final ServerCallHandler<Q, A> next;
    private final Node node;
    private final GrpcMetrics metrics;
    private final GrpcMetrics.Method counters;
    private final MethodType type;
    private final LongAdder inFlight;

    private MetricsInterceptor(
            ServerCallHandler<Q, A> next,
            Node node,
            GrpcMetrics metrics,
            GrpcMetrics.Method counters,
            MethodType type,
            LongAdder inFlight) {
        this.next = next;
        this.node = node;
        this.metrics = metrics;
        this.counters = counters;
        this.type = type;
        this.inFlight = inFlight;
    }

    /// Returns the service with every method counted. Its descriptor must be registered with the metrics.
    ///
    /// @param unaryInFlight tracks the number of unary calls in flight
    public static ServerServiceDefinition service(
            ServerServiceDefinition original, Node node, GrpcMetrics metrics, LongAdder unaryInFlight) {
        var builder = ServerServiceDefinition.builder(original.getServiceDescriptor());
        for (var method : original.getMethods()) {
            boolean unary = method.getMethodDescriptor().getType() == MethodType.UNARY;
            builder.addMethod(method(method, node, metrics, unary ? unaryInFlight : new LongAdder()));
        }
        return builder.build();
    }

    private static <Q, A> ServerMethodDefinition<Q, A> method(
            ServerMethodDefinition<Q, A> original, Node node, GrpcMetrics metrics, LongAdder inFlight) {
        var counters = metrics.of(original.getMethodDescriptor());
        return original.withServerCallHandler(new MetricsInterceptor<>(
                original.getServerCallHandler(),
                node,
                metrics,
                counters,
                original.getMethodDescriptor().getType(),
                inFlight));
    }

    /// Returns the counter for messages that are sent on a call's stream without going through the call.
    public static Counter sentCounter(ServerCall<?, ?> call) {
        var counter = call.getAttributes().get(SENT);
        return counter == null ? new Counter() : counter; // the call has no metrics
    }

    /// Returns the histograms for a watch call's responses, or null if the call has no metrics.
    public static @Nullable WatchSendMetrics watchSends(ServerCall<?, ?> call) {
        return call.getAttributes().get(WATCH_SENDS);
    }

    @Override
    public ServerCall.Listener<Q> startCall(ServerCall<Q, A> call, Metadata headers) {
        counters.started.increment();
        metrics.recordRequest(type, headers.get(MetadataKeys.CLIENT_VERSION));
        var countingCall = new CountingCall<>(call, node, metrics, counters, type == MethodType.UNARY, inFlight);
        if (type != MethodType.BIDI_STREAMING && !node.hasLeader() && Redirection.requiresLeader(headers)) {
            countingCall.close(Redirection.statusWithoutLeader(node, type, call, headers), new Metadata());
            return new ServerCall.Listener<>() {};
        }
        return new CountingListener<>(next.startCall(countingCall, headers), countingCall);
    }

    private static final class CountingCall<Q, A> extends SimpleForwardingServerCall<Q, A> {
        private final GrpcMetrics.Method counters;
        private final Node node;
        private final boolean unary;
        private final LongAdder inFlight;
        private final long startNanos;
        private final Attributes attributes;
        private final AtomicBoolean ended = new AtomicBoolean();

        CountingCall(
                ServerCall<Q, A> call,
                Node node,
                GrpcMetrics metrics,
                GrpcMetrics.Method counters,
                boolean unary,
                LongAdder inFlight) {
            super(call);
            this.node = node;
            this.unary = unary;
            this.inFlight = inFlight;
            inFlight.increment();
            this.counters = counters;
            this.startNanos = counters.startTimer();
            this.attributes = unary
                    ? call.getAttributes()
                    : call.getAttributes().toBuilder()
                            .set(SENT, counters.sent)
                            .set(WATCH_SENDS, metrics.watchSends)
                            .build();
        }

        @Override
        public Attributes getAttributes() {
            return attributes;
        }

        @Override
        public void sendMessage(A message) {
            if (!unary) {
                counters.sent.increment();
            }
            super.sendMessage(message);
        }

        @Override
        public void close(Status status, Metadata trailers) {
            if (unary && status.isOk()) {
                counters.sent.increment(); // counted here, because the response may bypass sendMessage
            }
            var reported = status.isOk() ? OK : ReleaseErrors.of(status, node.release());
            end(reported.getCode());
            super.close(reported, trailers);
        }

        void end(Status.Code code) {
            if (ended.compareAndSet(false, true)) {
                inFlight.decrement();
                counters.recordHandled(code, startNanos);
            }
        }
    }

    private static final class CountingListener<Q> extends SimpleForwardingServerCallListener<Q> {
        /// A cancellation this close to the deadline counts as a timeout, because the request may have been in
        /// transit longer than the cancellation.
        private static final long DEADLINE_SLACK_MILLIS = 100;

        private final CountingCall<Q, ?> call;

        CountingListener(ServerCall.Listener<Q> listener, CountingCall<Q, ?> call) {
            super(listener);
            this.call = call;
        }

        @Override
        public void onMessage(Q message) {
            call.counters.received.increment();
            super.onMessage(message);
        }

        /// Counts a cancellation at the deadline as `DEADLINE_EXCEEDED`. It looks like any other cancellation
        /// on the wire, but alerts rely on that code to detect a hung cluster.
        @Override
        public void onCancel() {
            var deadline = Context.current().getDeadline();
            boolean expired = deadline != null && deadline.timeRemaining(TimeUnit.MILLISECONDS) < DEADLINE_SLACK_MILLIS;
            call.end(expired ? Status.Code.DEADLINE_EXCEEDED : Status.Code.CANCELLED);
            super.onCancel();
        }
    }
}
