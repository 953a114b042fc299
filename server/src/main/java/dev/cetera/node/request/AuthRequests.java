package dev.cetera.node.request;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import dev.cetera.api.Refusal;
import dev.cetera.api.authpb.Permission;
import dev.cetera.api.authpb.UserAddOptions;
import dev.cetera.api.etcdserverpb.AuthRoleGetResponse;
import dev.cetera.api.etcdserverpb.AuthStatusResponse;
import dev.cetera.api.etcdserverpb.AuthUserAddRequest;
import dev.cetera.api.etcdserverpb.AuthUserChangePasswordRequest;
import dev.cetera.api.etcdserverpb.InternalRaftRequest;
import dev.cetera.auth.AuthInfo;
import dev.cetera.auth.AuthStore;
import dev.cetera.auth.Authorization;
import dev.cetera.auth.Bcrypt;
import dev.cetera.auth.PasswordHasher;
import dev.cetera.node.BlockingExecutor;
import dev.cetera.node.Callback;
import dev.cetera.node.engine.MemberState;
import dev.cetera.node.spi.PeerClient;
import dev.cetera.version.Feature;
import dev.cetera.version.Releases;
import dev.cetera.version.VersionPolicy;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Checks user and role requests locally, then proposes them.
///
/// etcd 3.3 proposes passwords in plain text and has each member hash them on apply, so its log contains every
/// password. If all other members report that they run Cetera, the entry carries the hash instead, in etcd 3.5's
/// format, together with an unguessable password. An etcd member that joins later and applies the entry then rejects
/// every login of that user, whereas an empty password would admit anyone. If any member does not respond, etcd 3.3's
/// format is used. From cluster version 3.5 on, the entry always carries the hash.
///
/// Thread-safe: stateless.
///
/// @param executor the executor that hashes passwords
record AuthRequests(
        MemberState state,
        PasswordHasher passwordHasher,
        RaftRequests requests,
        PeerVersions peerVersions,
        BlockingExecutor executor) {
    /// Read and write access to all keys.
    private static final AuthRoleGetResponse ROOT_ROLE = AuthRoleGetResponse.newBuilder()
            .addPerm(Permission.newBuilder()
                    .setPermType(Permission.Type.READWRITE)
                    .setRangeEnd(ByteString.copyFrom(new byte[1])))
            .build();

    /// Proposes a user or role request if the caller is authorized.
    ///
    /// @param type the response type
    <T extends Message> void propose(
            Authorizer authorizer, InternalRaftRequest.Builder request, Class<T> type, Callback<T> callback) {
        if (request.hasAuthStatus()) {
            requests.afterLinearization(callback, () -> status(authorizer, type, callback));
        } else {
            requests.authorize(
                    authorizer,
                    authorization -> authorization.checkRequest(request),
                    callback,
                    _ -> proposeAllowed(authorizer, request, type, callback));
        }
    }

    /// Serves AuthStatus as a linearizable read. etcd proposes an entry, but members before 3.4.31 crash on that entry.
    private <T extends Message> void status(Authorizer authorizer, Class<T> type, Callback<T> callback) {
        var authSnapshot = authorizer.authSnapshot();
        var refusal = Feature.PUBLIC_AUTH_STATUS.in(state.release())
                ? null
                : authorizer.check(authSnapshot, Authorization::requireRoot);
        if (refusal != null) {
            callback.onError(refusal);
        } else {
            callback.onSuccess(type.cast(AuthStatusResponse.newBuilder()
                    .setEnabled(authSnapshot.isEnabled())
                    .setAuthRevision(authSnapshot.revision())
                    .build()));
        }
    }

    private <T extends Message> void proposeAllowed(
            Authorizer authorizer, InternalRaftRequest.Builder request, Class<T> type, Callback<T> callback) {
        var refusal = validate(request);
        if (refusal != null) {
            callback.onError(refusal);
        } else if (request.hasAuthUserAdd()) {
            var add = request.getAuthUserAdd();
            if (add.getOptions().getNoPassword() && hasFeature(Feature.USER_OPTIONS)) {
                var user = userAddRequest(add, new ProposedPassword(passwordHasher.randomPassword(), "")).toBuilder()
                        .setOptions(UserAddOptions.newBuilder().setNoPassword(true));
                requests.propose(authorizer, request.setAuthUserAdd(user), type, callback);
                return;
            }
            var password = add.getOptions().getNoPassword() ? passwordHasher.randomPassword() : add.getPassword();
            preparePassword(
                    password,
                    callback,
                    proposedPassword -> requests.propose(
                            authorizer, request.setAuthUserAdd(userAddRequest(add, proposedPassword)), type, callback));
        } else if (request.hasAuthUserChangePassword()) {
            var change = request.getAuthUserChangePassword();
            if (change.getPassword().isEmpty() && hasFeature(Feature.HASHED_PASSWORDS)) {
                // As in etcd, the client may supply the hash; without one, the user can no longer log in.
                var hash = change.getHashedPassword();
                // Before the version is decided, a member may still hash the empty password, which would open the
                // account.
                boolean clearsPassword = hash.isEmpty()
                        && VersionPolicy.isDecided(state.membership().version());
                var proposedPassword =
                        new ProposedPassword(clearsPassword ? "" : passwordHasher.randomPassword(), hash);
                requests.propose(
                        authorizer,
                        request.setAuthUserChangePassword(changePasswordRequest(change, proposedPassword)),
                        type,
                        callback);
                return;
            }
            preparePassword(
                    change.getPassword(),
                    callback,
                    proposedPassword -> requests.propose(
                            authorizer,
                            request.setAuthUserChangePassword(changePasswordRequest(change, proposedPassword)),
                            type,
                            callback));
        } else if (request.getAuthRoleGet().getRole().equals(AuthInfo.ROOT)
                && Feature.ROOT_ROLE_PERMISSION.in(state.release())) {
            requests.propose(
                    authorizer,
                    request,
                    type,
                    Callback.andThen(callback, _ -> callback.onSuccess(type.cast(ROOT_ROLE))));
        } else if (request.hasAuthRoleGrantPermission()
                && AuthStore.coversNoKeys(request.getAuthRoleGrantPermission().getPerm())) {
            if (hasFeature(Feature.CHECKS_PERMISSION_RANGE)) {
                callback.onError(Refusal.INVALID_AUTH_MANAGEMENT);
                return;
            }
            var _ = peerVersions
                    .allMatch(PeerClient.Versions::acceptsEmptyPermissionRange)
                    .thenAccept(allSupport -> {
                        if (allSupport) {
                            requests.propose(authorizer, request, type, callback);
                        } else {
                            callback.onError(Refusal.INVALID_AUTH_MANAGEMENT);
                        }
                    });
        } else {
            requests.propose(authorizer, request, type, callback);
        }
    }

    private boolean hasFeature(Feature feature) {
        return feature.in(Releases.appliedAt(state.usableVersion()));
    }

    /// Returns the error for a request that would crash every etcd 3.3 member at apply time, or null for any other.
    private static @Nullable Refusal validate(InternalRaftRequest.Builder request) {
        if (request.hasAuthRoleAdd() && request.getAuthRoleAdd().getName().isEmpty()) {
            return Refusal.ROLE_EMPTY;
        }
        if (request.hasAuthRoleGrantPermission()
                && !request.getAuthRoleGrantPermission().hasPerm()) {
            return Refusal.PERMISSION_NOT_GIVEN;
        }
        if ((request.hasAuthUserAdd()
                        && AuthStore.isTooLong(request.getAuthUserAdd().getName()))
                || (request.hasAuthRoleAdd()
                        && AuthStore.isTooLong(request.getAuthRoleAdd().getName()))) {
            return Refusal.REQUEST_TOO_LARGE;
        }
        return null;
    }

    // Passwords

    /// A password in the form in which it is proposed.
    ///
    /// @param hashedPassword the base64-encoded hash; empty if each member hashes the password itself
    private record ProposedPassword(String password, String hashedPassword) {}

    /// Builds the request without the options, which etcd 3.3 does not know. It would let a no-password user log in
    /// with an empty password, so such a user gets an unguessable one instead.
    private static AuthUserAddRequest userAddRequest(AuthUserAddRequest add, ProposedPassword proposedPassword) {
        return AuthUserAddRequest.newBuilder()
                .setName(add.getName())
                .setPassword(proposedPassword.password())
                .setHashedPassword(proposedPassword.hashedPassword())
                .build();
    }

    private static AuthUserChangePasswordRequest changePasswordRequest(
            AuthUserChangePasswordRequest change, ProposedPassword proposedPassword) {
        return AuthUserChangePasswordRequest.newBuilder()
                .setName(change.getName())
                .setPassword(proposedPassword.password())
                .setHashedPassword(proposedPassword.hashedPassword())
                .build();
    }

    private void preparePassword(String password, Callback<?> callback, Consumer<ProposedPassword> nextStep) {
        if (Bcrypt.isTooLong(password) && hasFeature(Feature.PASSWORD_LENGTH_LIMIT)) {
            callback.onError(Refusal.PASSWORD_TOO_LONG);
            return;
        }
        var allAcceptHashes = hasFeature(Feature.HASHED_PASSWORDS)
                ? CompletableFuture.completedFuture(true)
                : peerVersions.allMatch(PeerClient.Versions::acceptsHashedPasswords);
        var _ = allAcceptHashes.thenAccept(allSupport -> {
            if (!allSupport) {
                var prefix = bcryptPrefix(password);
                if (prefix.isValidUtf8()) {
                    nextStep.accept(new ProposedPassword(prefix.toStringUtf8(), ""));
                } else {
                    callback.onError(Refusal.REQUEST_TOO_LARGE);
                }
                return;
            }
            executor.submit(callback, () -> {
                var hash = passwordHasher.hash(password).toString(StandardCharsets.UTF_8);
                var encoded = Base64.getEncoder().encodeToString(hash.getBytes(StandardCharsets.UTF_8));
                nextStep.accept(new ProposedPassword(passwordHasher.randomPassword(), encoded));
            });
        });
    }

    /// Returns the prefix of a password that bcrypt hashes, which may end in the middle of a character. Later etcd
    /// 3.4 releases reject longer passwords at apply time, so their auth revision would fall behind ours.
    private static ByteString bcryptPrefix(String password) {
        var bytes = ByteString.copyFromUtf8(password);
        return bytes.substring(0, Math.min(bytes.size(), Bcrypt.MAX_BYTES));
    }
}
