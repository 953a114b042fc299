package dev.cetera.embed;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import com.google.protobuf.Message;
import com.google.protobuf.UnknownFieldSet;
import dev.cetera.api.etcdserverpb.AuthGrpc;
import dev.cetera.api.etcdserverpb.ClusterGrpc;
import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.api.etcdserverpb.LeaseGrpc;
import dev.cetera.api.etcdserverpb.MaintenanceGrpc;
import dev.cetera.api.etcdserverpb.WatchGrpc;
import dev.cetera.api.v3electionpb.ElectionGrpc;
import dev.cetera.api.v3lockpb.LockGrpc;
import io.grpc.CallOptions;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.reflection.v1.ServerReflectionGrpc;
import io.grpc.stub.ClientCalls;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Sends malformed and oversized messages to every RPC. Each must be rejected with etcd's status code and text,
/// before the deadline.
final class MalformedRequestsTest {
    private static final MethodDescriptor.Marshaller<byte[]> RAW = new MethodDescriptor.Marshaller<>() {
        @Override
        public InputStream stream(byte[] value) {
            return new ByteArrayInputStream(value);
        }

        @Override
        public byte[] parse(InputStream stream) {
            return new byte[0];
        }
    };

    /// The methods that read at most a name from their request.
    private static final Predicate<MethodDescriptor<?, ?>> SKIPS_PARSING = method -> method.getFullMethodName()
                    .equals(MaintenanceGrpc.getSnapshotMethod().getFullMethodName())
            || HealthGrpc.SERVICE_NAME.equals(method.getServiceName());

    private static Stream<MethodDescriptor<?, ?>> methods() {
        return Stream.of(
                        KVGrpc.getServiceDescriptor(),
                        WatchGrpc.getServiceDescriptor(),
                        LeaseGrpc.getServiceDescriptor(),
                        ClusterGrpc.getServiceDescriptor(),
                        MaintenanceGrpc.getServiceDescriptor(),
                        AuthGrpc.getServiceDescriptor(),
                        LockGrpc.getServiceDescriptor(),
                        ElectionGrpc.getServiceDescriptor(),
                        ServerReflectionGrpc.getServiceDescriptor(),
                        HealthGrpc.getServiceDescriptor())
                .flatMap(service -> service.getMethods().stream())
                .filter(SKIPS_PARSING.negate());
    }

    private static Status callStatus(RunningMember member, MethodDescriptor<?, ?> method, byte[] request) {
        var raw = method.toBuilder(RAW, RAW)
                .setType(MethodDescriptor.MethodType.SERVER_STREAMING)
                .build();
        var options = CallOptions.DEFAULT.withDeadlineAfter(20, TimeUnit.SECONDS);
        return catchThrowableOfType(
                        StatusRuntimeException.class,
                        () -> ClientCalls.blockingServerStreamingCall(member.channel(), raw, options, request)
                                .forEachRemaining(_ -> {}))
                .getStatus();
    }

    /// Sends each field as `fixed32`, which none of them is.
    @Test
    void everyRpcRejectsAFieldWithTheWrongWireType(@TempDir Path dir) throws Exception {
        try (var member = new RunningMember(dir)) {
            for (var method : (Iterable<MethodDescriptor<?, ?>>) methods()::iterator) {
                var marshaller = (MethodDescriptor.PrototypeMarshaller<?>) method.getRequestMarshaller();
                var prototype = (Message) Objects.requireNonNull(marshaller.getMessagePrototype());
                var value = UnknownFieldSet.Field.newBuilder().addFixed32(7).build();
                for (var field : prototype.getDescriptorForType().getFields()) {
                    var request = UnknownFieldSet.newBuilder()
                            .addField(field.getNumber(), value)
                            .build();
                    assertThat(callStatus(member, method, request.toByteArray()).getDescription())
                            .as("%s", field)
                            .startsWith("grpc: error unmarshalling request: proto: wrong wireType");
                }
            }
        }
    }

    @Test
    void everyRpcRejectsMalformedAndOversizedRequests(@TempDir Path dir) throws Exception {
        try (var member = new RunningMember(dir, "--max-request-bytes=1000")) {
            byte[] tooLarge = new byte[1000 + (512 << 10) + 1];
            for (var method : (Iterable<MethodDescriptor<?, ?>>) methods()::iterator) {
                for (byte[] garbage : List.of(new byte[] {-1, -1, -1}, new byte[] {1 << 3 | 2, 9, 'x'})) {
                    var status = callStatus(member, method, garbage);
                    assertThat(status.getCode()).as("%s", method).isEqualTo(Status.Code.INTERNAL);
                    assertThat(status.getDescription()).startsWith("grpc: error unmarshalling request: ");
                }
                assertThat(callStatus(member, method, tooLarge))
                        .as("%s", method)
                        .extracting(Status::getCode, Status::getDescription)
                        .containsExactly(
                                Status.Code.RESOURCE_EXHAUSTED,
                                "grpc: received message larger than max (525289 vs. 525288)");
            }
        }
    }
}
