package dev.cetera.lab.differential;

import com.google.protobuf.Message;
import dev.cetera.api.etcdserverpb.AuthGrpc;
import dev.cetera.api.etcdserverpb.ClusterGrpc;
import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.api.etcdserverpb.LeaseGrpc;
import dev.cetera.api.etcdserverpb.MaintenanceGrpc;
import dev.cetera.api.etcdserverpb.WatchGrpc;
import dev.cetera.api.v3electionpb.ElectionGrpc;
import dev.cetera.api.v3lockpb.LockGrpc;
import io.grpc.MethodDescriptor;
import java.util.Collection;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// A method of etcd's v3 API. Its bare name, such as `Put`, is unique among the services.
record Rpc(MethodDescriptor<Message, Message> method) {
    private static final Map<String, Rpc> BY_NAME = Stream.of(
                    KVGrpc.getServiceDescriptor(),
                    WatchGrpc.getServiceDescriptor(),
                    LeaseGrpc.getServiceDescriptor(),
                    ClusterGrpc.getServiceDescriptor(),
                    MaintenanceGrpc.getServiceDescriptor(),
                    AuthGrpc.getServiceDescriptor(),
                    LockGrpc.getServiceDescriptor(),
                    ElectionGrpc.getServiceDescriptor())
            .flatMap(service -> service.getMethods().stream())
            .map(Rpc::of)
            .collect(Collectors.toUnmodifiableMap(Rpc::name, rpc -> rpc));

    private static final Set<String> READ_ONLY = Set.of(
            "Range",
            "RangeStream",
            "Watch",
            "LeaseTimeToLive",
            "LeaseLeases",
            "MemberList",
            "Status",
            "Hash",
            "HashKV",
            "Snapshot",
            "AuthStatus",
            "UserGet",
            "UserList",
            "RoleGet",
            "RoleList",
            "Leader",
            "Observe");

    @SuppressWarnings("unchecked") // all requests and responses are protobuf messages
    static Rpc of(MethodDescriptor<?, ?> method) {
        return new Rpc((MethodDescriptor<Message, Message>) method);
    }

    static Rpc named(String name) {
        Rpc rpc = BY_NAME.get(name);
        if (rpc == null) {
            throw new IllegalArgumentException("method " + name + ": expected a method of the v3 API, such as Put");
        }
        return rpc;
    }

    static Collection<Rpc> all() {
        return BY_NAME.values();
    }

    String name() {
        return Objects.requireNonNull(method.getBareMethodName());
    }

    boolean is(String... names) {
        return Stream.of(names).map(Rpc::named).anyMatch(this::equals);
    }

    boolean isAuth() {
        return AuthGrpc.SERVICE_NAME.equals(method.getServiceName());
    }

    /// Returns whether the method never changes replicated state.
    boolean isReadOnly() {
        return READ_ONLY.contains(name());
    }

    Message.Builder newRequest() {
        var marshaller = (MethodDescriptor.PrototypeMarshaller<Message>) method.getRequestMarshaller();
        return Objects.requireNonNull(marshaller.getMessagePrototype()).newBuilderForType();
    }
}
