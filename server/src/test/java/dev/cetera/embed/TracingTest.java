package dev.cetera.embed;

import static dev.cetera.embed.Requests.get;
import static dev.cetera.embed.Requests.put;
import static dev.cetera.embed.Requests.withHeader;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.testkit.Await;
import io.grpc.MethodDescriptor;
import io.grpc.Server;
import io.grpc.ServerServiceDefinition;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.protobuf.ProtoUtils;
import io.grpc.stub.ServerCalls;
import io.opentelemetry.proto.collector.trace.v1.ExportTraceServiceRequest;
import io.opentelemetry.proto.collector.trace.v1.ExportTraceServiceResponse;
import io.opentelemetry.proto.trace.v1.ResourceSpans;
import io.opentelemetry.proto.trace.v1.Span;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// A real member that exports to an OTLP receiver.
class TracingTest {
    private static final String SERVICE = "opentelemetry.proto.collector.trace.v1.TraceService";
    private static final String TRACE_ID = "4bf92f3577b34da6a3ce929d0e0e4736";
    private static final String PARENT_SPAN_ID = "00f067aa0ba902b7";

    @TempDir
    Path dir;

    private final List<ResourceSpans> receivedSpans = new CopyOnWriteArrayList<>();
    private final Server receiver;

    TracingTest() throws IOException {
        var export = MethodDescriptor.newBuilder(
                        ProtoUtils.marshaller(ExportTraceServiceRequest.getDefaultInstance()),
                        ProtoUtils.marshaller(ExportTraceServiceResponse.getDefaultInstance()))
                .setType(MethodDescriptor.MethodType.UNARY)
                .setFullMethodName(SERVICE + "/Export")
                .build();
        var service = ServerServiceDefinition.builder(SERVICE)
                .addMethod(export, ServerCalls.asyncUnaryCall((request, response) -> {
                    receivedSpans.addAll(request.getResourceSpansList());
                    response.onNext(ExportTraceServiceResponse.getDefaultInstance());
                    response.onCompleted();
                }));
        receiver = NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
                .addService(service.build())
                .build()
                .start();
    }

    @AfterEach
    void stopReceiver() throws InterruptedException {
        receiver.shutdownNow().awaitTermination();
    }

    private RunningMember start(int samplingRate) throws Exception {
        return new RunningMember(
                dir,
                "--election-timeout=500",
                "--experimental-enable-distributed-tracing",
                "--distributed-tracing-address=127.0.0.1:" + receiver.getPort(),
                "--distributed-tracing-instance-id=first",
                "--distributed-tracing-sampling-rate=" + samplingRate);
    }

    private List<Span> awaitSpans(String lastSpanName) {
        Await.await(
                "the span " + lastSpanName,
                Duration.ofSeconds(30),
                () -> spans().stream().anyMatch(span -> span.getName().equals(lastSpanName)));
        return spans();
    }

    private List<Span> spans() {
        return receivedSpans.stream()
                .flatMap(resource -> resource.getScopeSpansList().stream())
                .flatMap(scope -> scope.getSpansList().stream())
                .toList();
    }

    @Test
    void aClientsTraceContinuesWithTheStagesOfAPut() throws Exception {
        try (var member = start(0)) {
            var _ = KVGrpc.newBlockingStub(member.channel()).range(get("not sampled"));
            var tracedChannel =
                    withHeader(member.channel(), "traceparent", "00-" + TRACE_ID + "-" + PARENT_SPAN_ID + "-01");
            var _ = KVGrpc.newBlockingStub(tracedChannel).put(put("key", "value"));

            var spans = awaitSpans("etcdserverpb.KV/Put");

            assertThat(spans)
                    .map(Span::getName)
                    .containsExactly("queue", "raft", "fsync", "apply", "etcdserverpb.KV/Put");
            assertThat(spans).map(Span::getTraceId).containsOnly(ByteString.fromHex(TRACE_ID));
            var request = spans.getLast();
            assertThat(request.getParentSpanId()).isEqualTo(ByteString.fromHex(PARENT_SPAN_ID));
            assertThat(spans.subList(0, 4)).allSatisfy(stage -> {
                assertThat(stage.getParentSpanId()).isEqualTo(request.getSpanId());
                assertThat(List.of(
                                request.getStartTimeUnixNano(),
                                stage.getStartTimeUnixNano(),
                                stage.getEndTimeUnixNano(),
                                request.getEndTimeUnixNano()))
                        .isSorted();
            });
            assertThat(receivedSpans.getFirst().getResource().getAttributesList())
                    .map(attribute ->
                            attribute.getKey() + "=" + attribute.getValue().getStringValue())
                    .contains("service.name=etcd", "service.instance.id=first");
        }
    }

    @Test
    void samplingRateAppliesToRequestsWithoutValidTraceContext() throws Exception {
        try (var member = start(1_000_000)) {
            var _ = KVGrpc.newBlockingStub(withHeader(member.channel(), "traceparent", "malformed"))
                    .range(get("key"));

            assertThat(awaitSpans("etcdserverpb.KV/Range"))
                    .map(Span::getName)
                    .containsExactly("read index", "etcdserverpb.KV/Range");
        }
    }
}
