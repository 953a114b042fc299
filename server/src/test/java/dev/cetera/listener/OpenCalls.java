package dev.cetera.listener;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/// Tracks a channel's calls in order to cancel them. A channel's shutdown does not reach a call whose response has
/// arrived but was never read, so gRPC's client would keep its buffers, which counts as a leak. Thread-safe.
final class OpenCalls implements ClientInterceptor {
    private final Set<ClientCall<?, ?>> calls = ConcurrentHashMap.newKeySet();

    @Override
    public <Q, A> ClientCall<Q, A> interceptCall(MethodDescriptor<Q, A> method, CallOptions options, Channel next) {
        var call = next.newCall(method, options);
        return new SimpleForwardingClientCall<>(call) {
            @Override
            public void start(Listener<A> listener, Metadata headers) {
                calls.add(call);
                var tracking = new SimpleForwardingClientCallListener<A>(listener) {
                    @Override
                    public void onClose(Status status, Metadata trailers) {
                        calls.remove(call);
                        super.onClose(status, trailers);
                    }
                };
                super.start(tracking, headers);
            }
        };
    }

    void cancelAll() {
        calls.forEach(call -> call.cancel("the test has ended", null));
    }
}
