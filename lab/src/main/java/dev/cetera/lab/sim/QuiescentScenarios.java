package dev.cetera.lab.sim;

import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.InternalRaftRequest;
import dev.cetera.api.etcdserverpb.LeaseCheckpoint;
import dev.cetera.api.etcdserverpb.LeaseCheckpointRequest;
import dev.cetera.api.etcdserverpb.LeaseGrantRequest;
import dev.cetera.lab.sim.client.Operators;
import dev.cetera.lab.sim.event.EventQueue;
import dev.cetera.lab.sim.host.Host;
import dev.cetera.lab.sim.invariant.FinalChecks;
import dev.cetera.lab.sim.network.Network;
import dev.cetera.lab.sim.reference.ReferenceLog;
import dev.cetera.node.Callback;
import dev.cetera.version.Feature;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

/// Checks behavior that can only be required of an idle, fault-free cluster. The cluster must:
///
/// - transfer leadership without losing a lease renewal;
/// - not shorten a renewed lease to an older checkpoint;
/// - serve reads before the first write;
/// - report a failed leadership transfer and keep working;
/// - retry requests to the leader, and cope with losing it;
/// - keep its leader while a minority receives no messages;
/// - retain all its state across a power failure.
///
/// Under faults any of these may legitimately fail, and under load later requests mask lost state. Confined to the
/// simulation thread.
final class QuiescentScenarios {
    /// A period longer than any election timeout, two CheckQuorum intervals, and the purge interval for superseded
    /// files.
    private static final long IDLE_PERIOD = 3_100 * EventQueue.MILLISECOND;

    /// The time within which a request reaches its member.
    private static final long REQUEST_LATENCY = 100 * EventQueue.MILLISECOND;

    /// A member's maximum number of ReadIndex requests in flight. If all of them are lost, no later request masks
    /// the loss.
    private static final int READERS = 8;

    /// A lease ID above those that clients choose.
    private static final long LEASE_ID = 1L << 40;

    /// A TTL in seconds, much longer than a leadership transfer.
    private static final long CHECKPOINTED_TTL = 10;

    /// Long enough for a new leader to renew a lease, but too short for the lease to expire again.
    private static final long RENEWAL_TIMEOUT = 2 * EventQueue.SECOND;

    private final FinalChecks finalChecks;
    private final Network network;
    private final Operators operators;
    private final EventQueue eventQueue;

    /// Whether the response to a failed leadership transfer is outstanding. It arrives long after the leader has
    /// resumed work.
    private boolean transferPending;

    QuiescentScenarios(FinalChecks finalChecks, Network network, Operators operators, EventQueue eventQueue) {
        this.finalChecks = finalChecks;
        this.network = network;
        this.operators = operators;
        this.eventQueue = eventQueue;
    }

    /// Runs all scenarios, which takes about 20 seconds and leaves the cluster healthy.
    void run() throws Exception {
        if (finalChecks.members().size() > 2) {
            renewCheckpointed();
            renewExpiredLease();
            transferLeadership();
            requestImpossibleChanges();
            retryLostRequests();
            replaceIsolatedLeader();
        }
        keepLeaderWithoutMinority();
        finalChecks.members().forEach(Host::losePower);
        finalChecks.await(finalChecks::describeInstability);
    }

    private Host leader() {
        return finalChecks.members().stream()
                .filter(Host::isLeader)
                .findFirst()
                .orElseThrow(() -> ReferenceLog.violation("an idle cluster has no leader"));
    }

    private List<Host> membersExcept(Host excluded) {
        return finalChecks.members().stream().filter(host -> host != excluded).toList();
    }

    /// Renews a lease that has a short checkpoint, then transfers leadership.
    private void renewCheckpointed() throws Exception {
        var leader = leader();
        if (!Feature.LEASE_CHECKPOINTS.in(leader.state().membership().version())) {
            return;
        }
        var transferee = membersExcept(leader).getFirst();
        var grant = LeaseGrantRequest.newBuilder().setID(LEASE_ID).setTTL(CHECKPOINTED_TTL);
        var checkpoint = LeaseCheckpoint.newBuilder().setID(LEASE_ID).setRemainingTTL(1);
        var checkpoints = LeaseCheckpointRequest.newBuilder().addCheckpoints(checkpoint);
        var steps = new AtomicInteger();
        leader.schedule(leader.incarnation(), 0, () -> {
            var proposer = leader.engine().proposer();
            proposer.propose(InternalRaftRequest.newBuilder().setLeaseGrant(grant), Callback.noop());
            proposer.propose(InternalRaftRequest.newBuilder().setLeaseCheckpoint(checkpoints), countingCallback(steps));
        });
        finalChecks.await(() -> steps.get() == 1 ? null : leader + " does not apply a lease checkpoint");
        long renewedAt = eventQueue.now();
        leader.schedule(
                leader.incarnation(),
                0,
                () -> leader.engine().tasks().leaseRouter().renew(LEASE_ID, countingCallback(steps)));
        finalChecks.await(() -> steps.get() == 2 ? null : leader + " does not renew a checkpointed lease");
        // A cluster without space grants no lease.
        boolean granted = leader.engine().machine().lessor().exists(LEASE_ID);
        operators.moveLeader(leader, transferee, _ -> {});
        var lessor = transferee.engine().machine().lessor();
        finalChecks.await(() -> lessor.isPrimary() ? null : leader + " fails to transfer leadership to " + transferee);
        long minTtl = CHECKPOINTED_TTL - (eventQueue.now() - renewedAt) / EventQueue.SECOND - 2;
        long remainingTtl =
                lessor.timeToLive(LEASE_ID, transferee.clock.nanos()).remainingSeconds();
        ReferenceLog.check(
                !granted || remainingTtl >= minTtl,
                () -> transferee + " shortens a renewed lease to its checkpoint: " + remainingTtl + " s");
        finalChecks.await(finalChecks::remainingLeases);
        finalChecks.await(finalChecks::describeInstability);
    }

    /// Renews a lease that has just expired, so that the renewal waits for the revocation. Leadership then moves,
    /// the new leader resets the TTL, and the renewal must be forwarded to it.
    private void renewExpiredLease() throws Exception {
        var leader = leader();
        var transferee = membersExcept(leader).getFirst();
        var lessor = leader.engine().machine().lessor();
        var grant = InternalRaftRequest.newBuilder()
                .setLeaseGrant(LeaseGrantRequest.newBuilder().setID(LEASE_ID).setTTL(1));
        leader.schedule(
                leader.incarnation(),
                0,
                () -> leader.engine().proposer().propose(grant, countingCallback(new AtomicInteger())));
        // A cluster without space grants no lease.
        long deadline = eventQueue.now() + 3 * EventQueue.SECOND;
        while (lessor.expiredAt(leader.clock.nanos(), 1).isEmpty() && eventQueue.now() < deadline) {
            eventQueue.runUntil(eventQueue.now() + 10 * EventQueue.MILLISECOND);
        }
        var renewals = new AtomicInteger();
        leader.schedule(
                leader.incarnation(),
                0,
                () -> leader.engine().tasks().leaseRouter().renew(LEASE_ID, countingCallback(renewals)));
        eventQueue.runUntil(eventQueue.now() + 20 * EventQueue.MILLISECOND);
        operators.moveLeader(leader, transferee, _ -> {});
        finalChecks.await(
                () -> transferee.isLeader() ? null : leader + " fails to transfer leadership to " + transferee);
        eventQueue.runUntil(eventQueue.now() + RENEWAL_TIMEOUT);
        ReferenceLog.check(renewals.get() > 0, () -> leader + " keeps a late renewal after losing leadership");
        finalChecks.await(finalChecks::remainingLeases);
        finalChecks.await(finalChecks::describeInstability);
    }

    /// Transfers leadership, and checks that reads succeed without a client write in the new term.
    private void transferLeadership() throws Exception {
        var leader = leader();
        var transferee = membersExcept(leader).getFirst();
        boolean[] acknowledged = {false};
        operators.moveLeader(leader, transferee, status -> acknowledged[0] = status.isOk());
        finalChecks.await(
                () -> transferee.isLeader() ? null : leader + " fails to transfer leadership to " + transferee);
        finalChecks.await(() -> acknowledged[0] ? null : leader + " does not confirm the transfer to " + transferee);
        finalChecks.await(finalChecks::describeInstability);
        finalChecks.awaitReadOnAllMembers();
    }

    /// Asks the leader to transfer leadership to an unreachable member, and to remove a member that the quorum needs.
    /// It must soon accept requests again, and must remove no member. A cluster of even size has one more reachable
    /// member than it needs.
    private void requestImpossibleChanges() throws Exception {
        var leader = leader();
        var others = membersExcept(leader);
        var quorumMember = others.getLast();
        isolateMinority(others);
        transferPending = true;
        operators.moveLeader(leader, others.getFirst(), _ -> transferPending = false);
        if (others.size() % 2 == 0) {
            operators.removeMember(leader, quorumMember, () -> {});
        }
        eventQueue.runUntil(eventQueue.now() + REQUEST_LATENCY);
        finalChecks.awaitProposal(leader);
        network.heal();
        // By then, a member close to its election timeout has heard from the leader or has campaigned.
        eventQueue.runUntil(eventQueue.now() + 2 * REQUEST_LATENCY);
        finalChecks.await(finalChecks::describeInstability);
        ReferenceLog.check(
                finalChecks.members().contains(quorumMember),
                () -> leader + " has removed " + quorumMember + ", which the quorum needs");
    }

    /// Issues a renewal and several reads at a follower that briefly cannot reach the leader. The follower must
    /// retry them itself. A response that the lease does not exist also counts.
    private void retryLostRequests() throws Exception {
        var leader = leader();
        var follower = membersExcept(leader).getFirst();
        var renewals = new AtomicInteger();
        var reads = new AtomicInteger();
        network.cut(follower, leader);
        follower.schedule(
                follower.incarnation(),
                0,
                () -> follower.engine().tasks().leaseRouter().renew(1, countingCallback(renewals)));
        for (int i = 0; i < READERS; i++) {
            follower.schedule(
                    follower.incarnation(),
                    i * REQUEST_LATENCY / (READERS + 1),
                    () -> follower.engine().consensus().linearize(countingCallback(reads)));
        }
        eventQueue.runUntil(eventQueue.now() + REQUEST_LATENCY);
        network.heal();
        finalChecks.await(() -> renewals.get() > 0 ? null : follower + " does not retry a lost renewal");
        finalChecks.await(() -> reads.get() >= READERS ? null : follower + " does not retry a lost ReadIndex");
        finalChecks.await(finalChecks::describeInstability);
    }

    private static <T> Callback<T> countingCallback(AtomicInteger responses) {
        return new Callback<>() {
            @Override
            public void onSuccess(T value) {
                responses.incrementAndGet();
            }

            @Override
            public void onError(Refusal error) {}
        };
    }

    /// Drops all messages to the largest minority of members.
    private void isolateMinority(List<Host> others) {
        for (var isolated : others.subList(0, others.size() / 2)) {
            membersExcept(isolated).forEach(other -> network.cut(other, isolated));
        }
    }

    private void replaceIsolatedLeader() throws Exception {
        var leader = leader();
        var others = membersExcept(leader);
        for (var other : others) {
            network.cut(leader, other);
            network.cut(other, leader);
        }
        finalChecks.await(() -> others.stream().anyMatch(Host::isLeader) ? null : "no leader replaces " + leader);
        network.heal();
        finalChecks.await(finalChecks::describeInstability);
    }

    /// A minority suspects the leader and then receives no messages, which must not depose it. The cluster stays idle
    /// until the power failure that follows, which exposes writes deferred until the next request.
    private void keepLeaderWithoutMinority() throws Exception {
        var leader = leader();
        long term = leader.state().status().term();
        var others = membersExcept(leader);
        others.subList(0, others.size() / 2).forEach(other -> network.refuseConnections(leader, other));
        eventQueue.runUntil(eventQueue.now() + REQUEST_LATENCY);
        isolateMinority(membersExcept(leader));
        eventQueue.runUntil(eventQueue.now() + IDLE_PERIOD);
        finalChecks.await(() -> transferPending ? "a failed MoveLeader gets no response" : null);
        ReferenceLog.check(
                leader.isLeader() && leader.state().status().term() == term,
                () -> leader + " lost leadership of term " + term + " despite a connected quorum");
        network.heal();
    }
}
