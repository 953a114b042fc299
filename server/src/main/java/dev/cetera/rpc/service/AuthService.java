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
    private interface RequestSetter<Q>
            extends BiFunction<InternalRaftRequest.Builder, Q, InternalRaftRequest.Builder> {}

    /// Adds the header to a response.
    private interface HeaderSetter<A> extends BiFunction<A, ResponseHeader, A> {}

    ServerServiceDefinition definition() {
        var serviceBuilder = new ServiceBuilder(
                        AuthGrpc.getServiceDescriptor(), limits.maxMessageBytes(), member, interceptor)
                .unary(AuthGrpc.getAuthenticateMethod(), AuthenticateRequest.parser(), this::authenticate);
        addAdminMethods(serviceBuilder);
        addUserMethods(serviceBuilder);
        addRoleMethods(serviceBuilder);
        return serviceBuilder.build();
    }

    private void addAdminMethods(ServiceBuilder serviceBuilder) {
        add(
                serviceBuilder,
                AuthGrpc.getAuthStatusMethod(),
                AuthStatusRequest.parser(),
                AuthStatusResponse.class,
                InternalRaftRequest.Builder::setAuthStatus,
                (response, header) -> response.toBuilder().setHeader(header).build());
        add(
                serviceBuilder,
                AuthGrpc.getAuthEnableMethod(),
                AuthEnableRequest.parser(),
                AuthEnableResponse.class,
                InternalRaftRequest.Builder::setAuthEnable,
                (response, header) -> response.toBuilder().setHeader(header).build());
        add(
                serviceBuilder,
                AuthGrpc.getAuthDisableMethod(),
                AuthDisableRequest.parser(),
                AuthDisableResponse.class,
                InternalRaftRequest.Builder::setAuthDisable,
                (response, header) -> response.toBuilder().setHeader(header).build());
    }

    private void addUserMethods(ServiceBuilder serviceBuilder) {
        add(
                serviceBuilder,
                AuthGrpc.getUserAddMethod(),
                AuthUserAddRequest.parser(),
                AuthUserAddResponse.class,
                InternalRaftRequest.Builder::setAuthUserAdd,
                (response, header) -> response.toBuilder().setHeader(header).build());
        add(
                serviceBuilder,
                AuthGrpc.getUserGetMethod(),
                AuthUserGetRequest.parser(),
                AuthUserGetResponse.class,
                InternalRaftRequest.Builder::setAuthUserGet,
                (response, header) -> response.toBuilder().setHeader(header).build());
        add(
                serviceBuilder,
                AuthGrpc.getUserListMethod(),
                AuthUserListRequest.parser(),
                AuthUserListResponse.class,
                InternalRaftRequest.Builder::setAuthUserList,
                (response, header) -> response.toBuilder().setHeader(header).build());
        add(
                serviceBuilder,
                AuthGrpc.getUserDeleteMethod(),
                AuthUserDeleteRequest.parser(),
                AuthUserDeleteResponse.class,
                InternalRaftRequest.Builder::setAuthUserDelete,
                (response, header) -> response.toBuilder().setHeader(header).build());
        add(
                serviceBuilder,
                AuthGrpc.getUserChangePasswordMethod(),
                AuthUserChangePasswordRequest.parser(),
                AuthUserChangePasswordResponse.class,
                InternalRaftRequest.Builder::setAuthUserChangePassword,
                (response, header) -> response.toBuilder().setHeader(header).build());
        add(
                serviceBuilder,
                AuthGrpc.getUserGrantRoleMethod(),
                AuthUserGrantRoleRequest.parser(),
                AuthUserGrantRoleResponse.class,
                InternalRaftRequest.Builder::setAuthUserGrantRole,
                (response, header) -> response.toBuilder().setHeader(header).build());
        add(
                serviceBuilder,
                AuthGrpc.getUserRevokeRoleMethod(),
                AuthUserRevokeRoleRequest.parser(),
                AuthUserRevokeRoleResponse.class,
                InternalRaftRequest.Builder::setAuthUserRevokeRole,
                (response, header) -> response.toBuilder().setHeader(header).build());
    }

    private void addRoleMethods(ServiceBuilder serviceBuilder) {
        add(
                serviceBuilder,
                AuthGrpc.getRoleAddMethod(),
                AuthRoleAddRequest.parser(),
                AuthRoleAddResponse.class,
                InternalRaftRequest.Builder::setAuthRoleAdd,
                (response, header) -> response.toBuilder().setHeader(header).build());
        add(
                serviceBuilder,
                AuthGrpc.getRoleGetMethod(),
                AuthRoleGetRequest.parser(),
                AuthRoleGetResponse.class,
                InternalRaftRequest.Builder::setAuthRoleGet,
                (response, header) -> response.toBuilder().setHeader(header).build());
        add(
                serviceBuilder,
                AuthGrpc.getRoleListMethod(),
                AuthRoleListRequest.parser(),
                AuthRoleListResponse.class,
                InternalRaftRequest.Builder::setAuthRoleList,
                (response, header) -> response.toBuilder().setHeader(header).build());
        add(
                serviceBuilder,
                AuthGrpc.getRoleDeleteMethod(),
                AuthRoleDeleteRequest.parser(),
                AuthRoleDeleteResponse.class,
                InternalRaftRequest.Builder::setAuthRoleDelete,
                (response, header) -> response.toBuilder().setHeader(header).build());
        add(
                serviceBuilder,
                AuthGrpc.getRoleGrantPermissionMethod(),
                AuthRoleGrantPermissionRequest.parser(),
                AuthRoleGrantPermissionResponse.class,
                InternalRaftRequest.Builder::setAuthRoleGrantPermission,
                (response, header) -> response.toBuilder().setHeader(header).build());
        add(
                serviceBuilder,
                AuthGrpc.getRoleRevokePermissionMethod(),
                AuthRoleRevokePermissionRequest.parser(),
                AuthRoleRevokePermissionResponse.class,
                InternalRaftRequest.Builder::setAuthRoleRevokePermission,
                (response, header) -> response.toBuilder().setHeader(header).build());
    }

    private <Q extends Message, A extends Message> void add(
            ServiceBuilder serviceBuilder,
            MethodDescriptor<Q, A> method,
            Parser<Q> parser,
            Class<A> type,
            RequestSetter<Q> requestSetter,
            HeaderSetter<A> headerSetter) {
        serviceBuilder.unary(
                method,
                parser,
                (node, request, callback) -> node.authRequest(
                        requestSetter.apply(InternalRaftRequest.newBuilder(), request),
                        type,
                        new MappingCallback<>(
                                callback, response -> headerSetter.apply(response, headers.atRevision(0)))));
    }

    private void authenticate(Node node, AuthenticateRequest request, Callback<AuthenticateResponse> callback) {
        node.authenticate(
                request,
                new MappingCallback<>(
                        callback,
                        response -> response.toBuilder()
                                .setHeader(headers.atRevision(0))
                                .build()));
    }
}
