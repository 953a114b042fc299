package dev.cetera.rpc.service;

import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import dev.cetera.api.etcdserverpb.AuthDisableRequest;
import dev.cetera.api.etcdserverpb.AuthDisableResponse;
import dev.cetera.api.etcdserverpb.AuthEnableRequest;
import dev.cetera.api.etcdserverpb.AuthEnableResponse;
import dev.cetera.api.etcdserverpb.AuthGrpc;
import dev.cetera.api.etcdserverpb.AuthRoleAddRequest;
import dev.cetera.api.etcdserverpb.AuthRoleAddResponse;
import dev.cetera.api.etcdserverpb.AuthRoleDeleteRequest;
import dev.cetera.api.etcdserverpb.AuthRoleDeleteResponse;
import dev.cetera.api.etcdserverpb.AuthRoleGetRequest;
import dev.cetera.api.etcdserverpb.AuthRoleGetResponse;
import dev.cetera.api.etcdserverpb.AuthRoleGrantPermissionRequest;
import dev.cetera.api.etcdserverpb.AuthRoleGrantPermissionResponse;
import dev.cetera.api.etcdserverpb.AuthRoleListRequest;
import dev.cetera.api.etcdserverpb.AuthRoleListResponse;
import dev.cetera.api.etcdserverpb.AuthRoleRevokePermissionRequest;
import dev.cetera.api.etcdserverpb.AuthRoleRevokePermissionResponse;
import dev.cetera.api.etcdserverpb.AuthStatusRequest;
import dev.cetera.api.etcdserverpb.AuthStatusResponse;
import dev.cetera.api.etcdserverpb.AuthUserAddRequest;
import dev.cetera.api.etcdserverpb.AuthUserAddResponse;
import dev.cetera.api.etcdserverpb.AuthUserChangePasswordRequest;
import dev.cetera.api.etcdserverpb.AuthUserChangePasswordResponse;
import dev.cetera.api.etcdserverpb.AuthUserDeleteRequest;
import dev.cetera.api.etcdserverpb.AuthUserDeleteResponse;
import dev.cetera.api.etcdserverpb.AuthUserGetRequest;
import dev.cetera.api.etcdserverpb.AuthUserGetResponse;
import dev.cetera.api.etcdserverpb.AuthUserGrantRoleRequest;
import dev.cetera.api.etcdserverpb.AuthUserGrantRoleResponse;
import dev.cetera.api.etcdserverpb.AuthUserListRequest;
import dev.cetera.api.etcdserverpb.AuthUserListResponse;
import dev.cetera.api.etcdserverpb.AuthUserRevokeRoleRequest;
import dev.cetera.api.etcdserverpb.AuthUserRevokeRoleResponse;
import dev.cetera.api.etcdserverpb.AuthenticateRequest;
import dev.cetera.api.etcdserverpb.AuthenticateResponse;
import dev.cetera.api.etcdserverpb.InternalRaftRequest;
import dev.cetera.api.etcdserverpb.ResponseHeader;
import dev.cetera.node.Callback;
import dev.cetera.node.Node;
import dev.cetera.rpc.RpcLimits;
import dev.cetera.rpc.call.MappingCallback;
import dev.cetera.rpc.call.RequestInterceptor;
import dev.cetera.rpc.call.ResponseHeaders;
import dev.cetera.rpc.call.ServiceBuilder;
import io.grpc.MethodDescriptor;
import io.grpc.ServerServiceDefinition;
import java.util.function.BiFunction;

/// Implements the Auth service: users, roles, permissions and password authentication. All requests except
/// authentication are passed to the node in the form that they have in Raft log entries. Thread-safe.
final class AuthService {
    private final Node member;
    private final ResponseHeaders headers;
    private final RpcLimits limits;
    private final RequestInterceptor interceptor;

    AuthService(Node node, RpcLimits limits, RequestInterceptor interceptor) {
        this.interceptor = interceptor;
        this.member = node;
        this.headers = new ResponseHeaders(node);
        this.limits = limits;
    }

    /// Sets a request in a raft entry.
    private interface Entry<Q> extends BiFunction<InternalRaftRequest.Builder, Q, InternalRaftRequest.Builder> {}

    /// Adds the header to a response.
    private interface HeaderSetter<A> extends BiFunction<A, ResponseHeader, A> {}

    ServerServiceDefinition definition() {
        var serviceBuilder = new ServiceBuilder(
                        AuthGrpc.getServiceDescriptor(), limits.maxMessageBytes(), member, interceptor)
                .unary(AuthGrpc.getAuthenticateMethod(), AuthenticateRequest.parser(), this::authenticate);
        administration(serviceBuilder);
        users(serviceBuilder);
        roles(serviceBuilder);
        return serviceBuilder.build();
    }

    private void administration(ServiceBuilder serviceBuilder) {
        add(
                serviceBuilder,
                AuthGrpc.getAuthStatusMethod(),
                AuthStatusRequest.parser(),
                AuthStatusResponse.class,
                InternalRaftRequest.Builder::setAuthStatus,
                (done, header) -> done.toBuilder().setHeader(header).build());
        add(
                serviceBuilder,
                AuthGrpc.getAuthEnableMethod(),
                AuthEnableRequest.parser(),
                AuthEnableResponse.class,
                InternalRaftRequest.Builder::setAuthEnable,
                (done, header) -> done.toBuilder().setHeader(header).build());
        add(
                serviceBuilder,
                AuthGrpc.getAuthDisableMethod(),
                AuthDisableRequest.parser(),
                AuthDisableResponse.class,
                InternalRaftRequest.Builder::setAuthDisable,
                (done, header) -> done.toBuilder().setHeader(header).build());
    }

    private void users(ServiceBuilder serviceBuilder) {
        add(
                serviceBuilder,
                AuthGrpc.getUserAddMethod(),
                AuthUserAddRequest.parser(),
                AuthUserAddResponse.class,
                InternalRaftRequest.Builder::setAuthUserAdd,
                (done, header) -> done.toBuilder().setHeader(header).build());
        add(
                serviceBuilder,
                AuthGrpc.getUserGetMethod(),
                AuthUserGetRequest.parser(),
                AuthUserGetResponse.class,
                InternalRaftRequest.Builder::setAuthUserGet,
                (done, header) -> done.toBuilder().setHeader(header).build());
        add(
                serviceBuilder,
                AuthGrpc.getUserListMethod(),
                AuthUserListRequest.parser(),
                AuthUserListResponse.class,
                InternalRaftRequest.Builder::setAuthUserList,
                (done, header) -> done.toBuilder().setHeader(header).build());
        add(
                serviceBuilder,
                AuthGrpc.getUserDeleteMethod(),
                AuthUserDeleteRequest.parser(),
                AuthUserDeleteResponse.class,
                InternalRaftRequest.Builder::setAuthUserDelete,
                (done, header) -> done.toBuilder().setHeader(header).build());
        add(
                serviceBuilder,
                AuthGrpc.getUserChangePasswordMethod(),
                AuthUserChangePasswordRequest.parser(),
                AuthUserChangePasswordResponse.class,
                InternalRaftRequest.Builder::setAuthUserChangePassword,
                (done, header) -> done.toBuilder().setHeader(header).build());
        add(
                serviceBuilder,
                AuthGrpc.getUserGrantRoleMethod(),
                AuthUserGrantRoleRequest.parser(),
                AuthUserGrantRoleResponse.class,
                InternalRaftRequest.Builder::setAuthUserGrantRole,
                (done, header) -> done.toBuilder().setHeader(header).build());
        add(
                serviceBuilder,
                AuthGrpc.getUserRevokeRoleMethod(),
                AuthUserRevokeRoleRequest.parser(),
                AuthUserRevokeRoleResponse.class,
                InternalRaftRequest.Builder::setAuthUserRevokeRole,
                (done, header) -> done.toBuilder().setHeader(header).build());
    }

    private void roles(ServiceBuilder serviceBuilder) {
        add(
                serviceBuilder,
                AuthGrpc.getRoleAddMethod(),
                AuthRoleAddRequest.parser(),
                AuthRoleAddResponse.class,
                InternalRaftRequest.Builder::setAuthRoleAdd,
                (done, header) -> done.toBuilder().setHeader(header).build());
        add(
                serviceBuilder,
                AuthGrpc.getRoleGetMethod(),
                AuthRoleGetRequest.parser(),
                AuthRoleGetResponse.class,
                InternalRaftRequest.Builder::setAuthRoleGet,
                (done, header) -> done.toBuilder().setHeader(header).build());
        add(
                serviceBuilder,
                AuthGrpc.getRoleListMethod(),
                AuthRoleListRequest.parser(),
                AuthRoleListResponse.class,
                InternalRaftRequest.Builder::setAuthRoleList,
                (done, header) -> done.toBuilder().setHeader(header).build());
        add(
                serviceBuilder,
                AuthGrpc.getRoleDeleteMethod(),
                AuthRoleDeleteRequest.parser(),
                AuthRoleDeleteResponse.class,
                InternalRaftRequest.Builder::setAuthRoleDelete,
                (done, header) -> done.toBuilder().setHeader(header).build());
        add(
                serviceBuilder,
                AuthGrpc.getRoleGrantPermissionMethod(),
                AuthRoleGrantPermissionRequest.parser(),
                AuthRoleGrantPermissionResponse.class,
                InternalRaftRequest.Builder::setAuthRoleGrantPermission,
                (done, header) -> done.toBuilder().setHeader(header).build());
        add(
                serviceBuilder,
                AuthGrpc.getRoleRevokePermissionMethod(),
                AuthRoleRevokePermissionRequest.parser(),
                AuthRoleRevokePermissionResponse.class,
                InternalRaftRequest.Builder::setAuthRoleRevokePermission,
                (done, header) -> done.toBuilder().setHeader(header).build());
    }

    private <Q extends Message, A extends Message> void add(
            ServiceBuilder serviceBuilder,
            MethodDescriptor<Q, A> method,
            Parser<Q> parser,
            Class<A> type,
            Entry<Q> entry,
            HeaderSetter<A> headerSetter) {
        serviceBuilder.unary(
                method,
                parser,
                (node, request, callback) -> node.account(
                        entry.apply(InternalRaftRequest.newBuilder(), request),
                        type,
                        new MappingCallback<>(callback, done -> headerSetter.apply(done, headers.at(0)))));
    }

    private void authenticate(Node node, AuthenticateRequest request, Callback<AuthenticateResponse> callback) {
        node.authenticate(
                request,
                new MappingCallback<>(
                        callback,
                        done -> done.toBuilder().setHeader(headers.at(0)).build()));
    }
}
