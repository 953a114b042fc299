package dev.cetera.lab.sim;

import static dev.cetera.lab.sim.event.EventQueue.SECOND;

import dev.cetera.api.etcdserverpb.InternalRaftRequest;
import dev.cetera.api.etcdserverpb.LeaseGrantRequest;
import dev.cetera.api.etcdserverpb.LeaseRevokeRequest;
import dev.cetera.lab.sim.event.EventQueue;
import dev.cetera.lab.sim.host.Host;
import dev.cetera.lab.sim.invariant.FinalChecks;
import dev.cetera.lab.sim.network.Network;
import dev.cetera.lab.sim.reference.ReferenceLog;
import dev.cetera.node.Callback;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

/// Renews leases in an idle cluster while an entry occupies the appliers for longer than a TTL. A renewal must not wait
/// for that entry, and must not succeed once the lease's revocation is committed. Confined to the simulation thread.
final class SlowApplyScenario {
    // Lease IDs above those that clients choose
    private static final long RENEWED = 1L << 41;
    private static final long REVOKED = RENEWED + 1;
    private static final long REVOKED_BY_SUCCESSOR = RENEWED + 2;
    private static final long REVOKED_BY_MAJORITY = RENEWED + 3;

    private static final long SHORT_TTL = 4;
    private static final long LONG_TTL = 600;
    private static final int STALL_SECONDS = 6;

    private final FinalChecks finalChecks;
    private final Network network;
    private final EventQueue eventQueue;

    SlowApplyScenario(FinalChecks finalChecks, Network network, EventQueue eventQueue) {
        this.finalChecks = finalChecks;
        this.network = network;
        this.eventQueue = eventQueue;
    }

    /// Runs the scenario, which takes about 20 seconds.
    void run() throws Exception {
        finalChecks.await(finalChecks::describeInstability);
        var members = finalChecks.members();
        var leader = members.stream().filter(Host::isLeader).findFirst().orElseThrow();
        grant(leader, REVOKED, LONG_TTL);
        grant(leader, REVOKED_BY_SUCCESSOR, LONG_TTL);
        grant(leader, REVOKED_BY_MAJORITY, LONG_TTL);
        grant(leader, RENEWED, SHORT_TTL);
        advance(SECOND);
        if (!hasLease(leader, RENEWED)) {
            return; // a cluster without space grants no lease
        }
        renewDuringRevocation(leader, members);
        if (members.size() > 2) {
            renewAtDeposedLeader(
                    leader, members.stream().filter(host -> host != leader).toList());
        }
        finalChecks.await(finalChecks::describeInstability);
        if (members.size() > 4) {
            useDeposedLeaderThroughFollower(members);
            finalChecks.await(finalChecks::describeInstability);
        }
    }

    /// A leader and one follower resume from a pause, in which the others have elected a successor. They are no quorum.
    private void useDeposedLeaderThroughFollower(List<Host> members) throws Exception {
        var leader = members.stream().filter(Host::isLeader).findFirst().orElseThrow();
        var majority = new ArrayList<>(members);
        majority.remove(leader);
        var follower = majority.removeLast();
        for (var host : List.of(leader, follower)) {
            for (var other : majority) {
                network.cut(other, host);
                network.cut(host, other);
            }
            host.scheduler.pause(STALL_SECONDS * SECOND);
        }
        advance((STALL_SECONDS - 2) * SECOND);
        revoke(majority.getFirst(), REVOKED_BY_MAJORITY);
        advance(SECOND);
        var ttl = renew(follower, REVOKED_BY_MAJORITY);
        var readIndex = new AtomicLong();
        Callback<Long> read = Callback.andThen(Callback.noop(), readIndex::set);
        follower.schedule(
                follower.incarnation(), 0, () -> follower.engine().consensus().linearize(read));
        boolean isRevoked = !hasLease(majority.getFirst(), REVOKED_BY_MAJORITY);
        advance(2 * SECOND);
        ReferenceLog.check(!isRevoked || ttl.get() == 0, () -> follower + " renews a lease in a minority");
        ReferenceLog.check(!isRevoked || readIndex.get() == 0, () -> follower + " reads in a minority");
        network.heal();
    }

    private void renewDuringRevocation(Host leader, List<Host> members) throws Exception {
        members.forEach(host -> host.scheduler.stallApply(STALL_SECONDS * SECOND));
        revoke(members.getLast(), REVOKED);
        advance(SECOND);
        for (int second = 1; second <= STALL_SECONDS; second++) {
            var host = members.get(second % members.size());
            var ttl = renew(host, RENEWED);
            var revokedTtl = renew(host, REVOKED);
            advance(SECOND);
            // With the simulator's short checkpoint interval, the renewal may have to wait for an entry of its own.
            boolean mayWait = leader.engine().machine().lessor().isCheckpointed(RENEWED);
            ReferenceLog.check(
                    ttl.get() == SHORT_TTL || mayWait, () -> host + " does not renew a lease during a slow entry");
            ReferenceLog.check(revokedTtl.get() == 0, () -> host + " renews a lease whose revocation is committed");
        }
    }

    /// The leader resumes from a pause, and its demotion then waits behind the slow entry.
    private void renewAtDeposedLeader(Host leader, List<Host> others) throws Exception {
        others.forEach(other -> network.cut(other, leader));
        leader.scheduler.stallApply((STALL_SECONDS + 2) * SECOND);
        leader.scheduler.pause(STALL_SECONDS * SECOND);
        advance((STALL_SECONDS - 2) * SECOND);
        revoke(others.getFirst(), REVOKED_BY_SUCCESSOR);
        advance(SECOND);
        boolean isRevoked = !hasLease(others.getFirst(), REVOKED_BY_SUCCESSOR); // unless the election was slow
        var ttl = renew(leader, REVOKED_BY_SUCCESSOR);
        advance(SECOND);
        network.heal();
        advance(3 * SECOND);
        ReferenceLog.check(!isRevoked || ttl.get() == 0, () -> leader + " renews a lease that its successor revoked");
    }

    private void advance(long nanos) throws Exception {
        eventQueue.runUntil(eventQueue.now() + nanos);
    }

    private static boolean hasLease(Host host, long id) {
        return host.engine().machine().lessor().exists(id);
    }

    private static void grant(Host host, long id, long ttl) {
        propose(
                host,
                InternalRaftRequest.newBuilder()
                        .setLeaseGrant(LeaseGrantRequest.newBuilder().setID(id).setTTL(ttl)));
    }

    private static void revoke(Host host, long id) {
        propose(
                host,
                InternalRaftRequest.newBuilder()
                        .setLeaseRevoke(LeaseRevokeRequest.newBuilder().setID(id)));
    }

    private static void propose(Host host, InternalRaftRequest.Builder request) {
        host.schedule(host.incarnation(), 0, () -> host.engine().proposer().propose(request, Callback.noop()));
    }

    /// Returns the TTL of the response, which stays 0 unless the lease is renewed.
    private static AtomicLong renew(Host host, long id) {
        var ttl = new AtomicLong();
        Callback<Long> callback = Callback.andThen(Callback.noop(), ttl::set);
        host.schedule(
                host.incarnation(), 0, () -> host.engine().tasks().leaseRouter().renew(id, callback));
        return ttl;
    }
}
