package dev.cetera.rpc.watch;

import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.WatchGrpc;
import dev.cetera.rpc.Redirection;
import dev.cetera.rpc.RequestParser;
import dev.cetera.rpc.RpcLimits;
import dev.cetera.rpc.call.RequestInterceptor;
import dev.cetera.rpc.call.ServiceBuilder;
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
                    RequestParser.MARSHALLER, new WatchMessageMarshaller())
            .build();

    private final WatchDispatcher dispatcher;
    private final RpcLimits limits;
    private final RequestInterceptor interceptor;

    public WatchService(WatchDispatcher dispatcher, RpcLimits limits, RequestInterceptor interceptor) {
        this.interceptor = interceptor;
        this.dispatcher = dispatcher;
        this.limits = limits;
    }

    /// The service, for a server whose executor is direct.
    public ServerServiceDefinition definition() {
        return ServiceBuilder.definition(
                WatchGrpc.getServiceDescriptor(), List.of(ServerMethodDefinition.create(WATCH, this::startCall)));
    }

    private ServerCall.Listener<InputStream> startCall(ServerCall<InputStream, WatchMessage> call, Metadata metadata) {
        if (dispatcher.isStopping()) {
            call.close(Refusal.STOPPED.status(), new Metadata());
            return new ServerCall.Listener<>() {};
        }
        var leader = Redirection.requiresLeader(metadata)
                ? WatchCall.LeaderRequirement.REQUIRED
                : WatchCall.LeaderRequirement.NOT_REQUIRED;
        var watch = new WatchCall(call, limits, dispatcher, leader, WatchCall.Resumption.of(metadata), interceptor);
        watch.begin();
        return watch;
    }

    private static final class WatchMessageMarshaller implements MethodDescriptor.Marshaller<WatchMessage> {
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
