package dev.cetera.rpc.watch;

import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.WatchGrpc;
import dev.cetera.rpc.RequestParser;
import dev.cetera.rpc.RpcLimits;
import dev.cetera.rpc.call.RequestInterceptor;
import dev.cetera.rpc.call.ServiceBuilder;
import dev.cetera.rpc.interceptor.MetricsInterceptor;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import java.io.InputStream;
import java.util.List;

/// Implements `etcdserverpb.Watch`. Requests are protobuf messages; responses are sent as the bytes that the hub has
/// encoded. Immutable.
public final class WatchService {
    private static final MethodDescriptor<InputStream, WatchMessage> WATCH = WatchGrpc.getWatchMethod().toBuilder(
                    RequestParser.BYTES, new Bytes())
            .build();

    private final WatchDispatcher watching;
    private final RpcLimits limits;
    private final RequestInterceptor interceptor;

    public WatchService(WatchDispatcher watching, RpcLimits limits, RequestInterceptor interceptor) {
        this.interceptor = interceptor;
        this.watching = watching;
        this.limits = limits;
    }

    /// The service, for a server whose executor is direct.
    public ServerServiceDefinition definition() {
        return ServiceBuilder.definition(
                WatchGrpc.getServiceDescriptor(), List.of(ServerMethodDefinition.create(WATCH, this::begin)));
    }

    private ServerCall.Listener<InputStream> begin(ServerCall<InputStream, WatchMessage> call, Metadata metadata) {
        if (watching.isStopping()) {
            call.close(Refusal.STOPPED.status(), new Metadata());
            return new ServerCall.Listener<>() {};
        }
        var leader = MetricsInterceptor.needsLeader(metadata) ? WatchCall.Leader.NEEDED : WatchCall.Leader.NOT_NEEDED;
        var watch = new WatchCall(call, limits, watching, leader, interceptor);
        watch.begin();
        return watch;
    }

    private static final class Bytes implements MethodDescriptor.Marshaller<WatchMessage> {
        @Override
        public InputStream stream(WatchMessage message) {
            return message.stream();
        }

        @Override
        public WatchMessage parse(InputStream stream) {
            throw new IllegalStateException("a server does not receive watch responses");
        }
    }
}
