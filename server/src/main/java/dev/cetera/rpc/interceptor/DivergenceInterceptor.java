package dev.cetera.rpc.interceptor;

import dev.cetera.api.Refusal;
import dev.cetera.node.Node;
import dev.cetera.rpc.MethodTraits;
import dev.cetera.rpc.MethodTraits.Trait;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;

/// Rejects all calls to a member that has diverged, except those needed to diagnose it. Stateless and thread-safe.
public final class DivergenceInterceptor implements ServerInterceptor {
    private final Node node;

    public DivergenceInterceptor(Node node) {
        this.node = node;
    }

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        if (node.divergence() != null
                && !MethodTraits.of(call.getMethodDescriptor()).has(Trait.WHEN_DIVERGED)) {
            call.close(Refusal.DIVERGED.status(), new Metadata());
            return new ServerCall.Listener<>() {};
        }
        return next.startCall(call, headers);
    }
}
