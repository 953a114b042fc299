package dev.cetera.lab.sim;

import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.InternalRaftRequest;
import dev.cetera.api.etcdserverpb.LeaseCheckpoint;
import dev.cetera.api.etcdserverpb.LeaseCheckpointRequest;
import dev.cetera.api.etcdserverpb.LeaseGrantRequest;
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
    private static final long QUIET = 3_100 * EventQueue.MILLISECOND;

    /// The time within which a request reaches its member.
    private static final long REQUEST_LATENCY = 100 * EventQueue.MILLISECOND;

    /// A member's maximum number of ReadIndex requests in flight. If all of them are lost, no later request masks
    /// the loss.
    private static final int READERS = 8;

    /// A lease ID above those that clients choose.
    private static final long LEASE = 1L << 40;

    /// A TTL in seconds, much longer than a leadership transfer.
    private static final long CHECKPOINTED_TTL = 10;

    /// Long enough for a new leader to renew a lease, but too short for the lease to expire again.
    private static final long UNTIL_RENEWED = 2 * EventQueue.SECOND;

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
            renewLate();
            transferLeadership();
            requestImpossibleChanges();
            retryLostRequests();
            replaceIsolatedLeader();
        }
        keepLeaderWithoutMinority();
        finalChecks.members().forEach(Host::losePower);
        finalChecks.await(finalChecks::unsettled);
    }

    private Host leader() {
        return finalChecks.members().stream()
                .filter(Host::leads)
                .findFirst()
                .orElseThrow(() -> ReferenceLog.broken("an idle cluster has no leader"));
    }

    private List<Host> allBut(Host one) {
        return finalChecks.members().stream().filter(host -> host != one).toList();
    }

    /// Renews a lease that has a short checkpoint, then transfers leadership.
    private void renewCheckpointed() throws Exception {
        var leader = leader();
        if (!Feature.LEASE_CHECKPOINTS.in(leader.state().membership().version())) {
            return;
        }
        var next = allBut(leader).getFirst();
        var grant = LeaseGrantRequest.newBuilder().setID(LEASE).setTTL(CHECKPOINTED_TTL);
        var checkpoint = LeaseCheckpoint.newBuilder().setID(LEASE).setRemainingTTL(1);
        var checkpoints = LeaseCheckpointRequest.newBuilder().addCheckpoints(checkpoint);
        var steps = new AtomicInteger();
        leader.soon(leader.life(), 0, () -> {
            var proposer = leader.engine().proposer();
            proposer.propose(InternalRaftRequest.newBuilder().setLeaseGrant(grant), Callback.ignoring());
            proposer.propose(InternalRaftRequest.newBuilder().setLeaseCheckpoint(checkpoints), countedBy(steps));
        });
        finalChecks.await(() -> steps.get() == 1 ? null : leader + " does not apply a lease checkpoint");
        long renewed = eventQueue.now();
        leader.soon(
                leader.life(), 0, () -> leader.engine().tasks().leaseKeeper().renew(LEASE, countedBy(steps)));
        finalChecks.await(() -> steps.get() == 2 ? null : leader + " does not renew a checkpointed lease");
        // A cluster without space grants no lease.
        boolean granted = leader.engine().machine().leases().exists(LEASE);
        operators.moveLeader(leader, next, _ -> {});
        var lessor = next.engine().machine().leases();
        finalChecks.await(() -> lessor.isPrimary() ? null : leader + " fails to transfer leadership to " + next);
        long minTtl = CHECKPOINTED_TTL - (eventQueue.now() - renewed) / EventQueue.SECOND - 2;
        long left = lessor.timeToLive(LEASE, next.clock.nanos()).remainingSeconds();
        ReferenceLog.check(
                !granted || left >= minTtl, () -> next + " shortens a renewed lease to its checkpoint: " + left + " s");
        finalChecks.await(finalChecks::livingLeases);
        finalChecks.await(finalChecks::unsettled);
    }

    /// Renews a lease that has just expired, so that the renewal waits for the revocation. Leadership then moves,
    /// the new leader resets the TTL, and the renewal must be forwarded to it.
    private void renewLate() throws Exception {
        var leader = leader();
        var next = allBut(leader).getFirst();
        var lessor = leader.engine().machine().leases();
        var grant = InternalRaftRequest.newBuilder()
                .setLeaseGrant(LeaseGrantRequest.newBuilder().setID(LEASE).setTTL(1));
        leader.soon(leader.life(), 0, () -> leader.engine().proposer().propose(grant, countedBy(new AtomicInteger())));
        // A cluster without space grants no lease.
        long deadline = eventQueue.now() + 3 * EventQueue.SECOND;
        while (lessor.expiredAt(leader.clock.nanos(), 1).isEmpty() && eventQueue.now() < deadline) {
            eventQueue.runUntil(eventQueue.now() + 10 * EventQueue.MILLISECOND);
        }
        var renewed = new AtomicInteger();
        leader.soon(
                leader.life(), 0, () -> leader.engine().tasks().leaseKeeper().renew(LEASE, countedBy(renewed)));
        eventQueue.runUntil(eventQueue.now() + 20 * EventQueue.MILLISECOND);
        operators.moveLeader(leader, next, _ -> {});
        finalChecks.await(() -> next.leads() ? null : leader + " fails to transfer leadership to " + next);
        eventQueue.runUntil(eventQueue.now() + UNTIL_RENEWED);
        ReferenceLog.check(renewed.get() > 0, () -> leader + " keeps a late renewal after losing leadership");
        finalChecks.await(finalChecks::livingLeases);
        finalChecks.await(finalChecks::unsettled);
    }

    /// Transfers leadership, and checks that reads succeed without a client write in the new term.
    private void transferLeadership() throws Exception {
        var leader = leader();
        var next = allBut(leader).getFirst();
        boolean[] acknowledged = {false};
        operators.moveLeader(leader, next, status -> acknowledged[0] = status.isOk());
        finalChecks.await(() -> next.leads() ? null : leader + " fails to transfer leadership to " + next);
        finalChecks.await(() -> acknowledged[0] ? null : leader + " does not confirm the transfer to " + next);
        finalChecks.await(finalChecks::unsettled);
        finalChecks.readEverywhere();
    }

    /// Asks the leader to transfer leadership to an unreachable member, and to remove a member that the quorum needs.
    /// It must soon accept requests again, and must remove no member. A cluster of even size has one more reachable
    /// member than it needs.
    private void requestImpossibleChanges() throws Exception {
        var leader = leader();
        var others = allBut(leader);
        var needed = others.getLast();
        isolateMinority(others);
        transferPending = true;
        operators.moveLeader(leader, others.getFirst(), _ -> transferPending = false);
        if (others.size() % 2 == 0) {
            operators.remove(leader, needed, () -> {});
        }
        eventQueue.runUntil(eventQueue.now() + REQUEST_LATENCY);
        finalChecks.agree(leader);
        network.heal();
        // By then, a member close to its election timeout has heard from the leader or has campaigned.
        eventQueue.runUntil(eventQueue.now() + 2 * REQUEST_LATENCY);
        finalChecks.await(finalChecks::unsettled);
        ReferenceLog.check(
                finalChecks.members().contains(needed),
                () -> leader + " has removed " + needed + ", which the quorum needs");
    }

    /// Issues a renewal and several reads at a follower that briefly cannot reach the leader. The follower must
    /// retry them itself. A response that the lease does not exist also counts.
    private void retryLostRequests() throws Exception {
        var leader = leader();
        var follower = allBut(leader).getFirst();
        var renewed = new AtomicInteger();
        var read = new AtomicInteger();
        network.cut(follower, leader);
        follower.soon(
                follower.life(),
                0,
                () -> follower.engine().tasks().leaseKeeper().renew(1, countedBy(renewed)));
        for (int i = 0; i < READERS; i++) {
            follower.soon(
                    follower.life(),
                    i * REQUEST_LATENCY / (READERS + 1),
                    () -> follower.engine().consensus().linearize(countedBy(read)));
        }
        eventQueue.runUntil(eventQueue.now() + REQUEST_LATENCY);
        network.heal();
        finalChecks.await(() -> renewed.get() > 0 ? null : follower + " does not retry a lost renewal");
        finalChecks.await(() -> read.get() >= READERS ? null : follower + " does not retry a lost ReadIndex");
        finalChecks.await(finalChecks::unsettled);
    }

    private static <T> Callback<T> countedBy(AtomicInteger responses) {
        return new Callback<>() {
            @Override
            public void done(T value) {
                responses.incrementAndGet();
            }

            @Override
            public void refused(Refusal why) {}
        };
    }

    /// Drops all messages to the largest minority of members.
    private void isolateMinority(List<Host> others) {
        for (var absent : others.subList(0, others.size() / 2)) {
            allBut(absent).forEach(other -> network.cut(other, absent));
        }
    }

    private void replaceIsolatedLeader() throws Exception {
        var leader = leader();
        var others = allBut(leader);
        for (var other : others) {
            network.cut(leader, other);
            network.cut(other, leader);
        }
        finalChecks.await(() -> others.stream().anyMatch(Host::leads) ? null : "no leader replaces " + leader);
        network.heal();
        finalChecks.await(finalChecks::unsettled);
    }

    /// Drops all messages to a minority, whose campaigns must not depose the leader. The cluster stays idle until
    /// the power failure that follows, which exposes writes deferred until the next request.
    private void keepLeaderWithoutMinority() throws Exception {
        var leader = leader();
        long term = leader.state().status().term();
        isolateMinority(allBut(leader));
        eventQueue.runUntil(eventQueue.now() + QUIET);
        finalChecks.await(() -> transferPending ? "a failed MoveLeader gets no response" : null);
        ReferenceLog.check(
                leader.leads() && leader.state().status().term() == term,
                () -> leader + " lost leadership of term " + term + " despite a connected quorum");
        network.heal();
    }
}
