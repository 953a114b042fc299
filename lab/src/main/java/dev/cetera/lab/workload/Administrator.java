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
    private final int number;
    private final Deque<Step<?, ?>> script = new ArrayDeque<>();
    private final List<AuthRoleGrantPermissionRequest> granted = new ArrayList<>();

    /// The last password requested for each user. If that request failed, an earlier one still applies.
    private final Map<String, String> passwords = new HashMap<>();

    private int changes;
    private boolean authEnabled;

    /// Whether auth has been disabled after the end of the run.
    private boolean done;

    /// Creates the administrator.
    ///
    /// @param endpoints endpoints that do not add the root token
    Administrator(WorkloadContext context, Workload.Plan plan, Endpoints endpoints, RootToken rootToken) {
        this.context = context;
        this.plan = plan;
        this.endpoints = endpoints;
        this.rootToken = rootToken;
        this.number = context.recorder().newClient();
    }

    static String user(int number) {
        return "u" + number;
    }

    private String anyUser() {
        return user(context.random().nextInt(context.profile().users()));
    }

    private String anyRole() {
        return "r" + context.random().nextInt(ROLES);
    }

    /// Returns the last password requested for a user, which is usually the current one.
    String password(String user) {
        return passwords.getOrDefault(user, "");
    }

    boolean isDone() {
        return done;
    }

    // Request loop

    void begin() {
        script.add(addition(Operation.ROOT));
        script.add(roleAddition(Operation.ROOT));
        script.add(roleGrant(Operation.ROOT, Operation.ROOT));
        for (int i = 0; i < context.profile().users(); i++) {
            script.add(addition(user(i)));
        }
        for (int i = 0; i < ROLES; i++) {
            script.add(roleAddition("r" + i));
            script.add(grant("r" + i));
            script.add(roleGrant(user(i % context.profile().users()), "r" + i));
        }
        script.add(enabling());
        pause(PAUSE);
    }

    private void pause(DurationRange length) {
        context.stage().in(length.any(context.random()), this::next);
    }

    private void next() {
        var endpoint = endpoints.any(context.random());
        if (endpoint == null) {
            pause(WorkloadContext.AFTER_FAILURE);
        } else if (rootToken.isWanted()) {
            done = false;
            authenticate(endpoint);
        } else if (!plan.isOver()) {
            // Retry the setup steps until they complete, because later changes depend on them.
            var first = script.peek();
            execute(endpoint, first == null ? randomStep() : first);
        } else if (!done && plan.mustDisableAuth()) {
            execute(endpoint, disabling());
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
                case Outcome.Answered(var response) -> rootToken.renew(((AuthenticateResponse) response).getToken());
                case Outcome.Refused _ -> rootToken.renew("");
                case Outcome.Unknown _ -> {}
            }
            pause(outcome instanceof Outcome.Answered ? PAUSE : WorkloadContext.AFTER_FAILURE);
        });
    }

    private void execute(Endpoint endpoint, Step<?, ?> step) {
        call(endpoint, Operation.ROOT, rootToken.token(), step, outcome -> {
            switch (outcome) {
                case Outcome.Answered _ -> {
                    script.remove(step);
                    onAcknowledged(step.request());
                }
                case Outcome.Refused(var code, var text) -> {
                    rootToken.onError(text);
                    if (!RootToken.isTokenError(text) && code != io.grpc.Status.Code.UNAVAILABLE) {
                        script.remove(step);
                    }
                }
                case Outcome.Unknown _ -> {}
            }
            pause(outcome instanceof Outcome.Answered ? PAUSE : WorkloadContext.AFTER_FAILURE);
        });
    }

    private void onAcknowledged(Message request) {
        switch (request) {
            case AuthEnableRequest _ -> authEnabled = true;
            case AuthDisableRequest _ -> {
                authEnabled = false;
                done = plan.isOver();
            }
            case AuthRoleGrantPermissionRequest grant -> granted.add(grant);
            default -> {}
        }
    }

    private <Q extends Message, A extends Message> void call(
            Endpoint to, String user, String token, Step<Q, A> step, Consumer<Outcome> then) {
        var entry = context.recorder().called(number, user, to.member(), step.request());
        var headers = UnaryCall.headers(context.leader(), token);
        var unaryCall =
                UnaryCall.<Q, A>begin(to.channel(), step.method(), headers, step.request(), _ -> {}, outcome -> {
                    context.recorder().ended(entry, outcome);
                    then.accept(outcome);
                });
        context.stage().in(context.profile().patience().any(context.random()), unaryCall::giveUp);
    }

    // Request generation

    private Step<?, ?> randomStep() {
        if (!authEnabled) {
            return context.once(2) ? enabling() : change();
        }
        return context.once(15) ? disabling() : change();
    }

    private Step<?, ?> change() {
        return switch (context.random().nextInt(20)) {
            case 0, 1, 2, 3, 4, 5 -> grant(anyRole());
            case 6, 7, 8 -> revocation();
            case 9, 10, 11 -> roleGrant(anyUser(), anyRole());
            case 12, 13 ->
                new Step<>(
                        AuthGrpc.getUserRevokeRoleMethod(),
                        AuthUserRevokeRoleRequest.newBuilder()
                                .setName(anyUser())
                                .setRole(anyRole())
                                .build());
            case 14 -> context.once(3) ? additionWithoutPassword(anyUser()) : addition(anyUser());
            case 15 ->
                new Step<>(
                        AuthGrpc.getUserDeleteMethod(),
                        AuthUserDeleteRequest.newBuilder().setName(anyUser()).build());
            case 16 -> passwordChange(anyUser());
            case 17 -> roleAddition(anyRole());
            case 18 ->
                context.once(2)
                        ? new Step<>(
                                AuthGrpc.getRoleDeleteMethod(),
                                AuthRoleDeleteRequest.newBuilder()
                                        .setRole(anyRole())
                                        .build())
                        : new Step<>(
                                AuthGrpc.getRoleGetMethod(),
                                AuthRoleGetRequest.newBuilder()
                                        .setRole(anyRole())
                                        .build());
            default ->
                context.once(2)
                        ? new Step<>(AuthGrpc.getUserListMethod(), AuthUserListRequest.getDefaultInstance())
                        : new Step<>(
                                AuthGrpc.getUserGetMethod(),
                                AuthUserGetRequest.newBuilder()
                                        .setName(anyUser())
                                        .build());
        };
    }

    private static Step<?, ?> enabling() {
        return new Step<>(AuthGrpc.getAuthEnableMethod(), AuthEnableRequest.getDefaultInstance());
    }

    private static Step<?, ?> disabling() {
        return new Step<>(AuthGrpc.getAuthDisableMethod(), AuthDisableRequest.getDefaultInstance());
    }

    private String newPassword(String user) {
        var password = user + "-" + ++changes;
        passwords.put(user, password);
        return password;
    }

    private Step<?, ?> addition(String user) {
        return new Step<>(
                AuthGrpc.getUserAddMethod(),
                AuthUserAddRequest.newBuilder()
                        .setName(user)
                        .setPassword(newPassword(user))
                        .build());
    }

    /// Returns a step that adds a certificate-only user, who cannot get a token without a password.
    private Step<?, ?> additionWithoutPassword(String user) {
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

    private static Step<?, ?> roleAddition(String role) {
        return new Step<>(
                AuthGrpc.getRoleAddMethod(),
                AuthRoleAddRequest.newBuilder().setName(role).build());
    }

    private static Step<?, ?> roleGrant(String user, String role) {
        return new Step<>(
                AuthGrpc.getUserGrantRoleMethod(),
                AuthUserGrantRoleRequest.newBuilder()
                        .setUser(user)
                        .setRole(role)
                        .build());
    }

    private Step<?, ?> grant(String role) {
        var range = plan.keys().any();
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
    private Step<?, ?> revocation() {
        if (granted.isEmpty()) {
            return grant(anyRole());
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
