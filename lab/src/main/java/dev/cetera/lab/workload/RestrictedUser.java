package dev.cetera.lab.workload;

import com.google.protobuf.Message;
import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.AuthGrpc;
import dev.cetera.api.etcdserverpb.AuthUserListRequest;
import dev.cetera.api.etcdserverpb.AuthenticateRequest;
import dev.cetera.api.etcdserverpb.AuthenticateResponse;
import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.api.etcdserverpb.MaintenanceGrpc;
import dev.cetera.lab.history.Outcome;
import io.grpc.MethodDescriptor;
import java.util.function.Consumer;

/// A user whose permissions change. It requests keys that it may or may not access, and occasionally root-only
/// operations, with a current token, a stale one or none. It obtains tokens with the correct password and also tries
/// wrong ones. Confined to the workload's scheduler.
final class RestrictedUser {
    private final WorkloadContext context;
    private final Workload.Plan plan;
    private final Endpoints endpoints;
    private final Administrator administrator;
    private final String user;
    private final int clientId;
    private String token = "";

    /// Creates the user's client.
    ///
    /// @param endpoints endpoints that do not add the root token
    RestrictedUser(
            WorkloadContext context,
            Workload.Plan plan,
            Endpoints endpoints,
            Administrator administrator,
            String user) {
        this.context = context;
        this.plan = plan;
        this.endpoints = endpoints;
        this.administrator = administrator;
        this.user = user;
        this.clientId = context.recorder().newClient();
    }

    void start() {
        pause(context.profile().pause());
    }

    private void pause(DurationRange duration) {
        context.scheduler().schedule(duration.sample(context.random()), this::sendNext);
    }

    private void sendNext() {
        if (plan.isStopped()) {
            return;
        }
        var endpoint = endpoints.pick(context.random());
        if (endpoint == null) {
            pause(WorkloadContext.FAILURE_BACKOFF);
        } else if (context.oneIn(token.isEmpty() ? 2 : 20)) {
            authenticate(endpoint);
        } else {
            sendRandomRequest(endpoint);
        }
    }

    private void authenticate(Endpoint endpoint) {
        var request = AuthenticateRequest.newBuilder()
                .setName(user)
                .setPassword(context.oneIn(4) ? "a guess" : administrator.password(user))
                .build();
        call(endpoint, "", "", AuthGrpc.getAuthenticateMethod(), request, outcome -> {
            if (outcome instanceof Outcome.Succeeded(AuthenticateResponse response)) {
                token = response.getToken();
            }
            scheduleNext(outcome);
        });
    }

    private void sendRandomRequest(Endpoint endpoint) {
        var requests = plan.requests();
        switch (context.random().nextInt(10)) {
            case 0, 1 -> call(endpoint, KVGrpc.getPutMethod(), requests.put());
            case 2 -> call(endpoint, KVGrpc.getDeleteRangeMethod(), requests.delete());
            case 3, 4 -> call(endpoint, KVGrpc.getTxnMethod(), plan.txns().next());
            case 5 -> call(endpoint, MaintenanceGrpc.getHashKVMethod(), requests.hash());
            case 6 -> call(endpoint, AuthGrpc.getUserListMethod(), AuthUserListRequest.getDefaultInstance());
            default -> call(endpoint, KVGrpc.getRangeMethod(), requests.range());
        }
    }

    private <Q extends Message, A extends Message> void call(
            Endpoint target, MethodDescriptor<Q, A> method, Q request) {
        call(target, token.isEmpty() ? "" : user, token, method, request, outcome -> {
            if (outcome instanceof Outcome.Rejected refused && refused.text().equals(Refusal.INVALID_TOKEN.text())) {
                token = "";
            }
            scheduleNext(outcome);
        });
    }

    private <Q extends Message, A extends Message> void call(
            Endpoint target,
            String caller,
            String sentToken,
            MethodDescriptor<Q, A> method,
            Q request,
            Consumer<Outcome> callback) {
        var entry = context.recorder().recordCall(clientId, caller, target.member(), request);
        var headers = UnaryCall.headers(context.randomLeaderPolicy(), sentToken);
        var unaryCall = UnaryCall.<Q, A>start(target.channel(), method, headers, request, _ -> {}, outcome -> {
            context.recorder().recordEnd(entry, outcome);
            callback.accept(outcome);
        });
        context.scheduler().schedule(context.profile().timeout().sample(context.random()), unaryCall::abandon);
    }

    private void scheduleNext(Outcome outcome) {
        pause(outcome instanceof Outcome.Succeeded ? context.profile().pause() : WorkloadContext.FAILURE_BACKOFF);
    }
}
