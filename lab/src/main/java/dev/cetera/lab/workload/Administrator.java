package dev.cetera.lab.workload;

import com.google.protobuf.Message;
import dev.cetera.api.authpb.Permission;
import dev.cetera.api.authpb.UserAddOptions;
import dev.cetera.api.etcdserverpb.AuthDisableRequest;
import dev.cetera.api.etcdserverpb.AuthEnableRequest;
import dev.cetera.api.etcdserverpb.AuthGrpc;
import dev.cetera.api.etcdserverpb.AuthRoleAddRequest;
import dev.cetera.api.etcdserverpb.AuthRoleDeleteRequest;
import dev.cetera.api.etcdserverpb.AuthRoleGetRequest;
import dev.cetera.api.etcdserverpb.AuthRoleGrantPermissionRequest;
import dev.cetera.api.etcdserverpb.AuthRoleRevokePermissionRequest;
import dev.cetera.api.etcdserverpb.AuthUserAddRequest;
import dev.cetera.api.etcdserverpb.AuthUserChangePasswordRequest;
import dev.cetera.api.etcdserverpb.AuthUserDeleteRequest;
import dev.cetera.api.etcdserverpb.AuthUserGetRequest;
import dev.cetera.api.etcdserverpb.AuthUserGrantRoleRequest;
import dev.cetera.api.etcdserverpb.AuthUserListRequest;
import dev.cetera.api.etcdserverpb.AuthUserRevokeRoleRequest;
import dev.cetera.api.etcdserverpb.AuthenticateRequest;
import dev.cetera.api.etcdserverpb.AuthenticateResponse;
import dev.cetera.lab.history.Operation;
import dev.cetera.lab.history.Outcome;
import io.grpc.MethodDescriptor;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/// Creates users and roles, changes their permissions one step at a time, and toggles authentication, leaving it
/// disabled at the end. Obtains a root token on demand. Rejected requests are ignored. Confined to the workload's
/// scheduler.
final class Administrator {
    private static final int ROLES = 3;
    private static final DurationRange PAUSE = DurationRange.ofMillis(20, 600);
    private static final DurationRange IDLE = DurationRange.ofMillis(100, 400);

    /// A request and its gRPC method.
    private record Step<Q extends Message, A extends Message>(MethodDescriptor<Q, A> method, Q request) {}

    private final WorkloadContext context;
    private final Workload.Plan plan;
    private final Endpoints endpoints;
    private final RootToken rootToken;
    private final int clientId;
    private final Deque<Step<?, ?>> setupSteps = new ArrayDeque<>();
    private final List<AuthRoleGrantPermissionRequest> granted = new ArrayList<>();

    /// The last password requested for each user. If that request failed, an earlier one still applies.
    private final Map<String, String> passwords = new HashMap<>();

    private int passwordCount;
    private boolean authEnabled;

    /// Whether auth has been disabled after the end of the run.
    private boolean finished;

    /// Creates the administrator.
    ///
    /// @param endpoints endpoints that do not add the root token
    Administrator(WorkloadContext context, Workload.Plan plan, Endpoints endpoints, RootToken rootToken) {
        this.context = context;
        this.plan = plan;
        this.endpoints = endpoints;
        this.rootToken = rootToken;
        this.clientId = context.recorder().newClient();
    }

    static String user(int index) {
        return "u" + index;
    }

    private String randomUser() {
        return user(context.random().nextInt(context.profile().users()));
    }

    private String randomRole() {
        return "r" + context.random().nextInt(ROLES);
    }

    /// Returns the last password requested for a user, which is usually the current one.
    String password(String user) {
        return passwords.getOrDefault(user, "");
    }

    boolean isDone() {
        return finished;
    }

    // Request loop

    void start() {
        setupSteps.add(userAdd(Operation.ROOT));
        setupSteps.add(roleAdd(Operation.ROOT));
        setupSteps.add(userGrantRole(Operation.ROOT, Operation.ROOT));
        for (int i = 0; i < context.profile().users(); i++) {
            setupSteps.add(userAdd(user(i)));
        }
        for (int i = 0; i < ROLES; i++) {
            setupSteps.add(roleAdd("r" + i));
            setupSteps.add(grantPermission("r" + i));
            setupSteps.add(userGrantRole(user(i % context.profile().users()), "r" + i));
        }
        setupSteps.add(authEnable());
        pause(PAUSE);
    }

    private void pause(DurationRange duration) {
        context.scheduler().schedule(duration.sample(context.random()), this::sendNext);
    }

    private void sendNext() {
        var endpoint = endpoints.pick(context.random());
        if (endpoint == null) {
            pause(WorkloadContext.FAILURE_BACKOFF);
        } else if (rootToken.needsRenewal()) {
            finished = false;
            authenticate(endpoint);
        } else if (!plan.isStopped()) {
            // Retry the setup steps until they complete, because later changes depend on them.
            var first = setupSteps.peek();
            execute(endpoint, first == null ? randomStep() : first);
        } else if (!finished && plan.mustDisableAuth()) {
            execute(endpoint, authDisable());
        } else {
            pause(IDLE);
        }
    }

    private void authenticate(Endpoint endpoint) {
        var request = AuthenticateRequest.newBuilder()
                .setName(Operation.ROOT)
                .setPassword(password(Operation.ROOT))
                .build();
        call(endpoint, "", "", new Step<>(AuthGrpc.getAuthenticateMethod(), request), outcome -> {
            switch (outcome) {
                case Outcome.Succeeded(var response) -> rootToken.renew(((AuthenticateResponse) response).getToken());
                case Outcome.Rejected _ -> rootToken.renew("");
                case Outcome.Unknown _ -> {}
            }
            pause(outcome instanceof Outcome.Succeeded ? PAUSE : WorkloadContext.FAILURE_BACKOFF);
        });
    }

    private void execute(Endpoint endpoint, Step<?, ?> step) {
        call(endpoint, Operation.ROOT, rootToken.token(), step, outcome -> {
            switch (outcome) {
                case Outcome.Succeeded _ -> {
                    setupSteps.remove(step);
                    onAcknowledged(step.request());
                }
                case Outcome.Rejected(var code, var text) -> {
                    rootToken.onError(text);
                    if (!RootToken.isTokenError(text) && code != io.grpc.Status.Code.UNAVAILABLE) {
                        setupSteps.remove(step);
                    }
                }
                case Outcome.Unknown _ -> {}
            }
            pause(outcome instanceof Outcome.Succeeded ? PAUSE : WorkloadContext.FAILURE_BACKOFF);
        });
    }

    private void onAcknowledged(Message request) {
        switch (request) {
            case AuthEnableRequest _ -> authEnabled = true;
            case AuthDisableRequest _ -> {
                authEnabled = false;
                finished = plan.isStopped();
            }
            case AuthRoleGrantPermissionRequest grant -> granted.add(grant);
            default -> {}
        }
    }

    private <Q extends Message, A extends Message> void call(
            Endpoint endpoint, String user, String token, Step<Q, A> step, Consumer<Outcome> callback) {
        var entry = context.recorder().recordCall(clientId, user, endpoint.member(), step.request());
        var headers = UnaryCall.headers(context.randomLeaderPolicy(), token);
        var unaryCall =
                UnaryCall.<Q, A>start(endpoint.channel(), step.method(), headers, step.request(), _ -> {}, outcome -> {
                    context.recorder().recordEnd(entry, outcome);
                    callback.accept(outcome);
                });
        context.scheduler().schedule(context.profile().timeout().sample(context.random()), unaryCall::abandon);
    }

    // Request generation

    private Step<?, ?> randomStep() {
        if (!authEnabled) {
            return context.oneIn(2) ? authEnable() : randomChange();
        }
        return context.oneIn(15) ? authDisable() : randomChange();
    }

    private Step<?, ?> randomChange() {
        return switch (context.random().nextInt(20)) {
            case 0, 1, 2, 3, 4, 5 -> grantPermission(randomRole());
            case 6, 7, 8 -> revokePermission();
            case 9, 10, 11 -> userGrantRole(randomUser(), randomRole());
            case 12, 13 ->
                new Step<>(
                        AuthGrpc.getUserRevokeRoleMethod(),
                        AuthUserRevokeRoleRequest.newBuilder()
                                .setName(randomUser())
                                .setRole(randomRole())
                                .build());
            case 14 -> context.oneIn(3) ? userAddWithoutPassword(randomUser()) : userAdd(randomUser());
            case 15 ->
                new Step<>(
                        AuthGrpc.getUserDeleteMethod(),
                        AuthUserDeleteRequest.newBuilder().setName(randomUser()).build());
            case 16 -> passwordChange(randomUser());
            case 17 -> roleAdd(randomRole());
            case 18 ->
                context.oneIn(2)
                        ? new Step<>(
                                AuthGrpc.getRoleDeleteMethod(),
                                AuthRoleDeleteRequest.newBuilder()
                                        .setRole(randomRole())
                                        .build())
                        : new Step<>(
                                AuthGrpc.getRoleGetMethod(),
                                AuthRoleGetRequest.newBuilder()
                                        .setRole(randomRole())
                                        .build());
            default ->
                context.oneIn(2)
                        ? new Step<>(AuthGrpc.getUserListMethod(), AuthUserListRequest.getDefaultInstance())
                        : new Step<>(
                                AuthGrpc.getUserGetMethod(),
                                AuthUserGetRequest.newBuilder()
                                        .setName(randomUser())
                                        .build());
        };
    }

    private static Step<?, ?> authEnable() {
        return new Step<>(AuthGrpc.getAuthEnableMethod(), AuthEnableRequest.getDefaultInstance());
    }

    private static Step<?, ?> authDisable() {
        return new Step<>(AuthGrpc.getAuthDisableMethod(), AuthDisableRequest.getDefaultInstance());
    }

    private String newPassword(String user) {
        var password = user + "-" + ++passwordCount;
        passwords.put(user, password);
        return password;
    }

    private Step<?, ?> userAdd(String user) {
        return new Step<>(
                AuthGrpc.getUserAddMethod(),
                AuthUserAddRequest.newBuilder()
                        .setName(user)
                        .setPassword(newPassword(user))
                        .build());
    }

    /// Returns a step that adds a certificate-only user, who cannot get a token without a password.
    private Step<?, ?> userAddWithoutPassword(String user) {
        passwords.remove(user);
        return new Step<>(
                AuthGrpc.getUserAddMethod(),
                AuthUserAddRequest.newBuilder()
                        .setName(user)
                        .setOptions(UserAddOptions.newBuilder().setNoPassword(true))
                        .build());
    }

    private Step<?, ?> passwordChange(String user) {
        return new Step<>(
                AuthGrpc.getUserChangePasswordMethod(),
                AuthUserChangePasswordRequest.newBuilder()
                        .setName(user)
                        .setPassword(newPassword(user))
                        .build());
    }

    private static Step<?, ?> roleAdd(String role) {
        return new Step<>(
                AuthGrpc.getRoleAddMethod(),
                AuthRoleAddRequest.newBuilder().setName(role).build());
    }

    private static Step<?, ?> userGrantRole(String user, String role) {
        return new Step<>(
                AuthGrpc.getUserGrantRoleMethod(),
                AuthUserGrantRoleRequest.newBuilder()
                        .setUser(user)
                        .setRole(role)
                        .build());
    }

    private Step<?, ?> grantPermission(String role) {
        var range = plan.keys().randomRange();
        var types = Permission.Type.values();
        return new Step<>(
                AuthGrpc.getRoleGrantPermissionMethod(),
                AuthRoleGrantPermissionRequest.newBuilder()
                        .setName(role)
                        .setPerm(Permission.newBuilder()
                                .setPermType(types[context.random().nextInt(types.length - 1)])
                                .setKey(range.key())
                                .setRangeEnd(range.end()))
                        .build());
    }

    /// Returns a step that revokes a granted permission, or grants one if there is none.
    private Step<?, ?> revokePermission() {
        if (granted.isEmpty()) {
            return grantPermission(randomRole());
        }
        var grant = granted.remove(context.random().nextInt(granted.size()));
        return new Step<>(
                AuthGrpc.getRoleRevokePermissionMethod(),
                AuthRoleRevokePermissionRequest.newBuilder()
                        .setRole(grant.getName())
                        .setKey(grant.getPerm().getKey())
                        .setRangeEnd(grant.getPerm().getRangeEnd())
                        .build());
    }
}
