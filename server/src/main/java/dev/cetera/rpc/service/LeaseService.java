package dev.cetera.rpc.service;

import dev.cetera.api.etcdserverpb.LeaseGrantRequest;
import dev.cetera.api.etcdserverpb.LeaseGrantResponse;
import dev.cetera.api.etcdserverpb.LeaseGrpc;
import dev.cetera.api.etcdserverpb.LeaseLeasesRequest;
import dev.cetera.api.etcdserverpb.LeaseLeasesResponse;
import dev.cetera.api.etcdserverpb.LeaseRevokeRequest;
import dev.cetera.api.etcdserverpb.LeaseRevokeResponse;
import dev.cetera.api.etcdserverpb.LeaseTimeToLiveRequest;
import dev.cetera.api.etcdserverpb.LeaseTimeToLiveResponse;
import dev.cetera.node.Callback;
import dev.cetera.node.Node;
import dev.cetera.node.StreamedResponse;
import dev.cetera.rpc.RpcLimits;
import dev.cetera.rpc.call.MappingCallback;
import dev.cetera.rpc.call.RequestInterceptor;
import dev.cetera.rpc.call.ResponseHeaders;
import dev.cetera.rpc.call.ServiceBuilder;
import io.grpc.ServerServiceDefinition;

/// Implements the Lease service: grant, revoke, keep-alive, time-to-live and list. Thread-safe.
final class LeaseService {
    private final Node node;
    private final ResponseHeaders headers;
    private final RpcLimits limits;
    private final RequestInterceptor interceptor;

    LeaseService(Node node, RpcLimits limits, RequestInterceptor interceptor) {
        this.interceptor = interceptor;
        this.node = node;
        this.headers = new ResponseHeaders(node);
        this.limits = limits;
    }

    ServerServiceDefinition definition() {
        return new ServiceBuilder(LeaseGrpc.getServiceDescriptor(), limits.maxMessageBytes(), node, interceptor)
                        .unary(LeaseGrpc.getLeaseGrantMethod(), LeaseGrantRequest.parser(), this::grant)
                        .unary(LeaseGrpc.getLeaseRevokeMethod(), LeaseRevokeRequest.parser(), this::revoke)
                        .stream(
                                LeaseGrpc.getLeaseKeepAliveMethod(),
                                new KeepAliveStream(node, limits.maxMessageBytes(), interceptor))
                        .streamedUnary(
                                LeaseGrpc.getLeaseTimeToLiveMethod(), LeaseTimeToLiveRequest.parser(), this::timeToLive)
                        .unary(LeaseGrpc.getLeaseLeasesMethod(), LeaseLeasesRequest.parser(), this::leases)
                        .build();
    }

    private void grant(Node node, LeaseGrantRequest request, Callback<LeaseGrantResponse> callback) {
        node.leaseGrant(
                request,
                new MappingCallback<>(
                        callback,
                        response -> response.toBuilder()
                                .setHeader(headers.complete(response.getHeader()))
                                .build()));
    }

    private void revoke(Node node, LeaseRevokeRequest request, Callback<LeaseRevokeResponse> callback) {
        node.leaseRevoke(
                request,
                new MappingCallback<>(
                        callback,
                        response -> response.toBuilder()
                                .setHeader(headers.complete(response.getHeader()))
                                .build()));
    }

    private void timeToLive(
            Node node, LeaseTimeToLiveRequest request, Callback<StreamedResponse<LeaseTimeToLiveResponse>> callback) {
        node.leaseTimeToLive(
                request,
                new MappingCallback<>(
                        callback,
                        response -> response.withMessage(response.message().toBuilder()
                                .setHeader(headers.complete(response.message().getHeader()))
                                .build())));
    }

    private void leases(Node node, LeaseLeasesRequest request, Callback<LeaseLeasesResponse> callback) {
        node.leaseLeases(new MappingCallback<>(
                callback,
                response -> response.toBuilder()
                        .setHeader(headers.complete(response.getHeader()))
                        .build()));
    }
}
