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
import dev.cetera.rpc.call.ResponseHeaders;
import dev.cetera.rpc.call.ServiceBuilder;
import io.grpc.ServerServiceDefinition;

/// Implements the Cluster service, which lists and changes members. As in etcd, its response headers have no revision.
/// Thread-safe.
final class ClusterService {
    private final Node node;
    private final ResponseHeaders headers;
    private final RpcLimits limits;

    ClusterService(Node node, RpcLimits limits) {
        this.node = node;
        this.headers = new ResponseHeaders(node);
        this.limits = limits;
    }

    ServerServiceDefinition definition() {
        return new ServiceBuilder(ClusterGrpc.getServiceDescriptor(), limits.maxMessageBytes(), node)
                .unary(ClusterGrpc.getMemberAddMethod(), MemberAddRequest.parser(), this::add)
                .unary(ClusterGrpc.getMemberRemoveMethod(), MemberRemoveRequest.parser(), this::remove)
                .unary(ClusterGrpc.getMemberUpdateMethod(), MemberUpdateRequest.parser(), this::update)
                .unary(ClusterGrpc.getMemberListMethod(), MemberListRequest.parser(), this::list)
                .unary(ClusterGrpc.getMemberPromoteMethod(), MemberPromoteRequest.parser(), this::promote)
                .build();
    }

    private void add(Node node, MemberAddRequest request, Callback<MemberAddResponse> callback) {
        node.memberAdd(
                request,
                new MappingCallback<>(
                        callback,
                        done -> done.toBuilder()
                                .setHeader(headers.withoutRevision())
                                .build()));
    }

    private void remove(Node node, MemberRemoveRequest request, Callback<MemberRemoveResponse> callback) {
        node.memberRemove(
                request,
                new MappingCallback<>(
                        callback,
                        done -> done.toBuilder()
                                .setHeader(headers.withoutRevision())
                                .build()));
    }

    private void update(Node node, MemberUpdateRequest request, Callback<MemberUpdateResponse> callback) {
        node.memberUpdate(
                request,
                new MappingCallback<>(
                        callback,
                        done -> done.toBuilder()
                                .setHeader(headers.withoutRevision())
                                .build()));
    }

    private void promote(Node node, MemberPromoteRequest request, Callback<MemberPromoteResponse> callback) {
        node.memberPromote(
                request,
                new MappingCallback<>(
                        callback,
                        done -> done.toBuilder()
                                .setHeader(headers.withoutRevision())
                                .build()));
    }

    private void list(Node node, MemberListRequest request, Callback<MemberListResponse> callback) {
        node.memberList(new MappingCallback<>(
                callback,
                done -> done.toBuilder().setHeader(headers.withoutRevision()).build()));
    }
}
