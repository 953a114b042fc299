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
    /// Longer than any election timeout, than two looks of a leader for its quorum, and than members keep files
    /// that a newer snapshot stands for.
    private static final long QUIET = 3_100 * EventQueue.MILLISECOND;

    /// By then a request has come to its member.
    private static final long UNTIL_ASKED = 100 * EventQueue.MILLISECOND;

    /// As many questions where to read as a member has under way at once: when all get lost, no later one makes up
    /// for them.
    private static final int READERS = 8;

    /// Clients choose smaller ones.
    private static final long LEASE = 1L << 40;

    /// In seconds: much longer than a leadership transfer.
    private static final long CHECKPOINTED_TTL = 10;

    /// Long enough for a new leader to renew a lease, and too short for it to let one end.
    private static final long UNTIL_RENEWED = 2 * EventQueue.SECOND;

    private final FinalChecks finalChecks;
    private final Network network;
    private final Operators operators;
    private final EventQueue eventQueue;

    /// Whether a leader is still to say that a handover was in vain, which it does long after it has gone on.
    private boolean unanswered;

    QuiescentScenarios(FinalChecks finalChecks, Network network, Operators operators, EventQueue eventQueue) {
        this.finalChecks = finalChecks;
        this.network = network;
        this.operators = operators;
        this.eventQueue = eventQueue;
    }

    /// Takes some twenty seconds, and leaves all well.
    void run() throws Exception {
        if (finalChecks.members().size() > 2) {
            renewCheckpointed();
            renewLate();
            handOver();
            askInVain();
            askAgain();
            doWithoutLeader();
        }
        doWithoutSome();
        finalChecks.members().forEach(Host::losePower);
        finalChecks.await(finalChecks::unsettled);
    }

    private Host leader() {
        return finalChecks.members().stream()
                .filter(Host::leads)
                .findFirst()
                .orElseThrow(() -> ReferenceLog.broken("nobody leads a cluster at rest"));
    }

    private List<Host> allBut(Host one) {
        return finalChecks.members().stream().filter(host -> host != one).toList();
    }

    /// A lease with a short checkpoint is renewed, and then another member leads.
    private void renewCheckpointed() throws Exception {
        var leader = leader();
        if (!Feature.LEASE_CHECKPOINTS.in(leader.engine().membership().version())) {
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
        leader.soon(leader.life(), 0, () -> leader.engine().leaseRouter().renew(LEASE, countedBy(steps)));
        finalChecks.await(() -> steps.get() == 2 ? null : leader + " does not renew a checkpointed lease");
        // A cluster without space grants no lease.
        boolean granted = leader.engine().machine().leases().exists(LEASE);
        operators.moveLeader(leader, next, _ -> {});
        var lessor = next.engine().machine().leases();
        finalChecks.await(() -> lessor.isPrimary() ? null : leader + " can't hand over to " + next);
        long least = CHECKPOINTED_TTL - (eventQueue.now() - renewed) / EventQueue.SECOND - 2;
        long left = lessor.timeToLive(LEASE, next.clock.nanos()).remainingSeconds();
        ReferenceLog.check(
                !granted || left >= least, () -> next + " shortens a renewed lease to its checkpoint: " + left + " s");
        finalChecks.await(finalChecks::livingLeases);
        finalChecks.await(finalChecks::unsettled);
    }

    /// A client renews a lease that has just ended, and waits for its revocation. Before that another member comes
    /// to lead, and gives the lease its time anew: it is the one to ask then.
    private void renewLate() throws Exception {
        var leader = leader();
        var next = allBut(leader).getFirst();
        var lessor = leader.engine().machine().leases();
        var grant = InternalRaftRequest.newBuilder()
                .setLeaseGrant(LeaseGrantRequest.newBuilder().setID(LEASE).setTTL(1));
        leader.soon(leader.life(), 0, () -> leader.engine().proposer().propose(grant, countedBy(new AtomicInteger())));
        // A cluster that has no space gives none.
        long patience = eventQueue.now() + 3 * EventQueue.SECOND;
        while (lessor.expiredAt(leader.clock.nanos(), 1).isEmpty() && eventQueue.now() < patience) {
            eventQueue.runUntil(eventQueue.now() + 10 * EventQueue.MILLISECOND);
        }
        var renewed = new AtomicInteger();
        leader.soon(leader.life(), 0, () -> leader.engine().leaseRouter().renew(LEASE, countedBy(renewed)));
        eventQueue.runUntil(eventQueue.now() + 20 * EventQueue.MILLISECOND);
        operators.moveLeader(leader, next, _ -> {});
        finalChecks.await(() -> next.leads() ? null : leader + " can't hand over to " + next);
        eventQueue.runUntil(eventQueue.now() + UNTIL_RENEWED);
        ReferenceLog.check(renewed.get() > 0, () -> leader + " keeps a late renewal, and leads no more");
        finalChecks.await(finalChecks::livingLeases);
        finalChecks.await(finalChecks::unsettled);
    }

    /// Nobody writes in the new leader's term, and reads don't wait for that.
    private void handOver() throws Exception {
        var leader = leader();
        var next = allBut(leader).getFirst();
        boolean[] told = {false};
        operators.moveLeader(leader, next, status -> told[0] = status.isOk());
        finalChecks.await(() -> next.leads() ? null : leader + " can't hand over to " + next);
        finalChecks.await(() -> told[0] ? null : leader + " does not say that it has handed over to " + next);
        finalChecks.await(finalChecks::unsettled);
        finalChecks.readEverywhere();
    }

    /// Asks the leader to transfer leadership to an unreachable member, and to remove a member that the quorum needs.
    /// It must soon accept requests again, and must remove no member. A cluster of even size has one more reachable
    /// member than it needs.
    private void askInVain() throws Exception {
        var leader = leader();
        var others = allBut(leader);
        var needed = others.getLast();
        deafen(others);
        unanswered = true;
        operators.moveLeader(leader, others.getFirst(), _ -> unanswered = false);
        if (others.size() % 2 == 0) {
            operators.remove(leader, needed, () -> {});
        }
        eventQueue.runUntil(eventQueue.now() + UNTIL_ASKED);
        finalChecks.agree(leader);
        network.heal();
        // By then, a member close to its election timeout has heard from the leader or has campaigned.
        eventQueue.runUntil(eventQueue.now() + 2 * UNTIL_ASKED);
        finalChecks.await(finalChecks::unsettled);
        ReferenceLog.check(
                finalChecks.members().contains(needed),
                () -> leader + " has removed " + needed + ", without whom there was no majority");
    }

    /// A client renews a lease, and others read one after the other, where the leader can't be reached for a
    /// moment, and need not ask twice. That there is no such lease is an answer, too.
    private void askAgain() throws Exception {
        var leader = leader();
        var asking = allBut(leader).getFirst();
        var renewed = new AtomicInteger();
        var read = new AtomicInteger();
        network.cut(asking, leader);
        asking.soon(asking.life(), 0, () -> asking.engine().leaseRouter().renew(1, countedBy(renewed)));
        for (int i = 0; i < READERS; i++) {
            asking.soon(
                    asking.life(),
                    i * UNTIL_ASKED / (READERS + 1),
                    () -> asking.engine().linearize(countedBy(read)));
        }
        eventQueue.runUntil(eventQueue.now() + UNTIL_ASKED);
        network.heal();
        finalChecks.await(() -> renewed.get() > 0 ? null : asking + " does not ask its leader again");
        finalChecks.await(() -> read.get() >= READERS ? null : asking + " does not ask again where to read");
        finalChecks.await(finalChecks::unsettled);
    }

    private static <T> Callback<T> countedBy(AtomicInteger answers) {
        return new Callback<>() {
            @Override
            public void done(T value) {
                answers.incrementAndGet();
            }

            @Override
            public void refused(Refusal why) {}
        };
    }

    /// As many as a majority can do without hear nobody.
    private void deafen(List<Host> others) {
        for (var absent : others.subList(0, others.size() / 2)) {
            allBut(absent).forEach(other -> network.cut(other, absent));
        }
    }

    private void doWithoutLeader() throws Exception {
        var leader = leader();
        var others = allBut(leader);
        for (var other : others) {
            network.cut(leader, other);
            network.cut(other, leader);
        }
        finalChecks.await(() -> others.stream().anyMatch(Host::leads) ? null : "nobody leads without " + leader);
        network.heal();
        finalChecks.await(finalChecks::unsettled);
    }

    /// Less than half of them hear nobody, and ask for votes that nobody may give them. Nothing else happens
    /// meanwhile, and then the power fails: what was put off until there is more to do is lost.
    private void doWithoutSome() throws Exception {
        var leader = leader();
        long term = leader.engine().status().term();
        deafen(allBut(leader));
        eventQueue.runUntil(eventQueue.now() + QUIET);
        finalChecks.await(() -> unanswered ? "nobody says what became of a handover in vain" : null);
        ReferenceLog.check(
                leader.leads() && leader.engine().status().term() == term,
                () -> leader + " gave up leading term " + term + ", and a majority was there all the time");
        network.heal();
    }
}
