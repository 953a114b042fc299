package dev.cetera.rpc.interceptor;

import dev.cetera.api.Refusal;
import dev.cetera.metrics.Counter;
import dev.cetera.metrics.GrpcMetrics;
import dev.cetera.node.Node;
import dev.cetera.rpc.MetadataKeys;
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

/// Counts the calls and messages of every method, and rejects calls that require a leader while there is none. Watch
/// and lease keep-alive streams tolerate a short election and end themselves after a long one, because etcd's client
/// treats this rejection as the end of all its watches. Errors are counted and sent in the form of the presented
/// release. Thread-safe.
public final class MetricsInterceptor<Q, A> implements ServerCallHandler<Q, A> {
    /// gRPC for Go tells a text with every end, though an empty one, and some clients know the end by it.
    private static final Status OK = Status.OK.withDescription("");

    /// Of a call that may send many messages, for those that go past gRPC.
    private static final Attributes.Key<Counter> SENT = Attributes.Key.create("cetera-sent");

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

    /// The same service with every method counted; its descriptor must be registered with the metrics.
    ///
    /// @param unaryInFlight goes up and down with the unary calls under way
    public static ServerServiceDefinition service(
            ServerServiceDefinition plain, Node node, GrpcMetrics metrics, LongAdder unaryInFlight) {
        var counted = ServerServiceDefinition.builder(plain.getServiceDescriptor());
        for (var method : plain.getMethods()) {
            boolean unary = method.getMethodDescriptor().getType() == MethodType.UNARY;
            counted.addMethod(method(method, node, metrics, unary ? unaryInFlight : new LongAdder()));
        }
        return counted.build();
    }

    private static <Q, A> ServerMethodDefinition<Q, A> method(
            ServerMethodDefinition<Q, A> plain, Node node, GrpcMetrics metrics, LongAdder inFlight) {
        var counters = metrics.of(plain.getMethodDescriptor());
        return plain.withServerCallHandler(new MetricsInterceptor<>(
                plain.getServerCallHandler(),
                node,
                metrics,
                counters,
                plain.getMethodDescriptor().getType(),
                inFlight));
    }

    /// Whether a client wants no answer of a member that knows no leader.
    public static boolean needsLeader(Metadata headers) {
        return "true".equals(headers.get(MetadataKeys.HAS_LEADER));
    }

    /// Counts the messages that are sent on a call, but for those that are sent by it.
    public static Counter sent(ServerCall<?, ?> call) {
        var counter = call.getAttributes().get(SENT);
        return counter == null ? new Counter() : counter; // nobody counts
    }

    @Override
    public ServerCall.Listener<Q> startCall(ServerCall<Q, A> call, Metadata headers) {
        counters.started.increment();
        metrics.request(type, headers.get(MetadataKeys.CLIENT_VERSION));
        var counting = new CountingCall<>(call, node, counters, type == MethodType.UNARY, inFlight);
        if (type != MethodType.BIDI_STREAMING && !node.hasLeader() && needsLeader(headers)) {
            counting.close(Refusal.NO_LEADER.status(), new Metadata());
            return new ServerCall.Listener<>() {};
        }
        return new CountingListener<>(next.startCall(counting, headers), counting);
    }

    private static final class CountingCall<Q, A> extends SimpleForwardingServerCall<Q, A> {
        private final GrpcMetrics.Method counters;
        private final Node node;
        private final boolean unary;
        private final LongAdder inFlight;
        private final long startNanos;
        private final Attributes attributes;
        private final AtomicBoolean ended = new AtomicBoolean();

        CountingCall(ServerCall<Q, A> call, Node node, GrpcMetrics.Method counters, boolean unary, LongAdder inFlight) {
            super(call);
            this.node = node;
            this.unary = unary;
            this.inFlight = inFlight;
            inFlight.increment();
            this.counters = counters;
            this.startNanos = counters.now();
            this.attributes = unary
                    ? call.getAttributes()
                    : call.getAttributes().toBuilder().set(SENT, counters.sent).build();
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
                counters.sent.increment(); // its one message, by whichever way it went
            }
            var reported = status.isOk() ? OK : ReleaseErrors.of(status, node.release());
            end(reported.getCode());
            super.close(reported, trailers);
        }

        void end(Status.Code code) {
            if (ended.compareAndSet(false, true)) {
                inFlight.decrement();
                counters.handled(code, startNanos);
            }
        }
    }

    private static final class CountingListener<Q> extends SimpleForwardingServerCallListener<Q> {
        /// By how much longer a request may have been on its way than the word that its client has given up.
        private static final long EARLY_MILLIS = 100;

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

        /// A client that has waited in vain until its deadline says no more than one that has lost interest. But
        /// alerts count the one and not the other: it is how they notice a cluster that hangs.
        @Override
        public void onCancel() {
            var deadline = Context.current().getDeadline();
            boolean over = deadline != null && deadline.timeRemaining(TimeUnit.MILLISECONDS) < EARLY_MILLIS;
            call.end(over ? Status.Code.DEADLINE_EXCEEDED : Status.Code.CANCELLED);
            super.onCancel();
        }
    }
}
