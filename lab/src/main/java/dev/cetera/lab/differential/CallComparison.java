package dev.cetera.lab.differential;

import dev.cetera.api.etcdserverpb.AlarmMember;
import dev.cetera.api.etcdserverpb.AlarmResponse;
import dev.cetera.api.etcdserverpb.AuthenticateRequest;
import dev.cetera.api.etcdserverpb.AuthenticateResponse;
import dev.cetera.api.etcdserverpb.HashKVRequest;
import dev.cetera.api.etcdserverpb.LeaseGrantRequest;
import dev.cetera.api.etcdserverpb.LeaseGrantResponse;
import dev.cetera.api.etcdserverpb.LeaseRevokeRequest;
import dev.cetera.api.etcdserverpb.WatchRequest;
import dev.cetera.api.etcdserverpb.WatchResponse;
import dev.cetera.lab.differential.Finding.Kind;
import dev.cetera.lab.differential.Step.Call;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Sends each call to both clusters, and compares the outcomes.
///
/// Confined to the thread of its [Replay].
final class CallComparison {
    /// Members drop a simple token that is unused for five minutes.
    private static final Duration TOKEN_LIFETIME = Duration.ofMinutes(3);

    /// The minimum TTL of a lease that is kept. A shorter lease could expire during a history.
    private static final long LONG_TTL = 3600;

    private static final int HASH_ATTEMPTS = 6;
    private static final Duration HASH_PAUSE = Duration.ofMillis(300);

    private record Tokens(@Nullable String mixed, @Nullable String reference, long issuedAt) {
        static final Tokens NONE = new Tokens(null, null, 0);
    }

    private final Topology topology;
    private final Set<Script.Option> options;
    private final Deployment mixed;
    private final Deployment reference;
    private final AtomicReference<TrackedState> trackedState;
    private final Report report;
    private final Watches watches = new Watches();
    private final Map<Caller.User, Tokens> tokens = new HashMap<>();

    CallComparison(
            Topology topology,
            Set<Script.Option> options,
            Deployment mixed,
            Deployment reference,
            AtomicReference<TrackedState> trackedState,
            Report report) {
        this.topology = topology;
        this.options = options;
        this.mixed = mixed;
        this.reference = reference;
        this.trackedState = trackedState;
        this.report = report;
    }

    /// Returns whether the states must be compared now, because the call may have harmed a cluster.
    boolean compare(Call call) {
        if (call.rpc().is("Compact")
                || (call.rpc().isAuth()
                        && !call.rpc().isReadOnly()
                        && !call.rpc().is("Authenticate"))) {
            // Whether a watcher receives its pending events before these calls take effect depends on timing.
            closeWatches();
        }
        Tokens token = tokens(call.caller());
        // A user who cannot log in makes the call without a token.
        Call effective = token.equals(Tokens.NONE)
                ? new Call(call.member(), new Caller.Anonymous(), call.rpc(), call.request())
                : call;
        var situation = new Situation(effective, topology, trackedState(), options, read -> {
            prepare(reference, call);
            return reference
                    .client()
                    .send(call.member(), token.reference(), new Request("Txn", read))
                    .succeeded();
        });
        Plan plan = Plan.of(situation);
        if (plan.skipReason() != null) {
            report.count(plan.skipReason());
            return false;
        }
        report.countCall();
        if (call.request() instanceof WatchRequest create) {
            compareWatch(situation, create, token);
            return false;
        }
        ResultPair<Outcome> outcomes;
        if (plan.allowedErrors().isEmpty()) {
            outcomes = sendToBoth(call, token);
        } else {
            Outcome actual = send(mixed, call, token.mixed());
            KnownDifference difference = plan.explainRejection(actual);
            if (difference != null) {
                report.count(difference);
                dropStaleToken(call, actual);
                return false;
            }
            report.setHarmfulCallAdmitted(plan.harmful());
            outcomes = new ResultPair<>(actual, send(reference, call, token.reference()));
        }
        if (!checkAgreement(situation, outcomes.mixed(), outcomes.reference())
                && !call.rpc().isReadOnly()) {
            return true;
        }
        recordEffects(call, outcomes.mixed(), outcomes.reference());
        return plan.harmful();
    }

    void closeWatches() {
        watches.compareAndClose().forEach(report::add);
    }

    /// Which tokens survive a restart or a snapshot depends on timing, so callers log in again.
    void dropTokens() {
        tokens.clear();
    }

    private void prepare(Deployment cluster, Call call) {
        if (call.rpc().is("MoveLeader")) {
            cluster.restoreLeader();
        }
        if (call.rpc().is("LeaseTimeToLive", "LeaseKeepAlive", "MemberPromote")) {
            // These are forwarded to the leader, which responds from its own state.
            topology.runningVoters().forEach(cluster.client()::catchUp);
        }
        cluster.client().catchUp(call.member());
    }

    /// A member caches the hash of a compaction when that has finished in the background, so a HashKV at its
    /// revision is repeated while the outcomes differ.
    private ResultPair<Outcome> sendToBoth(Call call, Tokens token) {
        boolean mayRace = call.request() instanceof HashKVRequest hash
                && hash.getRevision() == trackedState().compactRevision();
        for (int attempt = 1; ; attempt++) {
            ResultPair<Outcome> outcomes = ResultPair.run(
                    () -> send(mixed, call, token.mixed()), () -> send(reference, call, token.reference()));
            if (!mayRace
                    || attempt == HASH_ATTEMPTS
                    || Normalizer.normalize(call.request(), outcomes.mixed())
                            .equals(Normalizer.normalize(call.request(), outcomes.reference()))) {
                return outcomes;
            }
            LockSupport.parkNanos(HASH_PAUSE.toNanos());
        }
    }

    private Outcome send(Deployment cluster, Call call, @Nullable String token) {
        prepare(cluster, call);
        if (call.rpc().is("Observe")) {
            // Observe would block until the election has a leader.
            Outcome leader = cluster.client().send(call.member(), token, new Request("Leader", call.request()));
            if (!leader.succeeded()) {
                return leader;
            }
        }
        return cluster.client().send(call.member(), token, new Request(call.rpc(), call.request()));
    }

    private void compareWatch(Situation situation, WatchRequest create, Tokens token) {
        int member = situation.call().member();
        prepare(mixed, situation.call());
        prepare(reference, situation.call());
        var mixedStream = new WatchStream(mixed.client().channel(member, token.mixed()), create);
        var referenceStream = new WatchStream(reference.client().channel(member, token.reference()), create);
        Outcome actual = awaitCreation(mixed, mixedStream);
        Outcome expected = awaitCreation(reference, referenceStream);
        if (checkAgreement(situation, actual, expected) && isWatching(actual) && isWatching(expected)) {
            watches.add(situation.call(), mixedStream, referenceStream);
        } else {
            mixedStream.close();
            referenceStream.close();
        }
    }

    private static Outcome awaitCreation(Deployment cluster, WatchStream stream) {
        cluster.processes().await("Watch", () -> stream.createOutcome() == null ? "no response" : null);
        Outcome first = Objects.requireNonNull(stream.createOutcome());
        if (first.isIndefinite()) {
            throw cluster.processes().failure(Kind.TIMEOUT, "Watch", first.toString());
        }
        return first.map(cluster.client().placeholders()::toPlaceholders);
    }

    private static boolean isWatching(Outcome creation) {
        return creation.response() instanceof WatchResponse response && !response.getCanceled();
    }

    private boolean checkAgreement(Situation situation, Outcome rawActual, Outcome rawExpected) {
        Outcome actual = Normalizer.normalize(situation.request(), rawActual);
        Outcome expected = Normalizer.normalize(situation.request(), rawExpected);
        if (actual.equals(expected)) {
            return true;
        }
        KnownDifference difference = Plan.explain(situation, actual, expected);
        if (difference != null) {
            report.count(difference);
            return true;
        }
        Call call = situation.call();
        report.add(new Finding(
                Kind.RESPONSE,
                call.rpc().name(),
                ScriptFormat.print(call) + "\n  mixed (" + topology.server(call.member()) + "): " + actual
                        + "\n  all-Go (" + topology.referenceServer(call.member()) + "): " + expected));
        return false;
    }

    /// Records the effects of a call on which the clusters agree.
    private void recordEffects(Call call, Outcome actual, Outcome expected) {
        dropStaleToken(call, expected);
        if (expected.succeeded()) {
            trackedState.set(trackedState().after(call.request()));
        }
        if (call.request() instanceof AuthenticateRequest login && expected.succeeded() && actual.succeeded()) {
            tokens.put(
                    new Caller.User(login.getName(), call.member()),
                    new Tokens(token(actual), token(expected), System.nanoTime()));
        }
        if (call.request() instanceof LeaseGrantRequest grant && (grant.getID() == 0 || grant.getTTL() < LONG_TTL)) {
            revoke(mixed, actual);
            revoke(reference, expected);
        }
        if (call.rpc().is("Alarm") || expected.failedWith("space exceeded")) {
            readAlarms();
        }
    }

    private void dropStaleToken(Call call, Outcome outcome) {
        if (call.caller() instanceof Caller.User user && outcome.failedWith(Client.STALE_TOKEN)) {
            tokens.remove(user);
        }
    }

    /// Removes a lease whose ID or expiry would differ between the clusters.
    private void revoke(Deployment cluster, Outcome grant) {
        if (grant.response() instanceof LeaseGrantResponse lease) {
            var revoke = LeaseRevokeRequest.newBuilder().setID(lease.getID()).build();
            var _ = cluster.client().sendAsRoot(topology.leader(), new Request("LeaseRevoke", revoke));
        }
    }

    private void readAlarms() {
        Outcome alarms = reference.client().sendAsRoot(topology.leader(), Request.empty("Alarm"));
        trackedState.set(trackedState()
                .withAlarms(alarms.as(AlarmResponse.class).getAlarmsList().stream()
                        .map(AlarmMember::getAlarm)
                        .collect(Collectors.toUnmodifiableSet())));
    }

    private Tokens tokens(Caller caller) {
        return switch (caller) {
            case Caller.Anonymous _ -> Tokens.NONE;
            case Caller.Forged(String token) -> new Tokens(token, token, 0);
            case Caller.User user -> {
                tokens.values().removeIf(cached -> System.nanoTime() - cached.issuedAt() > TOKEN_LIFETIME.toNanos());
                if (!tokens.containsKey(user) && trackedState().authEnabled()) {
                    Request login = Client.login(user.name(), trackedState());
                    var _ = compare(new Call(user.issuer(), new Caller.Anonymous(), login.rpc(), login.message()));
                }
                yield tokens.getOrDefault(user, Tokens.NONE);
            }
        };
    }

    private static String token(Outcome login) {
        return login.as(AuthenticateResponse.class).getToken();
    }

    private TrackedState trackedState() {
        return Objects.requireNonNull(trackedState.get());
    }
}
