package dev.cetera.tracing;

import dev.cetera.node.StageListener;
import dev.cetera.rpc.MetadataKeys;
import dev.cetera.rpc.call.ClientRequest;
import dev.cetera.rpc.call.RequestInterceptor;
import io.grpc.Metadata;
import io.grpc.Status;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.SpanKind;
import io.opentelemetry.api.trace.StatusCode;
import io.opentelemetry.api.trace.Tracer;
import io.opentelemetry.api.trace.propagation.W3CTraceContextPropagator;
import io.opentelemetry.context.Context;
import io.opentelemetry.exporter.otlp.trace.OtlpGrpcSpanExporter;
import io.opentelemetry.sdk.resources.Resource;
import io.opentelemetry.sdk.trace.SdkTracerProvider;
import io.opentelemetry.sdk.trace.export.BatchSpanProcessor;
import io.opentelemetry.sdk.trace.samplers.Sampler;
import java.time.Duration;
import java.time.Instant;
import java.util.EnumSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// Exports a server span for each sampled request, with a child for each stage that the member reports. As in etcd, the
/// caller's sampling decision is followed, and the collector is reached by OTLP over gRPC without TLS. Spans are
/// dropped if the collector is slow or down. Thread-safe.
public final class TracingInterceptor implements RequestInterceptor, AutoCloseable {
    private static final double MILLION = 1_000_000;

    /// The codes that OpenTelemetry's conventions count as errors of the server.
    private static final Set<Status.Code> SERVER_ERRORS = EnumSet.of(
            Status.Code.UNKNOWN,
            Status.Code.DEADLINE_EXCEEDED,
            Status.Code.UNIMPLEMENTED,
            Status.Code.INTERNAL,
            Status.Code.UNAVAILABLE,
            Status.Code.DATA_LOSS);

    private final SdkTracerProvider provider;
    private final Tracer tracer;

    /// Creates the exporter, which connects when it has spans.
    ///
    /// @param address the collector's host and port
    /// @param instanceId empty for none
    /// @param perMillion the share of the requests without a trace context that are sampled
    /// @param environment may have OpenTelemetry's variables for headers and resource attributes
    /// @throws IllegalArgumentException if the address is malformed
    public TracingInterceptor(
            String address, String serviceName, String instanceId, long perMillion, Map<String, String> environment) {
        var settings = new OtelSettings(environment);
        var exporter = OtlpGrpcSpanExporter.builder().setEndpoint(OtelSettings.endpoint(address));
        settings.headers().forEach(exporter::addHeader);
        var resource = Resource.getDefault().toBuilder();
        settings.resourceAttributes().forEach(resource::put);
        resource.put("service.name", serviceName);
        if (!instanceId.isEmpty()) {
            resource.put("service.instance.id", instanceId);
        }
        this.provider = SdkTracerProvider.builder()
                .setResource(resource.build())
                .setSampler(Sampler.parentBased(Sampler.traceIdRatioBased((double) perMillion / MILLION)))
                .addSpanProcessor(BatchSpanProcessor.builder(exporter.build())
                        .setScheduleDelay(Duration.ofSeconds(1))
                        .build())
                .build();
        this.tracer = provider.get("dev.cetera");
    }

    @Override
    public @Nullable Status admit(ClientRequest request) {
        var method = request.call().getMethodDescriptor();
        var start = Instant.now();
        var span = tracer.spanBuilder(method.getFullMethodName())
                .setParent(W3CTraceContextPropagator.getInstance()
                        .extract(Context.root(), request.headers(), TracingInterceptor::header))
                .setSpanKind(SpanKind.SERVER)
                .setStartTimestamp(start)
                .startSpan();
        if (span.isRecording()) {
            // etcd 3.7 has the current names, and earlier releases the older ones.
            span.setAttribute("rpc.system.name", "grpc")
                    .setAttribute("rpc.system", "grpc")
                    .setAttribute("rpc.service", String.valueOf(method.getServiceName()))
                    .setAttribute("rpc.method", method.getFullMethodName())
                    .setAttribute(
                            "client.address", request.client().connection().host())
                    .setAttribute("cetera.client", request.client().name());
            request.reportStagesTo(new Trace(tracer, span, start, request.startNanos()));
        }
        return null;
    }

    private static @Nullable String header(@Nullable Metadata headers, String name) {
        boolean isTraceParent = name.equals(MetadataKeys.TRACE_PARENT.name());
        return headers == null
                ? null
                : headers.get(isTraceParent ? MetadataKeys.TRACE_PARENT : MetadataKeys.TRACE_STATE);
    }

    @Override
    public void completed(ClientRequest request) {
        if (request.stageListener() instanceof Trace trace) {
            var status = request.status();
            trace.span.setAttribute("rpc.response.status_code", status.getCode().name());
            trace.span.setAttribute("rpc.grpc.status_code", status.getCode().value());
            if (SERVER_ERRORS.contains(status.getCode())) {
                trace.span.setStatus(StatusCode.ERROR, String.valueOf(status.getDescription()));
            }
            trace.span.end(trace.start.plusNanos(request.elapsedNanos()));
        }
    }

    /// The span of one request.
    ///
    /// @param requestNanos the monotonic time that corresponds to `start`
    private record Trace(Tracer tracer, Span span, Instant start, long requestNanos) implements StageListener {
        @Override
        public void stageEnded(String name, long startNanos, long endNanos) {
            tracer.spanBuilder(name)
                    .setParent(Context.root().with(span))
                    .setStartTimestamp(start.plusNanos(startNanos - requestNanos))
                    .startSpan()
                    .end(start.plusNanos(endNanos - requestNanos));
        }
    }

    /// Exports the remaining spans, but waits at most two seconds for that.
    @Override
    public void close() {
        provider.shutdown().join(2, TimeUnit.SECONDS);
    }
}
