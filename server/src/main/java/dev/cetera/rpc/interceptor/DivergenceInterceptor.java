package dev.cetera.rpc.interceptor;

import dev.cetera.api.Refusal;
import dev.cetera.api.ceterapb.ClusterStatusGrpc;
import dev.cetera.api.etcdserverpb.MaintenanceGrpc;
import dev.cetera.node.Node;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import java.util.Set;

/// Rejects all calls to a member that has diverged, except those needed to diagnose it. Stateless and thread-safe.
public final class DivergenceInterceptor implements ServerInterceptor {
    private static final Set<String> SERVED = Set.of(
            ClusterStatusGrpc.getGetMethod().getFullMethodName(),
            MaintenanceGrpc.getStatusMethod().getFullMethodName(),
            MaintenanceGrpc.getHashKVMethod().getFullMethodName());

    private final Node node;

    public DivergenceInterceptor(Node node) {
        this.node = node;
    }

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        if (node.divergence() != null
                && !SERVED.contains(call.getMethodDescriptor().getFullMethodName())) {
            call.close(Refusal.DIVERGED.status(), new Metadata());
            return new ServerCall.Listener<>() {};
        }
        return next.startCall(call, headers);
    }
}
