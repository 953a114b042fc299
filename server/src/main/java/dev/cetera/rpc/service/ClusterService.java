package dev.cetera.rpc.service;

import dev.cetera.api.etcdserverpb.ClusterGrpc;
import dev.cetera.api.etcdserverpb.MemberAddRequest;
import dev.cetera.api.etcdserverpb.MemberAddResponse;
import dev.cetera.api.etcdserverpb.MemberListRequest;
import dev.cetera.api.etcdserverpb.MemberListResponse;
import dev.cetera.api.etcdserverpb.MemberPromoteRequest;
import dev.cetera.api.etcdserverpb.MemberPromoteResponse;
import dev.cetera.api.etcdserverpb.MemberRemoveRequest;
import dev.cetera.api.etcdserverpb.MemberRemoveResponse;
import dev.cetera.api.etcdserverpb.MemberUpdateRequest;
import dev.cetera.api.etcdserverpb.MemberUpdateResponse;
import dev.cetera.node.Callback;
import dev.cetera.node.Node;
import dev.cetera.rpc.RpcLimits;
import dev.cetera.rpc.call.MappingCallback;
import dev.cetera.rpc.call.RequestInterceptor;
import dev.cetera.rpc.call.ResponseHeaders;
import dev.cetera.rpc.call.ServiceBuilder;
import dev.cetera.rpc.call.UnaryHandler;
import dev.cetera.rpc.interceptor.CallCredential;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerServiceDefinition;
import java.io.InputStream;
import org.jspecify.annotations.Nullable;

/// Implements the Cluster service, which lists and changes members. As in etcd, its response headers have no revision.
/// Thread-safe.
final class ClusterService {
    private final Node node;
    private final ResponseHeaders headers;
    private final RpcLimits limits;
    private final RequestInterceptor interceptor;

    ClusterService(Node node, RpcLimits limits, RequestInterceptor interceptor) {
        this.interceptor = interceptor;
        this.node = node;
        this.headers = new ResponseHeaders(node);
        this.limits = limits;
    }

    ServerServiceDefinition definition() {
        return new ServiceBuilder(ClusterGrpc.getServiceDescriptor(), limits.maxMessageBytes(), node, interceptor)
                        .unary(ClusterGrpc.getMemberAddMethod(), MemberAddRequest.parser(), this::add)
                        .unary(ClusterGrpc.getMemberRemoveMethod(), MemberRemoveRequest.parser(), this::remove)
                        .unary(ClusterGrpc.getMemberUpdateMethod(), MemberUpdateRequest.parser(), this::update)
                        .unary(ClusterGrpc.getMemberListMethod(), MemberListRequest.parser(), this::list)
                        .stream(ClusterGrpc.getMemberPromoteMethod(), this::startPromotion)
                        .build();
    }

    private void add(Node node, MemberAddRequest request, Callback<MemberAddResponse> callback) {
        node.memberAdd(
                request,
                new MappingCallback<>(
                        callback,
                        response -> response.toBuilder()
                                .setHeader(headers.withoutRevision())
                                .build()));
    }

    private void remove(Node node, MemberRemoveRequest request, Callback<MemberRemoveResponse> callback) {
        node.memberRemove(
                request,
                new MappingCallback<>(
                        callback,
                        response -> response.toBuilder()
                                .setHeader(headers.withoutRevision())
                                .build()));
    }

    private void update(Node node, MemberUpdateRequest request, Callback<MemberUpdateResponse> callback) {
        node.memberUpdate(
                request,
                new MappingCallback<>(
                        callback,
                        response -> response.toBuilder()
                                .setHeader(headers.withoutRevision())
                                .build()));
    }

    /// Starts a promotion as a unary call that keeps the caller's token, because a follower forwards it to the leader.
    private ServerCall.Listener<InputStream> startPromotion(
            ServerCall<InputStream, MemberPromoteResponse> call, Metadata metadata) {
        var token = CallCredential.tokenOf(metadata);
        return new UnaryHandler<MemberPromoteRequest, MemberPromoteResponse>(
                        MemberPromoteRequest.parser(),
                        limits.maxMessageBytes(),
                        node,
                        interceptor,
                        (callerNode, request, callback) -> promote(callerNode, request, token, callback))
                .startCall(call, metadata);
    }

    private void promote(
            Node node, MemberPromoteRequest request, @Nullable String token, Callback<MemberPromoteResponse> callback) {
        node.memberPromote(
                request,
                token,
                new MappingCallback<>(
                        callback,
                        response -> response.toBuilder()
                                .setHeader(headers.withoutRevision())
                                .build()));
    }

    private void list(Node node, MemberListRequest request, Callback<MemberListResponse> callback) {
        if (request.getLinearizable()) {
            node.linearize(Callback.andThen(callback, _ -> listLocal(node, callback)));
        } else {
            listLocal(node, callback);
        }
    }

    private void listLocal(Node node, Callback<MemberListResponse> callback) {
        node.memberList(new MappingCallback<>(
                callback,
                response -> response.toBuilder()
                        .setHeader(headers.withoutRevision())
                        .build()));
    }
}
