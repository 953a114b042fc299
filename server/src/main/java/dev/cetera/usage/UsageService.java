package dev.cetera.usage;

import dev.cetera.api.ceterapb.TopRequest;
import dev.cetera.api.ceterapb.TopResponse;
import dev.cetera.api.ceterapb.UsageGrpc;
import dev.cetera.node.Callback;
import dev.cetera.node.Node;
import dev.cetera.rpc.RpcLimits;
import dev.cetera.rpc.call.RequestInterceptor;
import dev.cetera.rpc.call.ServiceBuilder;
import io.grpc.ServerServiceDefinition;

/// Implements `ceterapb.Usage`. Thread-safe.
public record UsageService(Accounting accounting, StoredSizes stored) {
    public ServerServiceDefinition definition(Node node, RpcLimits limits, RequestInterceptor interceptor) {
        return new ServiceBuilder(UsageGrpc.getServiceDescriptor(), limits.maxMessageBytes(), node, interceptor)
                .unary(UsageGrpc.getTopMethod(), TopRequest.parser(), this::top)
                .build();
    }

    private void top(Node node, TopRequest request, Callback<TopResponse> callback) {
        node.requireRoot(callback, () -> {
            var report = accounting.report().setMemberID(node.memberId());
            if (request.getStored()) {
                var _ = stored.report()
                        .thenAccept(sizes ->
                                callback.onSuccess(report.mergeFrom(sizes).build()));
            } else {
                callback.onSuccess(report.build());
            }
        });
    }
}
