package dev.cetera.metrics;

import dev.cetera.metrics.Metrics.Detail;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/// Per-method RPC metrics. All methods of a service are exported from the start, at zero. Thread-safe.
public final class GrpcMetrics {
    /// Limits the label cardinality, because clients can report any version.
    private static final int MAX_CLIENT_VERSIONS = 32;

    private static final String UNKNOWN = "unknown";
    private static final String[] CODES = {
        "OK",
        "Canceled",
        "Unknown",
        "InvalidArgument",
        "DeadlineExceeded",
        "NotFound",
        "AlreadyExists",
        "PermissionDenied",
        "ResourceExhausted",
        "FailedPrecondition",
        "Aborted",
        "OutOfRange",
        "Unimplemented",
        "Internal",
        "Unavailable",
        "DataLoss",
        "Unauthenticated"
    };

    public final WatchSendMetrics watchSends;

    private final Registry registry;
    private final Detail detail;
    /// Filled while services are registered, read afterwards.
    private final Map<String, Method> methods = new HashMap<>();

    private final Map<String, Counter> unaryClients = new ConcurrentHashMap<>();
    private final Map<String, Counter> streamClients = new ConcurrentHashMap<>();

    GrpcMetrics(Registry registry, Detail detail) {
        this.registry = registry;
        this.detail = detail;
        this.watchSends = new WatchSendMetrics(registry);
    }

    /// The counters of one method.
    public static final class Method {
        public final Counter started;
        public final Counter received;
        public final Counter sent;
        private final boolean streaming;
        private final Counter[] handled = new Counter[CODES.length];
        /// Null if the method is not timed.
        private final @Nullable Histogram handlingSeconds;

        private final @Nullable Counter receiveFailures;

        private Method(Registry registry, MethodDescriptor<?, ?> method, boolean timed, @Nullable String api) {
            var methodName = String.valueOf(method.getBareMethodName());
            var service = String.valueOf(method.getServiceName());
            String[] labels = {"grpc_method", methodName, "grpc_service", service, "grpc_type", type(method)};
            streaming = method.getType() != MethodDescriptor.MethodType.UNARY;
            started = registry.counter("grpc_server_started_total", "RPCs started.", labels);
            received = registry.counter("grpc_server_msg_received_total", "Messages received.", labels);
            sent = registry.counter("grpc_server_msg_sent_total", "Messages sent.", labels);
            for (int code = 0; code < CODES.length; code++) {
                handled[code] = registry.counter(
                        "grpc_server_handled_total",
                        "RPCs ended, by status.",
                        "grpc_code",
                        CODES[code],
                        "grpc_method",
                        methodName,
                        "grpc_service",
                        service,
                        "grpc_type",
                        type(method));
            }
            handlingSeconds = !timed
                    ? null
                    : registry.histogram(
                            "grpc_server_handling_seconds",
                            "Durations of RPCs.",
                            Histogram.withDefaultBuckets(),
                            labels);
            receiveFailures = api == null
                    ? null
                    : registry.counter(
                            "etcd_network_server_stream_failures_total",
                            "Streams that ended because a request was malformed or could not be accepted.",
                            "API",
                            api,
                            "Type",
                            "receive");
        }

        /// Records a completed RPC.
        public void recordHandled(Status.Code code, long startNanos) {
            handled[code.value()].increment();
            if (receiveFailures != null && (code == Status.Code.INTERNAL || code == Status.Code.RESOURCE_EXHAUSTED)) {
                receiveFailures.increment();
            }
            if (handlingSeconds != null) {
                handlingSeconds.observeNanos(System.nanoTime() - startNanos);
            }
        }

        /// Returns the start time to pass to [#recordHandled], or 0 if the method is not timed.
        public long startTimer() {
            return handlingSeconds == null ? 0 : System.nanoTime();
        }

        private static String type(MethodDescriptor<?, ?> method) {
            return switch (method.getType()) {
                case UNARY -> "unary";
                case CLIENT_STREAMING -> "client_stream";
                case SERVER_STREAMING -> "server_stream";
                case BIDI_STREAMING -> "bidi_stream";
                case UNKNOWN -> UNKNOWN;
            };
        }
    }

    /// Creates the counters of a method. Idempotent.
    ///
    /// @param alwaysTimed whether it has a duration histogram even at the basic level of detail
    /// @param streamApi the label under which its failures are counted, or null if they are not
    public synchronized void register(MethodDescriptor<?, ?> method, boolean alwaysTimed, @Nullable String streamApi) {
        boolean timed = alwaysTimed || detail != Detail.BASIC;
        methods.computeIfAbsent(method.getFullMethodName(), _ -> new Method(registry, method, timed, streamApi));
    }

    /// Returns the counters of a registered method.
    public synchronized Method of(MethodDescriptor<?, ?> method) {
        var counters = methods.get(method.getFullMethodName());
        if (counters == null) {
            throw new IllegalArgumentException(method.getFullMethodName() + " is not registered");
        }
        return counters;
    }

    /// Returns whether a streaming call has started and not ended.
    public synchronized boolean hasOpenStreams() {
        return methods.values().stream()
                .anyMatch(method -> method.streaming
                        && Arrays.stream(method.handled)
                                        .mapToLong(Counter::value)
                                        .sum()
                                < method.started.value());
    }

    /// Counts a request by the API version that its client reports, which is null if it reports none.
    public void recordRequest(MethodDescriptor.MethodType type, @Nullable String clientVersion) {
        boolean unary = type == MethodDescriptor.MethodType.UNARY;
        var counters = unary ? unaryClients : streamClients;
        var version = clientVersion == null ? UNKNOWN : clientVersion;
        var counter = counters.get(version);
        if (counter == null) {
            boolean hasOwnLabel = version.length() <= 16 && counters.size() < MAX_CLIENT_VERSIONS;
            counter = counters.computeIfAbsent(
                    hasOwnLabel ? version : UNKNOWN,
                    label -> registry.counter(
                            "etcd_server_client_requests_total",
                            "Requests, by the API version of the client.",
                            "client_api_version",
                            label,
                            "type",
                            unary ? "unary" : "stream"));
        }
        counter.increment();
    }
}
