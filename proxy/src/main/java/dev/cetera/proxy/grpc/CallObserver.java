package dev.cetera.proxy.grpc;

import dev.cetera.logs.Log;
import dev.cetera.metrics.GrpcMetrics;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.Status;
import java.util.concurrent.atomic.AtomicBoolean;

/// Counts the calls of one method and optionally logs their status. Messages are never logged, because they contain
/// passwords and values. Thread-safe.
record CallObserver<Q, A>(ServerCallHandler<Q, A> handler, GrpcMetrics.Method counters, boolean isLoggingEnabled)
        implements ServerCallHandler<Q, A> {
    private static final Log LOG = Log.of("proxy/grpcproxy");

    @Override
    public ServerCall.Listener<Q> startCall(ServerCall<Q, A> call, Metadata headers) {
        counters.started.increment();
        var ended = new AtomicBoolean();
        var observedCall = new SimpleForwardingServerCall<>(call) {
            @Override
            public void sendMessage(A message) {
                counters.sent.increment();
                super.sendMessage(message);
            }

            @Override
            public void close(Status status, Metadata trailers) {
                finish(call, ended, status.getCode());
                super.close(status, trailers);
            }
        };
        return new SimpleForwardingServerCallListener<>(handler.startCall(observedCall, headers)) {
            @Override
            public void onMessage(Q message) {
                counters.received.increment();
                super.onMessage(message);
            }

            @Override
            public void onCancel() {
                finish(call, ended, Status.Code.CANCELLED);
                super.onCancel();
            }
        };
    }

    private void finish(ServerCall<Q, A> call, AtomicBoolean ended, Status.Code code) {
        if (ended.compareAndSet(false, true)) {
            counters.recordHandled(code, 0);
            if (isLoggingEnabled) {
                LOG.info("finished call " + call.getMethodDescriptor().getFullMethodName() + " from "
                        + call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR) + " with code " + code);
            }
        }
    }
}
