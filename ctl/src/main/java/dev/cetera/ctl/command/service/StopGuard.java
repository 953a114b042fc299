package dev.cetera.ctl.command.service;

import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.AlarmRequest;
import dev.cetera.api.etcdserverpb.AuthGrpc;
import dev.cetera.api.etcdserverpb.AuthUserListRequest;
import dev.cetera.api.etcdserverpb.LeaseGrpc;
import dev.cetera.api.etcdserverpb.MaintenanceGrpc;
import dev.cetera.ctl.command.service.StopPlanner.Observation;
import dev.cetera.ctl.command.service.StopPlanner.Reply;
import dev.cetera.ctl.command.service.StopPlanner.Requests;
import dev.cetera.ctl.command.service.StopPlanner.Step;
import dev.cetera.ctl.doctor.ClusterClient;
import dev.cetera.ctl.health.ClusterHealth;
import dev.cetera.ctl.rpc.RpcException;
import dev.cetera.ctl.session.CommandException;
import dev.cetera.ctl.systemd.MemberProcess;
import java.io.IOException;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/// Observes a member and its cluster, and requests the lease, until the [StopPlanner] permits or refuses a stop. It is
/// used once. Confined to the command's thread.
///
/// Each request has a new connection and login, because a restarted voter may know no earlier token.
final class StopGuard {
    private static final Duration RETRY_INTERVAL = Duration.ofSeconds(1);

    /// A decision that lets the command continue.
    ///
    /// @param health the observation on which it rests
    record Permit(Step step, MoveLease lease, ClusterHealth health) {
        boolean coversRunningMember() {
            return step instanceof Step.StopWithLease || step instanceof Step.StopOnRequest;
        }

        /// Returns why there is no lease; empty if there is one, or if it is yet to be requested.
        String whyNoLease() {
            return switch (step) {
                case Step.GoOn _ -> "the member is down";
                case Step.StopOnRequest _ -> "of --without-check. The stop may cost the quorum";
                default -> "";
            };
        }
    }

    private final Move move;
    private final long clusterId;
    private final StopPlanner planner;
    private Requests requests = Requests.NONE;
    private MoveLease lease = MoveLease.notGranted();
    private long lastResponse = System.nanoTime();

    StopGuard(Move move, long memberId, long clusterId, boolean needsAllVoters) {
        this.move = move;
        this.clusterId = clusterId;
        this.planner =
                new StopPlanner(memberId, needsAllVoters, move.isWithoutCheck(), ElectionTime.of(move.process()));
    }

    /// Goes as far as the request for the lease, and changes nothing.
    ///
    /// @throws CommandException if the planner refuses, or the caller lacks the root role
    Permit preview() throws CommandException, IOException, InterruptedException {
        var permit = decide();
        var voter = permit.health().servingVoter();
        if (voter.isPresent() && !(permit.step() instanceof Step.GoOn)) {
            requireRootRole(voter.get().url());
        }
        return permit;
    }

    /// Ends a plan that is only printed with what the stop would meet now. With `--yes`, the voters are checked
    /// after the lease instead, because an earlier move may be restarting one.
    void predict(Permit preview) throws CommandException, IOException {
        if (move.session().flags().isTrue("yes")) {
            return;
        }
        if (!(preview.step() instanceof Step.RequestLease(var url))) {
            move.progress().line("It goes on without the lease, because " + preview.whyNoLease() + ".");
            return;
        }
        var objection = planner.objection(preview.health());
        if (objection.isPresent()) {
            throw Move.refusal(objection.get());
        }
        try (var client = connect()) {
            var alarms = client.call(url, MaintenanceGrpc.getAlarmMethod(), AlarmRequest.getDefaultInstance());
            if (alarms.getAlarmsCount() > 0) {
                throw Move.refusal(
                        StopPlanner.alarmRefusal(alarms.getAlarms(0).getAlarm().name()));
            }
        } catch (RpcException _) {
            // The request for the lease will meet the cause.
        }
    }

    /// Waits for as long as another move holds the lease.
    ///
    /// @throws CommandException if the planner refuses
    Permit await() throws CommandException, IOException, InterruptedException {
        var permit = decide();
        while (permit.step() instanceof Step.RequestLease(var url)) {
            if (requests.last() == Reply.NOT_REQUESTED) {
                move.progress().line("Requesting the lease that lets one member stop at a time.");
            }
            request(url);
            if (requests.last() == Reply.HELD || requests.last() == Reply.FAILED) {
                move.progress()
                        .waiting(
                                requests.last() == Reply.HELD
                                        ? "the lease of an earlier move has not expired"
                                        : requests.failure());
                Thread.sleep(RETRY_INTERVAL);
            }
            permit = decide();
        }
        if (!permit.whyNoLease().isEmpty()) {
            move.progress().line("Going on without the lease, because " + permit.whyNoLease() + ".");
        }
        return permit;
    }

    private Permit decide() throws CommandException, IOException, InterruptedException {
        while (true) {
            // The length of this round must not end the wait, as a voter may have begun to serve during it.
            var waited = Duration.ofNanos(System.nanoTime() - lastResponse);
            var health = move.check(clusterId);
            var state = move.unit().state();
            var process =
                    state.isDeactivating() ? null : MemberProcess.find(state).orElse(null);
            var step = planner.next(new Observation(process != null, urlOf(process), health, requests, waited));
            if (step instanceof Step.Refuse(var reason)) {
                throw Move.refusal(reason);
            }
            if (!(step instanceof Step.Wait(var reason))) {
                return new Permit(step, step instanceof Step.StopWithLease ? lease : MoveLease.notGranted(), health);
            }
            move.progress().waiting(reason);
            Thread.sleep(RETRY_INTERVAL);
        }
    }

    private @Nullable String urlOf(@Nullable MemberProcess process) throws CommandException, IOException {
        return move.session().target().endpoints().stream()
                .filter(url -> process != null && Move.listensAt(process, url))
                .findFirst()
                .orElse(null);
    }

    private void request(String url) throws CommandException, IOException {
        try (var client = connect()) {
            long sent = System.nanoTime();
            try {
                var _ = client.call(url, LeaseGrpc.getLeaseGrantMethod(), MoveLease.REQUEST);
                lease = MoveLease.requestedAt(sent);
                requests = requests.then(Reply.GRANTED, "");
            } catch (RpcException e) {
                requests = requests.then(replyOf(e, client), url + ": " + e.getMessage());
            }
        }
        if (requests.last() != Reply.FAILED) {
            lastResponse = System.nanoTime();
        }
    }

    private static Reply replyOf(RpcException failure, ClusterClient client) {
        var message = failure.getMessage();
        if (Refusal.LEASE_EXISTS.text().equals(message)) {
            return Reply.HELD;
        }
        if (Refusal.NO_SPACE.text().equals(message) || Refusal.CORRUPT.text().equals(message)) {
            return Reply.ALARM;
        }
        // A login needs a quorum, so one that has timed out shows no mistake of the caller.
        return failure.isDenied() && client.loginFailure().isEmpty() ? Reply.DENIED : Reply.FAILED;
    }

    /// Other failures are left to the request for the lease.
    private void requireRootRole(String url) throws CommandException, IOException {
        try (var client = connect()) {
            try {
                var _ = client.call(url, AuthGrpc.getUserListMethod(), AuthUserListRequest.getDefaultInstance());
            } catch (RpcException e) {
                if (ClusterClient.isDenied(e) && client.loginFailure().isEmpty()) {
                    throw Move.refusal("the command needs the root role: " + e.getMessage() + ". Check --user");
                }
            }
        }
    }

    private ClusterClient connect() throws CommandException, IOException {
        return ClusterClient.connect(move.session().target(), move.session().timeout());
    }
}
