package dev.cetera.apply;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.AuthDisableResponse;
import dev.cetera.api.etcdserverpb.AuthEnableResponse;
import dev.cetera.api.etcdserverpb.AuthRoleAddResponse;
import dev.cetera.api.etcdserverpb.AuthRoleDeleteResponse;
import dev.cetera.api.etcdserverpb.AuthRoleGetResponse;
import dev.cetera.api.etcdserverpb.AuthRoleGrantPermissionRequest;
import dev.cetera.api.etcdserverpb.AuthRoleGrantPermissionResponse;
import dev.cetera.api.etcdserverpb.AuthRoleListResponse;
import dev.cetera.api.etcdserverpb.AuthRoleRevokePermissionResponse;
import dev.cetera.api.etcdserverpb.AuthUserAddRequest;
import dev.cetera.api.etcdserverpb.AuthUserAddResponse;
import dev.cetera.api.etcdserverpb.AuthUserChangePasswordRequest;
import dev.cetera.api.etcdserverpb.AuthUserChangePasswordResponse;
import dev.cetera.api.etcdserverpb.AuthUserDeleteResponse;
import dev.cetera.api.etcdserverpb.AuthUserGetResponse;
import dev.cetera.api.etcdserverpb.AuthUserGrantRoleResponse;
import dev.cetera.api.etcdserverpb.AuthUserListResponse;
import dev.cetera.api.etcdserverpb.AuthUserRevokeRoleResponse;
import dev.cetera.api.etcdserverpb.AuthenticateResponse;
import dev.cetera.api.etcdserverpb.InternalAuthenticateRequest;
import dev.cetera.api.etcdserverpb.InternalRaftRequest;
import dev.cetera.auth.AuthStore;
import dev.cetera.auth.Bcrypt;
import dev.cetera.auth.PasswordHasher;
import dev.cetera.golang.GoBase64;
import dev.cetera.golang.RawText;
import dev.cetera.mvcc.Outcome;
import dev.cetera.version.ApplyRules;
import dev.cetera.version.Feature;
import dev.cetera.version.Releases;
import dev.cetera.version.Version;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Applies log entries that concern users and roles. Confined to the applier.
final class AuthApplier {
    /// A placeholder hash that matches no password on any member. That includes the empty password, which etcd 3.4
    /// members propose for a user without a password.
    private static final ByteString NO_PASSWORD = ByteString.EMPTY;

    private final AuthStore authStore;
    private final PasswordHasher passwordHasher;
    private final Supplier<@Nullable Version> clusterVersion;
    private final ApplyRules rules;

    /// @param clusterVersion the cluster version at the entry being applied
    AuthApplier(
            AuthStore authStore,
            PasswordHasher passwordHasher,
            Supplier<@Nullable Version> clusterVersion,
            ApplyRules rules) {
        this.rules = rules;
        this.clusterVersion = clusterVersion;
        this.authStore = authStore;
        this.passwordHasher = passwordHasher;
    }

    /// Applies a request. Returns null if it is not an auth request.
    ///
    /// @param index the index of the entry, which becomes part of a simple token
    @Nullable
    Outcome<? extends Message> apply(InternalRaftRequest request, long index) {
        if (request.hasAuthenticate()) {
            return authenticate(request.getAuthenticate(), index);
        }
        if (request.hasAuthEnable()) {
            return outcome(authStore.enable(), AuthEnableResponse.getDefaultInstance());
        }
        if (request.hasAuthDisable()) {
            authStore.disable();
            return new Outcome.Success<>(AuthDisableResponse.getDefaultInstance());
        }
        var outcome = applyUserRequest(request);
        return outcome != null ? outcome : applyRoleRequest(request);
    }

    /// Returns whether the releases that members may run apply a request differently in a way that changes the auth
    /// revision. This needs no state, so it also works for an entry that the backend already contains.
    boolean dependsOnRelease(InternalRaftRequest request, @Nullable Version versionAtEntry) {
        if (request.hasAuthRoleGrantPermission()) {
            return AuthStore.coversNoKeys(request.getAuthRoleGrantPermission().getPerm())
                    && !Releases.allAgreeOn(Feature.CHECKS_PERMISSION_RANGE, versionAtEntry);
        }
        return (Bcrypt.isTooLong(request.getAuthUserAdd().getPassword())
                        || Bcrypt.isTooLong(request.getAuthUserChangePassword().getPassword()))
                && !Releases.allAgreeOn(Feature.PASSWORD_LENGTH_LIMIT, versionAtEntry);
    }

    private @Nullable Outcome<? extends Message> applyUserRequest(InternalRaftRequest request) {
        if (request.hasAuthUserAdd()) {
            return addUser(request.getAuthUserAdd());
        }
        if (request.hasAuthUserDelete()) {
            var refusal = authStore.deleteUser(request.getAuthUserDelete().getName());
            return outcome(refusal, AuthUserDeleteResponse.getDefaultInstance());
        }
        if (request.hasAuthUserChangePassword()) {
            return changePassword(request.getAuthUserChangePassword());
        }
        if (request.hasAuthUserGrantRole()) {
            var grant = request.getAuthUserGrantRole();
            return outcome(
                    authStore.grantRole(grant.getUser(), grant.getRole()),
                    AuthUserGrantRoleResponse.getDefaultInstance());
        }
        if (request.hasAuthUserRevokeRole()) {
            var revoke = request.getAuthUserRevokeRole();
            return outcome(
                    authStore.revokeRole(revoke.getName(), revoke.getRole()),
                    AuthUserRevokeRoleResponse.getDefaultInstance());
        }
        if (request.hasAuthUserGet()) {
            var roles = authStore.rolesOf(request.getAuthUserGet().getName());
            return roles == null
                    ? new Outcome.Refused<>(Refusal.USER_NOT_FOUND)
                    : new Outcome.Success<>(AuthUserGetResponse.newBuilder()
                            .addAllRoles(displayNames(roles))
                            .build());
        }
        if (request.hasAuthUserList()) {
            return new Outcome.Success<>(AuthUserListResponse.newBuilder()
                    .addAllUsers(displayNames(authStore.userNames()))
                    .build());
        }
        return null;
    }

    private @Nullable Outcome<? extends Message> applyRoleRequest(InternalRaftRequest request) {
        if (request.hasAuthRoleAdd()) {
            var refusal = authStore.addRole(request.getAuthRoleAdd().getName());
            return outcome(refusal, AuthRoleAddResponse.getDefaultInstance());
        }
        if (request.hasAuthRoleDelete()) {
            var refusal = authStore.deleteRole(request.getAuthRoleDelete().getRole());
            return outcome(refusal, AuthRoleDeleteResponse.getDefaultInstance());
        }
        if (request.hasAuthRoleGrantPermission()) {
            return grantPermission(request.getAuthRoleGrantPermission());
        }
        if (request.hasAuthRoleRevokePermission()) {
            var revoke = request.getAuthRoleRevokePermission();
            return outcome(
                    authStore.revokePermission(revoke.getRole(), revoke.getKey(), revoke.getRangeEnd()),
                    AuthRoleRevokePermissionResponse.getDefaultInstance());
        }
        if (request.hasAuthRoleGet()) {
            var permissions = authStore.permissionsOf(request.getAuthRoleGet().getRole());
            return permissions == null
                    ? new Outcome.Refused<>(Refusal.ROLE_NOT_FOUND)
                    : new Outcome.Success<>(AuthRoleGetResponse.newBuilder()
                            .addAllPerm(permissions)
                            .build());
        }
        if (request.hasAuthRoleList()) {
            return new Outcome.Success<>(AuthRoleListResponse.newBuilder()
                    .addAllRoles(displayNames(authStore.roleNames()))
                    .build());
        }
        return null;
    }

    private static List<String> displayNames(List<String> names) {
        return names.stream().map(RawText::toDisplayString).toList();
    }

    private static <T extends Message> Outcome<T> outcome(@Nullable Refusal refusal, T response) {
        return refusal != null ? new Outcome.Refused<>(refusal) : new Outcome.Success<>(response);
    }

    /// All members derive the same simple token, from the proposer's random prefix and the entry's index.
    private Outcome<AuthenticateResponse> authenticate(InternalAuthenticateRequest request, long index) {
        var prefix = request.getSimpleToken();
        var token = prefix.isEmpty() ? "" : prefix + "." + Long.toUnsignedString(index);
        return outcome(
                authStore.authenticate(request.getName(), token),
                AuthenticateResponse.newBuilder().setToken(token).build());
    }

    private Outcome<AuthUserAddResponse> addUser(AuthUserAddRequest request) {
        boolean noPassword = request.getOptions().getNoPassword();
        var refusal = authStore.validateNewUser(request.getName());
        if (refusal == null && !noPassword) {
            refusal = validatePassword(request.getPassword(), request.getHashedPassword());
        }
        if (refusal == null) {
            var hash = noPassword ? NO_PASSWORD : hash(request.getPassword(), request.getHashedPassword());
            var options = noPassword || Feature.USER_OPTIONS.in(clusterVersion.get()) ? request.getOptions() : null;
            refusal = authStore.addUser(request.getName(), hash, options);
        }
        return outcome(refusal, AuthUserAddResponse.getDefaultInstance());
    }

    private Outcome<AuthUserChangePasswordResponse> changePassword(AuthUserChangePasswordRequest request) {
        boolean noPassword =
                authStore.current().hasNoPassword(request.getName()) && rules.has(Feature.HASHED_PASSWORDS);
        var refusal = authStore.rolesOf(request.getName()) == null ? Refusal.USER_NOT_FOUND : null;
        if (refusal == null && !noPassword) {
            refusal = validatePassword(request.getPassword(), request.getHashedPassword());
        }
        if (refusal == null) {
            var hash = noPassword ? NO_PASSWORD : hash(request.getPassword(), request.getHashedPassword());
            refusal = authStore.changePassword(request.getName(), hash);
        }
        return outcome(refusal, AuthUserChangePasswordResponse.getDefaultInstance());
    }

    /// Returns the error for an unusable password, or null. etcd 3.5 and later report every failure to obtain a
    /// hash with the same error.
    private @Nullable Refusal validatePassword(String password, String hashedPassword) {
        if (!hashedPassword.isEmpty()) {
            return decodeBase64(hashedPassword) == null && rules.has(Feature.HASHED_PASSWORDS)
                    ? Refusal.NO_PASSWORD_USER
                    : null;
        }
        if (Bcrypt.isTooLong(password) && rules.has(Feature.PASSWORD_LENGTH_LIMIT)) {
            return rules.has(Feature.HASHED_PASSWORDS) ? Refusal.NO_PASSWORD_USER : Refusal.PASSWORD_TOO_LONG;
        }
        return null;
    }

    /// Returns the hash to store. Members up to etcd 3.4 propose plaintext passwords, which each member hashes locally.
    private ByteString hash(String password, String hashedPassword) {
        if (!hashedPassword.isEmpty()) {
            return Objects.requireNonNullElse(decodeBase64(hashedPassword), NO_PASSWORD);
        }
        return password.isEmpty() && rules.has(Feature.HASHED_PASSWORDS) ? NO_PASSWORD : passwordHasher.hash(password);
    }

    /// Decodes Base64 like Go's decoder, which requires padding. Returns null if the text is invalid.
    private static @Nullable ByteString decodeBase64(String base64) {
        try {
            return ByteString.copyFrom(GoBase64.decode(base64));
        } catch (IllegalArgumentException _) {
            return null;
        }
    }

    private Outcome<AuthRoleGrantPermissionResponse> grantPermission(AuthRoleGrantPermissionRequest request) {
        return outcome(
                authStore.grantPermission(request.getName(), request.hasPerm() ? request.getPerm() : null),
                AuthRoleGrantPermissionResponse.getDefaultInstance());
    }
}
