package dev.cetera.embed;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthCheckResponse;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.reflection.v1.ServerReflectionGrpc;
import io.grpc.reflection.v1.ServerReflectionRequest;
import io.grpc.reflection.v1.ServerReflectionResponse;
import io.grpc.reflection.v1.ServiceResponse;
import io.grpc.stub.StreamObserver;
import java.nio.file.Path;
import java.util.Iterator;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ReflectionAndHealthTest {
    @Test
    void memberServesGrpcReflectionAndHealthWatch(@TempDir Path dir) throws Exception {
        try (var member = new RunningMember(dir)) {
            var listRequest =
                    ServerReflectionRequest.newBuilder().setListServices("*").build();
            assertThat(reflect(member, listRequest).getListServicesResponse().getServiceList())
                    .extracting(ServiceResponse::getName)
                    .contains(
                            "etcdserverpb.KV",
                            "etcdserverpb.Watch",
                            "etcdserverpb.Lease",
                            "etcdserverpb.Cluster",
                            "etcdserverpb.Maintenance",
                            "etcdserverpb.Auth",
                            "v3lockpb.Lock",
                            "v3electionpb.Election",
                            "grpc.health.v1.Health",
                            "grpc.reflection.v1alpha.ServerReflection");
            var symbolRequest = ServerReflectionRequest.newBuilder()
                    .setFileContainingSymbol("etcdserverpb.RangeRequest")
                    .build();
            assertThat(reflect(member, symbolRequest)
                            .getFileDescriptorResponse()
                            .getFileDescriptorProtoCount())
                    .isPositive();

            Iterator<HealthCheckResponse> serverHealth =
                    HealthGrpc.newBlockingStub(member.channel()).watch(HealthCheckRequest.getDefaultInstance());
            assertThat(serverHealth.next().getStatus()).isEqualTo(ServingStatus.SERVING);
            Iterator<HealthCheckResponse> unknownServiceHealth = HealthGrpc.newBlockingStub(member.channel())
                    .watch(HealthCheckRequest.newBuilder().setService("nix").build());
            assertThat(unknownServiceHealth.next().getStatus()).isEqualTo(ServingStatus.SERVICE_UNKNOWN);
        }
    }

    private static ServerReflectionResponse reflect(RunningMember member, ServerReflectionRequest request)
            throws Exception {
        var future = new CompletableFuture<ServerReflectionResponse>();
        var requests = ServerReflectionGrpc.newStub(member.channel())
                .serverReflectionInfo(new StreamObserver<ServerReflectionResponse>() {
                    @Override
                    public void onNext(ServerReflectionResponse response) {
                        future.complete(response);
                    }

                    @Override
                    public void onError(Throwable error) {
                        future.completeExceptionally(error);
                    }

                    @Override
                    public void onCompleted() {}
                });
        requests.onNext(request);
        requests.onCompleted();
        return future.get(20, TimeUnit.SECONDS);
    }
}
