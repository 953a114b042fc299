package dev.cetera.ctl.command.service;

import dev.cetera.ctl.health.ClusterHealth;
import dev.cetera.ctl.health.Endpoint;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Decides whether a member may be stopped, as a pure function of what was observed. Immutable.
///
/// A running member is stopped only with the [MoveLease] and after a check of the voters, or on request. Silence
/// proves nothing: an election, a missing certificate and a lost quorum can all look the same.
///
/// @param needsAllVoters whether every voter must be healthy, and not only a quorum of the others
/// @param withoutCheck whether the operator has requested the stop without the lease and that check
/// @param electionTime for how long the cluster may fail to respond
record StopPlanner(long memberId, boolean needsAllVoters, boolean withoutCheck, Duration electionTime) {
    static final String OVERRIDE = "To stop the member although that may cost the quorum, add --without-check";

    private static final String TLS_FLAGS = "https://, --cacert, --cert and --key";

    /// The response to the last request for the lease.
    enum Reply {
        NOT_REQUESTED,
        GRANTED,
        /// Another move holds the lease.
        HELD,
        ALARM,
        DENIED,
        FAILED
    }

    /// The requests for the lease so far.
    ///
    /// @param failure the error of the last one, beginning with its URL; empty if there is none
    /// @param failures how many have failed since the cluster last responded
    record Requests(Reply last, String failure, int failures) {
        static final Requests NONE = new Requests(Reply.NOT_REQUESTED, "", 0);

        Requests then(Reply reply, String error) {
            return new Requests(reply, error, reply == Reply.FAILED ? failures + 1 : 0);
        }
    }

    /// What the command knows.
    ///
    /// @param url the endpoint at which the member listens; null if there is none
    /// @param health examined after the last request for the lease
    /// @param waited the time since the cluster last responded to such a request, or else since the first check
    record Observation(boolean runs, @Nullable String url, ClusterHealth health, Requests requests, Duration waited) {}

    /// What the command does next.
    sealed interface Step {
        /// The member does not run, so there is nothing to protect.
        record GoOn() implements Step {}

        record StopWithLease() implements Step {}

        record StopOnRequest() implements Step {}

        record RequestLease(String url) implements Step {}

        record Wait(String reason) implements Step {}

        record Refuse(String reason) implements Step {}
    }

    Step next(Observation seen) {
        var health = seen.health();
        var requests = seen.requests();
        if (!seen.runs()) {
            return new Step.GoOn();
        }
        if (health.endpointOf(memberId)
                .filter(own -> own.state() == Endpoint.State.DIVERGED)
                .isPresent()) {
            return new Step.Refuse("the member has diverged, and etcd would serve its wrong data; replace the member");
        }
        var accessFailure = accessFailure(seen);
        // The doctor of a take-over examines the data through the cluster, and so needs access to it.
        if (withoutCheck && !(needsAllVoters && accessFailure.isPresent())) {
            return new Step.StopOnRequest();
        }
        if (accessFailure.isPresent()) {
            return new Step.Refuse("cannot examine the cluster: " + accessFailure.get());
        }
        if (requests.last() == Reply.GRANTED) {
            return objection(health).<Step>map(Step.Refuse::new).orElseGet(Step.StopWithLease::new);
        }
        if (requests.last() == Reply.ALARM) {
            return new Step.Refuse(alarmRefusal(requests.failure()));
        }
        var voters = health.servingVoters();
        if (seen.waited().compareTo(electionTime) > 0 && requests.failures() >= voters.size()) {
            return new Step.Refuse(giveUp(seen));
        }
        return voters.isEmpty()
                ? new Step.Wait("no voter serves")
                : new Step.RequestLease(
                        voters.get(requests.failures() % voters.size()).url());
    }

    static String alarmRefusal(String cause) {
        return "an alarm prevents the lease: " + cause + ". " + OVERRIDE;
    }

    private static Optional<String> accessFailure(Observation seen) {
        var login = ". Check --user and --password, or --cert and --key";
        if (seen.requests().last() == Reply.DENIED) {
            return Optional.of(seen.requests().failure() + login);
        }
        for (var endpoint : seen.health().endpoints()) {
            if (endpoint.state() == Endpoint.State.REJECTED && endpoint.url().equals(seen.url())) {
                return Optional.of(endpoint.failure() + ". Check " + TLS_FLAGS);
            }
            if (endpoint.state() == Endpoint.State.DENIED
                    && !endpoint.isOutside(seen.health().clusterId())
                    && seen.health().servingVoter().isEmpty()) {
                return Optional.of(endpoint.failure() + login);
            }
        }
        return Optional.empty();
    }

    private String giveUp(Observation seen) {
        var health = seen.health();
        var saw = new ArrayList<>(health.voterProblems());
        if (health.members().isEmpty()) {
            health.endpoints().stream()
                    .filter(endpoint -> !endpoint.serves())
                    .forEach(endpoint -> saw.add(endpoint.failure()));
        }
        if (seen.requests().last() == Reply.FAILED) {
            saw.add(seen.requests().failure());
        }
        var report = "no voter has granted the lease in " + seen.waited().toSeconds() + " s: " + String.join("; ", saw);
        if (!health.members().isEmpty()) {
            return report + ". " + OVERRIDE;
        }
        boolean isSilent = health.endpoints().stream().allMatch(endpoint -> endpoint.state() == Endpoint.State.SILENT);
        return "cannot examine the cluster, and " + report + ". Add the other voters to --endpoints. "
                + (isSilent ? "If it needs TLS, check " + TLS_FLAGS + ". " : "") + OVERRIDE;
    }

    /// Returns why the state of the voters forbids the stop of the running member.
    Optional<String> objection(ClusterHealth health) {
        // Only a working quorum vouches for the member list.
        if (needsAllVoters || health.servingVoter().isEmpty()) {
            var problems = problemsOf(health, memberId);
            return problems.isEmpty()
                    ? Optional.empty()
                    : Optional.of("the cluster is not healthy: " + String.join("; ", problems));
        }
        var voters = health.voters();
        if (voters.size() < ClusterHealth.MIN_REDUNDANT_VOTERS
                || voters.stream().noneMatch(voter -> voter.getID() == memberId)) {
            return Optional.empty();
        }
        var healthy = health.healthyVoters();
        long others =
                healthy.stream().filter(voter -> voter.getID() != memberId).count();
        // If the fault is this member's, its stop costs nothing.
        boolean isFaultless = others < healthy.size()
                && health.assessmentOf(memberId)
                        .filter(member -> member.getFaultsCount() == 0)
                        .isPresent();
        return 2 * others <= voters.size() || (health.toleratesNoFailure() && isFaultless)
                ? Optional.of("the quorum needs this member: " + String.join("; ", health.voterProblems()))
                : Optional.empty();
    }

    /// Returns the problems of all voters, and of a member that may be a learner.
    static List<String> problemsOf(ClusterHealth health, long memberId) {
        var problems = new ArrayList<>(health.voterProblems());
        if (health.voters().stream().noneMatch(voter -> voter.getID() == memberId)) {
            health.whyNotServing(memberId).ifPresent(problems::addFirst);
        }
        return problems;
    }
}
