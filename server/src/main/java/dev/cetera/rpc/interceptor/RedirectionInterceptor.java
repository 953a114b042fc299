package dev.cetera.rpc.interceptor;

import dev.cetera.node.Node;
import dev.cetera.rpc.Redirection;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;

/// Applies [Redirection] to generated services, which start a unary method when the client half-closes. Thread-safe.
public final class RedirectionInterceptor implements ServerInterceptor {
    private final Node node;

    public RedirectionInterceptor(Node node) {
        this.node = node;
    }

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        var listener = next.startCall(call, headers);
        if (!Redirection.appliesTo(call, null, node.availability().state()) || !Redirection.isRetried(headers)) {
            return listener;
        }
        return new SimpleForwardingServerCallListener<>(listener) {
            @Override
            public void onHalfClose() {
                node.availability().hold(this::start, () -> Redirection.refuse(call));
            }

            private synchronized void start() {
                if (!call.isCancelled()) {
                    super.onHalfClose();
                }
            }

            @Override
            public synchronized void onCancel() {
                super.onCancel();
            }
        };
    }
}
