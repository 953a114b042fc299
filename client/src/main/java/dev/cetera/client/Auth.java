package dev.cetera.client;

import dev.cetera.api.authpb.UserAddOptions;
import dev.cetera.api.etcdserverpb.AuthDisableRequest;
import dev.cetera.api.etcdserverpb.AuthEnableRequest;
import dev.cetera.api.etcdserverpb.AuthGrpc;
import dev.cetera.api.etcdserverpb.AuthRoleAddRequest;
import dev.cetera.api.etcdserverpb.AuthRoleDeleteRequest;
import dev.cetera.api.etcdserverpb.AuthRoleGetRequest;
import dev.cetera.api.etcdserverpb.AuthRoleGrantPermissionRequest;
import dev.cetera.api.etcdserverpb.AuthRoleListRequest;
import dev.cetera.api.etcdserverpb.AuthRoleRevokePermissionRequest;
import dev.cetera.api.etcdserverpb.AuthStatusRequest;
import dev.cetera.api.etcdserverpb.AuthUserAddRequest;
import dev.cetera.api.etcdserverpb.AuthUserChangePasswordRequest;
import dev.cetera.api.etcdserverpb.AuthUserDeleteRequest;
import dev.cetera.api.etcdserverpb.AuthUserGetRequest;
import dev.cetera.api.etcdserverpb.AuthUserGrantRoleRequest;
import dev.cetera.api.etcdserverpb.AuthUserListRequest;
import dev.cetera.api.etcdserverpb.AuthUserRevokeRoleRequest;
import dev.cetera.client.call.RetryPolicy;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/// The Auth service: users, roles and permissions. Methods block, like those of [KV].
public final class Auth {
    private final CallInvoker calls;

    Auth(CallInvoker calls) {
        this.calls = calls;
    }

    /// The response to a request that returns only a header.
    public record DoneResponse(Header header) {}

    /// The state of authentication.
    ///
    /// @param authRevision the revision of users and roles, unsigned; every change of them raises it
    public record StatusResponse(Header header, boolean enabled, long authRevision) {}

    /// The roles granted to a user.
    public record UserResponse(Header header, List<String> roles) {
        public UserResponse {
            roles = List.copyOf(roles);
        }
    }

    /// A list of user names or role names.
    public record NamesResponse(Header header, List<String> names) {
        public NamesResponse {
            names = List.copyOf(names);
        }
    }

    /// The permissions granted to a role.
    public record RoleResponse(Header header, List<Permission> permissions) {
        public RoleResponse {
            permissions = List.copyOf(permissions);
        }
    }

    /// A type of access to a key range.
    public record Permission(Access access, KeyRange keys) {}

    /// The type of access that a permission grants.
    public enum Access {
        READ,
        WRITE,
        READ_WRITE
    }

    /// Returns the asynchronous form of this service.
    public Async async() {
        return new Async();
    }

    /// Returns a view that applies `timeout` to each call.
    public Auth within(Duration timeout) {
        return new Auth(calls.within(timeout));
    }

    /// Enables authentication: from then on, every request needs a user with the required permissions. The user `root`
    /// must exist and have the role `root`.
    public DoneResponse enable() {
        return CallInvoker.await(async().enable());
    }

    /// Disables authentication.
    public DoneResponse disable() {
        return CallInvoker.await(async().disable());
    }

    /// Returns whether authentication is enabled. Requires Cetera, or etcd 3.5 or later.
    public StatusResponse status() {
        return CallInvoker.await(async().status());
    }

    /// Creates a user who can authenticate only with the common name of a client certificate. Go etcd 3.3
    /// ignores that option, and gives the user a random password, which the client discards.
    public DoneResponse addUserWithoutPassword(String name) {
        return CallInvoker.await(async().addUserWithoutPassword(name));
    }

    /// Creates a user with a password.
    public DoneResponse addUser(String name, String password) {
        return CallInvoker.await(async().addUser(name, password));
    }

    /// Returns the roles of a user.
    public UserResponse user(String name) {
        return CallInvoker.await(async().user(name));
    }

    /// Lists the names of all users.
    public NamesResponse users() {
        return CallInvoker.await(async().users());
    }

    /// Deletes a user.
    public DoneResponse deleteUser(String name) {
        return CallInvoker.await(async().deleteUser(name));
    }

    /// Changes a user's password.
    public DoneResponse changePassword(String name, String password) {
        return CallInvoker.await(async().changePassword(name, password));
    }

    /// Grants a role to a user.
    public DoneResponse grantRole(String user, String role) {
        return CallInvoker.await(async().grantRole(user, role));
    }

    /// Revokes a role from a user.
    public DoneResponse revokeRole(String user, String role) {
        return CallInvoker.await(async().revokeRole(user, role));
    }

    /// Creates a role.
    public DoneResponse addRole(String name) {
        return CallInvoker.await(async().addRole(name));
    }

    /// Returns the permissions of a role.
    public RoleResponse role(String name) {
        return CallInvoker.await(async().role(name));
    }

    /// Lists the names of all roles.
    public NamesResponse roles() {
        return CallInvoker.await(async().roles());
    }

    /// Deletes a role.
    public DoneResponse deleteRole(String name) {
        return CallInvoker.await(async().deleteRole(name));
    }

    /// Grants a permission to a role.
    public DoneResponse grantPermission(String role, Permission permission) {
        return CallInvoker.await(async().grantPermission(role, permission));
    }

    /// Revokes a role's permission on a key range.
    public DoneResponse revokePermission(String role, KeyRange keys) {
        return CallInvoker.await(async().revokePermission(role, keys));
    }

    /// The asynchronous form of [Auth].
    public final class Async {
        private Async() {}

        /// The asynchronous form of [Auth#enable].
        public CompletableFuture<DoneResponse> enable() {
            return calls.call(
                    AuthGrpc.getAuthEnableMethod(),
                    AuthEnableRequest.getDefaultInstance(),
                    RetryPolicy.IF_NOT_SENT,
                    response -> new DoneResponse(Protos.header(response.getHeader())));
        }

        /// The asynchronous form of [Auth#disable].
        public CompletableFuture<DoneResponse> disable() {
            return calls.call(
                    AuthGrpc.getAuthDisableMethod(),
                    AuthDisableRequest.getDefaultInstance(),
                    RetryPolicy.IF_NOT_SENT,
                    response -> new DoneResponse(Protos.header(response.getHeader())));
        }

        /// The asynchronous form of [Auth#addUser].
        public CompletableFuture<DoneResponse> addUser(String name, String password) {
            return calls.call(
                    AuthGrpc.getUserAddMethod(),
                    AuthUserAddRequest.newBuilder()
                            .setName(name)
                            .setPassword(password)
                            .build(),
                    RetryPolicy.IF_NOT_SENT,
                    response -> new DoneResponse(Protos.header(response.getHeader())));
        }

        /// The asynchronous form of [Auth#addUserWithoutPassword].
        public CompletableFuture<DoneResponse> addUserWithoutPassword(String name) {
            return calls.call(
                    AuthGrpc.getUserAddMethod(),
                    AuthUserAddRequest.newBuilder()
                            .setName(name)
                            .setPassword(UUID.randomUUID().toString())
                            .setOptions(UserAddOptions.newBuilder().setNoPassword(true))
                            .build(),
                    RetryPolicy.IF_NOT_SENT,
                    response -> new DoneResponse(Protos.header(response.getHeader())));
        }

        /// The asynchronous form of [Auth#status].
        public CompletableFuture<StatusResponse> status() {
            return calls.call(
                    AuthGrpc.getAuthStatusMethod(),
                    AuthStatusRequest.getDefaultInstance(),
                    RetryPolicy.ALWAYS,
                    response -> new StatusResponse(
                            Protos.header(response.getHeader()), response.getEnabled(), response.getAuthRevision()));
        }

        /// The asynchronous form of [Auth#user].
        public CompletableFuture<UserResponse> user(String name) {
            return calls.call(
                    AuthGrpc.getUserGetMethod(),
                    AuthUserGetRequest.newBuilder().setName(name).build(),
                    RetryPolicy.ALWAYS,
                    response -> new UserResponse(Protos.header(response.getHeader()), response.getRolesList()));
        }

        /// The asynchronous form of [Auth#users].
        public CompletableFuture<NamesResponse> users() {
            return calls.call(
                    AuthGrpc.getUserListMethod(),
                    AuthUserListRequest.getDefaultInstance(),
                    RetryPolicy.ALWAYS,
                    response -> new NamesResponse(Protos.header(response.getHeader()), response.getUsersList()));
        }

        /// The asynchronous form of [Auth#deleteUser].
        public CompletableFuture<DoneResponse> deleteUser(String name) {
            return calls.call(
                    AuthGrpc.getUserDeleteMethod(),
                    AuthUserDeleteRequest.newBuilder().setName(name).build(),
                    RetryPolicy.IF_NOT_SENT,
                    response -> new DoneResponse(Protos.header(response.getHeader())));
        }

        /// The asynchronous form of [Auth#changePassword].
        public CompletableFuture<DoneResponse> changePassword(String name, String password) {
            return calls.call(
                    AuthGrpc.getUserChangePasswordMethod(),
                    AuthUserChangePasswordRequest.newBuilder()
                            .setName(name)
                            .setPassword(password)
                            .build(),
                    RetryPolicy.IF_NOT_SENT,
                    response -> new DoneResponse(Protos.header(response.getHeader())));
        }

        /// The asynchronous form of [Auth#grantRole].
        public CompletableFuture<DoneResponse> grantRole(String user, String role) {
            return calls.call(
                    AuthGrpc.getUserGrantRoleMethod(),
                    AuthUserGrantRoleRequest.newBuilder()
                            .setUser(user)
                            .setRole(role)
                            .build(),
                    RetryPolicy.IF_NOT_SENT,
                    response -> new DoneResponse(Protos.header(response.getHeader())));
        }

        /// The asynchronous form of [Auth#revokeRole].
        public CompletableFuture<DoneResponse> revokeRole(String user, String role) {
            return calls.call(
                    AuthGrpc.getUserRevokeRoleMethod(),
                    AuthUserRevokeRoleRequest.newBuilder()
                            .setName(user)
                            .setRole(role)
                            .build(),
                    RetryPolicy.IF_NOT_SENT,
                    response -> new DoneResponse(Protos.header(response.getHeader())));
        }

        /// The asynchronous form of [Auth#addRole].
        public CompletableFuture<DoneResponse> addRole(String name) {
            return calls.call(
                    AuthGrpc.getRoleAddMethod(),
                    AuthRoleAddRequest.newBuilder().setName(name).build(),
                    RetryPolicy.IF_NOT_SENT,
                    response -> new DoneResponse(Protos.header(response.getHeader())));
        }

        /// The asynchronous form of [Auth#role].
        public CompletableFuture<RoleResponse> role(String name) {
            return calls.call(
                    AuthGrpc.getRoleGetMethod(),
                    AuthRoleGetRequest.newBuilder().setRole(name).build(),
                    RetryPolicy.ALWAYS,
                    response -> new RoleResponse(
                            Protos.header(response.getHeader()),
                            response.getPermList().stream().map(Auth::fromProto).toList()));
        }

        /// The asynchronous form of [Auth#roles].
        public CompletableFuture<NamesResponse> roles() {
            return calls.call(
                    AuthGrpc.getRoleListMethod(),
                    AuthRoleListRequest.getDefaultInstance(),
                    RetryPolicy.ALWAYS,
                    response -> new NamesResponse(Protos.header(response.getHeader()), response.getRolesList()));
        }

        /// The asynchronous form of [Auth#deleteRole].
        public CompletableFuture<DoneResponse> deleteRole(String name) {
            return calls.call(
                    AuthGrpc.getRoleDeleteMethod(),
                    AuthRoleDeleteRequest.newBuilder().setRole(name).build(),
                    RetryPolicy.IF_NOT_SENT,
                    response -> new DoneResponse(Protos.header(response.getHeader())));
        }

        /// The asynchronous form of [Auth#grantPermission].
        public CompletableFuture<DoneResponse> grantPermission(String role, Permission permission) {
            return calls.call(
                    AuthGrpc.getRoleGrantPermissionMethod(),
                    AuthRoleGrantPermissionRequest.newBuilder()
                            .setName(role)
                            .setPerm(toProto(permission))
                            .build(),
                    RetryPolicy.IF_NOT_SENT,
                    response -> new DoneResponse(Protos.header(response.getHeader())));
        }

        /// The asynchronous form of [Auth#revokePermission].
        public CompletableFuture<DoneResponse> revokePermission(String role, KeyRange keys) {
            return calls.call(
                    AuthGrpc.getRoleRevokePermissionMethod(),
                    AuthRoleRevokePermissionRequest.newBuilder()
                            .setRole(role)
                            .setKey(keys.key().content())
                            .setRangeEnd(keys.end().content())
                            .build(),
                    RetryPolicy.IF_NOT_SENT,
                    response -> new DoneResponse(Protos.header(response.getHeader())));
        }
    }

    private static dev.cetera.api.authpb.Permission toProto(Permission permission) {
        return dev.cetera.api.authpb.Permission.newBuilder()
                .setPermType(
                        switch (permission.access()) {
                            case READ -> dev.cetera.api.authpb.Permission.Type.READ;
                            case WRITE -> dev.cetera.api.authpb.Permission.Type.WRITE;
                            case READ_WRITE -> dev.cetera.api.authpb.Permission.Type.READWRITE;
                        })
                .setKey(permission.keys().key().content())
                .setRangeEnd(permission.keys().end().content())
                .build();
    }

    private static Permission fromProto(dev.cetera.api.authpb.Permission message) {
        var access = switch (message.getPermType()) {
            case WRITE -> Access.WRITE;
            case READWRITE -> Access.READ_WRITE;
            case READ, UNRECOGNIZED -> Access.READ;
        };
        return new Permission(access, new KeyRange(new Key(message.getKey()), new Key(message.getRangeEnd())));
    }
}
