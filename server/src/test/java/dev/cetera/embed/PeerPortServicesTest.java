package dev.cetera.embed;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.api.ceterapb.ClusterStatusGrpc;
import dev.cetera.api.ceterapb.ReleaseGrpc;
import dev.cetera.api.etcdserverpb.AuthGrpc;
import dev.cetera.api.etcdserverpb.ClusterGrpc;
import dev.cetera.api.etcdserverpb.HashKVRequest;
import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.api.etcdserverpb.LeaseGrpc;
import dev.cetera.api.etcdserverpb.MaintenanceGrpc;
import dev.cetera.api.etcdserverpb.WatchGrpc;
import dev.cetera.testkit.LoopbackPorts;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.MethodDescriptor;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.ClientCalls;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.stream.Stream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class PeerPortServicesTest {
    @ParameterizedTest
    @ValueSource(strings = {"3.3", "3.7"})
    void onlyHashKvAndTheHealthCheckAreServed(String release, @TempDir Path dir) throws Exception {
        int port = LoopbackPorts.freePort();
        var channel =
                NettyChannelBuilder.forAddress("127.0.0.1", port).usePlaintext().build();
        try (var _ = new RunningMember(
                dir, "--initial-cluster-release=" + release, "--listen-peer-urls=http://127.0.0.1:" + port)) {
            var hash = MaintenanceGrpc.newBlockingStub(channel).hashKV(HashKVRequest.getDefaultInstance());
            var health = HealthGrpc.newBlockingStub(channel).check(HealthCheckRequest.getDefaultInstance());

            assertThat(hash.getHeader().getRevision()).isOne();
            assertThat(health.getStatus()).isEqualTo(ServingStatus.SERVING);
            Stream.of(
                            KVGrpc.getServiceDescriptor(),
                            WatchGrpc.getServiceDescriptor(),
                            LeaseGrpc.getServiceDescriptor(),
                            ClusterGrpc.getServiceDescriptor(),
                            MaintenanceGrpc.getServiceDescriptor(),
                            AuthGrpc.getServiceDescriptor(),
                            ReleaseGrpc.getServiceDescriptor(),
                            ClusterStatusGrpc.getServiceDescriptor())
                    .flatMap(service -> service.getMethods().stream())
                    .filter(method -> !"HashKV".equals(method.getBareMethodName()))
                    .forEach(method -> assertThatThrownBy(() -> call(channel, method))
                            .as(method.getFullMethodName())
                            .hasMessageStartingWith("UNIMPLEMENTED: Method not found"));
        } finally {
            channel.shutdownNow();
        }
    }

    private static <Q, A> void call(Channel channel, MethodDescriptor<Q, A> method) {
        var options = CallOptions.DEFAULT.withDeadlineAfter(Duration.ofSeconds(20));
        var _ = ClientCalls.blockingUnaryCall(
                channel, method, options, method.parseRequest(InputStream.nullInputStream()));
    }
}
