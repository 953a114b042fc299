package dev.cetera.rpc.interceptor;

import dev.cetera.api.Refusal;
import dev.cetera.node.Node;
import dev.cetera.rpc.MethodTraits;
import dev.cetera.rpc.MethodTraits.Trait;
import dev.cetera.version.Feature;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;

/// Rejects the calls that a learner does not serve. Thread-safe: stateless.
public final class LearnerInterceptor implements ServerInterceptor {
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
        if (node.isLearner() && !MethodTraits.of(call.getMethodDescriptor()).has(Trait.ON_LEARNER)) {
            call.close(status(node), new Metadata());
            return new ServerCall.Listener<>() {};
        }
        return next.startCall(call, headers);
    }
}
