package dev.cetera.rpc.call;

import dev.cetera.v2.V2Event;
import dev.cetera.v2.V2Node;
import dev.cetera.watch.Events;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// See [RequestInterceptor#chain]. Immutable.
record InterceptorChain(List<RequestInterceptor> interceptors) implements RequestInterceptor {
    @Override
    public @Nullable Status admit(ClientRequest request) {
        for (var interceptor : interceptors) {
            var refusal = interceptor.admit(request);
            if (refusal != null) {
                return refusal;
            }
        }
        return null;
    }

    @Override
    public void completed(ClientRequest request) {
        for (var interceptor : interceptors) {
            interceptor.completed(request);
        }
    }

    @Override
    public boolean needsApplyOrder() {
        return interceptors.stream().anyMatch(RequestInterceptor::needsApplyOrder);
    }

    @Override
    public void eventsSent(Client client, Events events) {
        for (var interceptor : interceptors) {
            interceptor.eventsSent(client, events);
        }
    }

    @Override
    public @Nullable Status admitV2(V2KeyRequest request) {
        for (var interceptor : interceptors) {
            var refusal = interceptor.admitV2(request);
            if (refusal != null) {
                return refusal;
            }
        }
        return null;
    }

    @Override
    public void v2KeyCompleted(V2KeyRequest request, long elapsedNanos, @Nullable V2Event change) {
        interceptors.forEach(interceptor -> interceptor.v2KeyCompleted(request, elapsedNanos, change));
    }

    @Override
    public void v2NodeSent(Client client, V2Node node) {
        interceptors.forEach(interceptor -> interceptor.v2NodeSent(client, node));
    }

    @Override
    public void v2EventSent(Client client, V2Event event) {
        interceptors.forEach(interceptor -> interceptor.v2EventSent(client, event));
    }

    @Override
    public void v2Completed(Client client, String method, String path, int status) {
        for (var interceptor : interceptors) {
            interceptor.v2Completed(client, method, path, status);
        }
    }

    @Override
    public ServerServiceDefinition wrap(ServerServiceDefinition service) {
        var wrapped = service;
        for (var interceptor : interceptors) {
            wrapped = interceptor.wrap(wrapped);
        }
        return wrapped;
    }
}
