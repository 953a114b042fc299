package dev.cetera.rpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.api.ceterapb.ClusterStatusGrpc;
import dev.cetera.api.ceterapb.ReleaseGrpc;
import dev.cetera.api.ceterapb.UsageGrpc;
import dev.cetera.api.etcdserverpb.AuthGrpc;
import dev.cetera.api.etcdserverpb.ClusterGrpc;
import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.api.etcdserverpb.LeaseGrpc;
import dev.cetera.api.etcdserverpb.MaintenanceGrpc;
import dev.cetera.api.etcdserverpb.WatchGrpc;
import dev.cetera.api.v3electionpb.ElectionGrpc;
import dev.cetera.api.v3lockpb.LockGrpc;
import dev.cetera.rpc.MethodTraits.Trait;
import io.grpc.MethodDescriptor;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.reflection.v1.ServerReflectionGrpc;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class MethodTraitsTest {
    private static final List<MethodDescriptor<?, ?>> METHODS = Stream.of(
                    AuthGrpc.getServiceDescriptor(),
                    ClusterGrpc.getServiceDescriptor(),
                    KVGrpc.getServiceDescriptor(),
                    LeaseGrpc.getServiceDescriptor(),
                    MaintenanceGrpc.getServiceDescriptor(),
                    WatchGrpc.getServiceDescriptor(),
                    ClusterStatusGrpc.getServiceDescriptor(),
                    ReleaseGrpc.getServiceDescriptor(),
                    UsageGrpc.getServiceDescriptor(),
                    ElectionGrpc.getServiceDescriptor(),
                    LockGrpc.getServiceDescriptor(),
                    HealthGrpc.getServiceDescriptor(),
                    ServerReflectionGrpc.getServiceDescriptor(),
                    io.grpc.reflection.v1alpha.ServerReflectionGrpc.getServiceDescriptor())
            .flatMap(service -> service.getMethods().stream())
            .toList();

    @Test
    void traitsTableListsExactlyTheGrpcMethods() {
        assertThat(METHODS)
                .map(MethodDescriptor::getFullMethodName)
                .containsExactlyInAnyOrderElementsOf(MethodTraits.TABLE.keySet());
    }

    @Test
    void traitsLookupOfUnknownMethodThrows() {
        var method = KVGrpc.getPutMethod().toBuilder()
                .setFullMethodName("etcdserverpb.KV/Get")
                .build();
        assertThatThrownBy(() -> MethodTraits.of(method)).hasMessageContaining("no row for etcdserverpb.KV/Get");
    }

    @Test
    void streamsHaveALongLivedBudgetAndNoUnaryTraits() {
        assertThat(METHODS).allSatisfy(method -> {
            var row = MethodTraits.of(method);
            assertThat(row.kind() == CallKind.STREAMING)
                    .isEqualTo(!method.getType().clientSendsOneMessage());
            if (method.getType() != MethodDescriptor.MethodType.UNARY) {
                assertThat(row.kind()).isNotEqualTo(CallKind.SHORT);
                assertThat(row.traits()).doesNotContain(Trait.CHUNKED, Trait.DIRECT);
            }
        });
    }
}
