package dev.cetera.tracing;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Empty;
import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.PutResponse;
import dev.cetera.node.Caller;
import dev.cetera.rpc.call.ClientRequest;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.protobuf.ProtoUtils;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class TracingInterceptorTest {
    private static final String SERVICE = "opentelemetry.proto.collector.trace.v1.TraceService";

    @Test
    void anExportHasTheHeadersAndResourceOfTheVariablesAndTheAttributesOfEtcd() throws Exception {
        var exported = new CompletableFuture<String>();
        var unparsed = ProtoUtils.marshaller(Empty.getDefaultInstance());
        var export = MethodDescriptor.newBuilder(unparsed, unparsed)
                .setType(MethodDescriptor.MethodType.UNARY)
                .setFullMethodName(SERVICE + "/Export")
                .build();
        var service = ServerServiceDefinition.builder(SERVICE).addMethod(export, (call, headers) -> {
            call.request(1);
            return new ServerCall.Listener<>() {
                @Override
                public void onMessage(Empty spans) {
                    exported.complete(headers + spans.toByteString().toString(ISO_8859_1));
                    call.close(Status.OK, new Metadata());
                }
            };
        });
        var collector = NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
                .addService(service.build())
                .build()
                .start();
        var environment =
                Map.of("OTEL_RESOURCE_ATTRIBUTES", "k8s.pod.name=db-0", "OTEL_EXPORTER_OTLP_HEADERS", "tenant=a");
        try (var tracing =
                new TracingInterceptor("dns:///127.0.0.1:" + collector.getPort(), "etcd", "", 1_000_000, environment)) {
            var request = new ClientRequest(
                    tracing, new PutCall(), new Metadata(), new Caller.Anonymous(), PutRequest.getDefaultInstance());
            assertThat(tracing.admit(request)).isNull();
            request.complete(Status.NOT_FOUND, null);

            assertThat(exported.get(30, TimeUnit.SECONDS))
                    .contains("tenant=a", "db-0", "rpc.system.name")
                    .containsPattern("(?s)rpc.method.{4}etcdserverpb.KV/Put")
                    .containsPattern("(?s)rpc.response.status_code.{4}NOT_FOUND");
        } finally {
            collector.shutdownNow().awaitTermination();
        }
    }

    private static final class PutCall extends ServerCall<PutRequest, PutResponse> {
        @Override
        public MethodDescriptor<PutRequest, PutResponse> getMethodDescriptor() {
            return KVGrpc.getPutMethod();
        }

        @Override
        public void request(int messages) {}

        @Override
        public void sendHeaders(Metadata headers) {}

        @Override
        public void sendMessage(PutResponse message) {}

        @Override
        public void close(Status status, Metadata trailers) {}

        @Override
        public boolean isCancelled() {
            return false;
        }
    }
}
