package dev.cetera.rpc.interceptor;

import dev.cetera.api.Refusal;
import dev.cetera.api.ceterapb.ClusterStatusGrpc;
import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.api.etcdserverpb.MaintenanceGrpc;
import dev.cetera.node.Node;
import dev.cetera.version.Feature;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import java.util.Set;

/// Rejects the calls that a learner does not serve: all except Status, the cluster status, Snapshot and serializable
/// Range. The KV service rejects linearizable ranges itself, because that needs the request. Thread-safe: stateless.
public final class LearnerInterceptor implements ServerInterceptor {
    private static final Set<String> SERVED = Set.of(
            ClusterStatusGrpc.getGetMethod().getFullMethodName(),
            KVGrpc.getRangeMethod().getFullMethodName(),
            MaintenanceGrpc.getStatusMethod().getFullMethodName(),
            MaintenanceGrpc.getSnapshotMethod().getFullMethodName());

    private final Node node;

    public LearnerInterceptor(Node node) {
        this.node = node;
    }

    /// Returns the error for a call that a learner does not serve, with the status code of the presented release.
    public static Status status(Node node) {
        var refusal = Refusal.NOT_SUPPORTED_FOR_LEARNER;
        return Feature.LEARNER_FAILED_PRECONDITION.in(node.release())
                ? Status.FAILED_PRECONDITION.withDescription(refusal.text())
                : refusal.status();
    }

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        if (node.isLearner() && !SERVED.contains(call.getMethodDescriptor().getFullMethodName())) {
            call.close(status(node), new Metadata());
            return new ServerCall.Listener<>() {};
        }
        return next.startCall(call, headers);
    }
}
