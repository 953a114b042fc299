package dev.cetera.client.transport;

import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.client.call.CallFailure;
import dev.cetera.client.call.CallSettings;
import dev.cetera.client.transport.MemberState.Availability;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiFunction;
import java.util.function.Consumer;

/// Finds the members that have no leader, and moves calls away from them.
///
/// A member ends streams only three election timeouts after it has lost its leader, and waiting requests only at their
/// timeout. The monitor therefore probes each member that has open calls, with a health check that requires a leader.
/// Every etcd release rejects that at admission, without a token.
///
/// A missing leader alone may be an ordinary election, which open calls survive. They are evicted only when another
/// member has completed a linearizable read since. Its own claim to have a leader would not do, as that may be stale.
///
/// Unary calls carry the metadata `hasleader`, so such a member rejects them at admission, and even a write can move.
/// Writes that already wait there fail 300 ms after the eviction if it still has no leader, which gives a follower
/// three heartbeats to learn the result of an election.
///
/// Streams do not get `hasleader`, so that a watch can read history without a quorum. `Lock` and `Campaign` write
/// before they wait, so "no leader" would not prove that nothing happened; a health check precedes them instead.
///
/// Thread-safe. Inactive with a single endpoint, and while no call is open and all members serve.
final class LeaderMonitor {
    static final Metadata.Key<String> HAS_LEADER = Metadata.Key.of("hasleader", Metadata.ASCII_STRING_MARSHALLER);

    /// Asks a Cetera member that cannot serve to reject the call at admission, even if it knows a leader.
    static final Metadata.Key<String> FAILOVER = Metadata.Key.of("cetera-failover", Metadata.ASCII_STRING_MARSHALLER);

    /// How long after a member has lost its leader a write waits in the client for a member with a quorum.
    static final long ELECTION_NANOS = TimeUnit.SECONDS.toNanos(3);

    private static final long PROBE_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(500);
    private static final long ELECTION_PROBE_NANOS = TimeUnit.MILLISECONDS.toNanos(200);
    private static final long REJECTING_PROBE_NANOS = TimeUnit.SECONDS.toNanos(2);
    private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(3);

    /// The time that a member has to hear from a new leader before its writes fail: three default heartbeats.
    private static final long GRACE_NANOS = TimeUnit.MILLISECONDS.toNanos(300);

    static final RangeRequest QUORUM_READ = RangeRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8("health"))
            .setCountOnly(true)
            .build();

    private final Transport transport;
    private final Balancer balancer;
    private final AtomicBoolean tickScheduled = new AtomicBoolean();

    LeaderMonitor(Transport transport, Balancer balancer) {
        this.transport = transport;
        this.balancer = balancer;
    }

    /// Whether a call with these settings has a choice of members.
    boolean canFailOver(CallSettings settings) {
        return settings.endpoint() == null && balancer.endpoints().size() > 1;
    }

    /// Monitors the member until the call is removed from [MemberState#calls].
    void register(Endpoint endpoint, MemberState.Evictable call) {
        endpoint.member().calls.add(call);
        activate();
    }

    /// Starts the periodic probes, which stop when there is nothing to monitor.
    void activate() {
        scheduleTick(ELECTION_PROBE_NANOS);
    }

    /// Records what a member's rejection of a call has revealed.
    void report(Endpoint endpoint, Availability availability) {
        if (endpoint.member().update(availability)) {
            checkQuorum(endpoint);
            activate();
        }
    }

    /// Whether a write should not go to the given endpoint yet, because an election may be in progress. A member that
    /// still follows the failed leader would lose the write, and one without a leader may be cut off.
    boolean awaitsElection(Endpoint target) {
        for (var endpoint : balancer.endpoints()) {
            if (mayBeElecting(endpoint)
                    && !target.member().reachedQuorumSince(endpoint.member().changedNanos())) {
                return true;
            }
        }
        return false;
    }

    private static boolean mayBeElecting(Endpoint endpoint) {
        var member = endpoint.member();
        return member.isLeaderless()
                && endpoint.isReady()
                && System.nanoTime() - member.changedNanos() < ELECTION_NANOS;
    }

    private void scheduleTick(long nanos) {
        if (!tickScheduled.get() && balancer.endpoints().size() > 1 && tickScheduled.compareAndSet(false, true)) {
            var unused = transport.schedule(this::tick, nanos);
        }
    }

    private void tick() {
        tickScheduled.set(false);
        long delay = Long.MAX_VALUE;
        for (var endpoint : balancer.endpoints()) {
            if (!endpoint.member().isServing() || !endpoint.member().calls.isEmpty()) {
                delay = Math.min(delay, probeIfDue(endpoint));
            }
        }
        if (delay != Long.MAX_VALUE) {
            scheduleTick(delay);
        }
    }

    /// Sends a periodic probe if one is due, and returns the time until the member needs attention again.
    long probeIfDue(Endpoint endpoint) {
        var member = endpoint.member();
        long interval = member.availability() == Availability.REJECTING
                ? REJECTING_PROBE_NANOS
                : mayBeElecting(endpoint) ? ELECTION_PROBE_NANOS : PROBE_INTERVAL_NANOS;
        long remaining = member.lastProbeNanos + interval - System.nanoTime();
        if (remaining <= 0 && endpoint.isReady() && member.isProbeInFlight.compareAndSet(false, true)) {
            member.lastProbeNanos = System.nanoTime();
            probe(endpoint, leaderless -> member.isProbeInFlight.set(false));
        }
        return Math.min(remaining > 0 ? remaining : interval, ELECTION_PROBE_NANOS);
    }

    /// Updates the member's availability, then passes on whether it responded that it has no leader.
    void probe(Endpoint endpoint, Consumer<Boolean> onDone) {
        callRequiringLeader(endpoint::newCall, Endpoint.HEALTH_CHECK, new byte[0], status -> {
            var availability = Availability.of(status);
            if (availability != null) {
                endpoint.member().update(availability);
                checkQuorum(endpoint);
                activate();
            } else if (UnaryCall.isMemberResponse(status.getCode())) {
                endpoint.member().update(Availability.SERVING);
            }
            onDone.accept(availability == Availability.LEADERLESS);
        });
    }

    /// Asks the other members for a quorum, if `suspect` has no leader and calls depend on the outcome.
    private void checkQuorum(Endpoint suspect) {
        if (!suspect.member().isLeaderless()) {
            return;
        }
        for (var other : balancer.endpoints()) {
            if (other.isReady()
                    && other.member().isServing()
                    && (!suspect.member().calls.isEmpty() || awaitsElection(other))) {
                long sentNanos = System.nanoTime();
                callRequiringLeader(other::newCall, KVGrpc.getRangeMethod(), QUORUM_READ, status -> {
                    var availability = Availability.of(status);
                    if (availability != null) {
                        other.member().update(availability);
                    } else if (provesQuorum(status)) {
                        other.member().recordQuorum(sentNanos);
                        evict(suspect, sentNanos);
                    }
                });
            }
        }
    }

    /// Members check the credentials of a linearizable read after they have confirmed its read index.
    static boolean provesQuorum(Status status) {
        return status.isOk()
                || status.getCode() == Status.Code.PERMISSION_DENIED
                || CallFailure.isStaleToken(String.valueOf(status.getDescription()));
    }

    /// Evicts the repeatable calls now, and the others if the member still has no leader after [#GRACE_NANOS].
    private void evict(Endpoint suspect, long quorumNanos) {
        var member = suspect.member();
        if (!isLeaderlessSince(member, quorumNanos) || member.calls.isEmpty()) {
            return;
        }
        member.calls.stream().filter(MemberState.Evictable::isRetryable).forEach(MemberState.Evictable::evict);
        var unused = transport.schedule(
                () -> {
                    if (!member.calls.isEmpty()) {
                        probe(suspect, leaderless -> {
                            if (leaderless && isLeaderlessSince(member, quorumNanos)) {
                                member.calls.forEach(MemberState.Evictable::evict);
                            }
                        });
                    }
                },
                GRACE_NANOS);
    }

    private static boolean isLeaderlessSince(MemberState member, long nanos) {
        return member.isLeaderless() && nanos - member.changedNanos() >= 0;
    }

    /// Makes a call that requires a leader, in the root context, so that no caller's deadline ends it.
    static <Q, A> void callRequiringLeader(
            BiFunction<MethodDescriptor<Q, A>, CallOptions, ClientCall<Q, A>> channel,
            MethodDescriptor<Q, A> method,
            Q request,
            Consumer<Status> onClose) {
        var headers = new Metadata();
        headers.put(HAS_LEADER, "true");
        headers.put(FAILOVER, "true");
        Context.ROOT.run(() -> {
            var call =
                    channel.apply(method, CallOptions.DEFAULT.withDeadlineAfter(TIMEOUT_NANOS, TimeUnit.NANOSECONDS));
            call.start(
                    new ClientCall.Listener<>() {
                        @Override
                        public void onClose(Status status, Metadata trailers) {
                            onClose.accept(Failures.normalize(status));
                        }
                    },
                    headers);
            call.request(2);
            call.sendMessage(request);
            call.halfClose();
        });
    }
}
