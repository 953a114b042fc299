package dev.cetera.lab.sim;

import dev.cetera.cluster.Member;
import dev.cetera.cluster.Members;
import dev.cetera.lab.sim.client.Operators;
import dev.cetera.lab.sim.event.EventQueue;
import dev.cetera.lab.sim.host.Host;
import dev.cetera.lab.sim.reference.ReferenceLog;
import dev.cetera.version.Feature;
import java.io.IOException;
import java.util.List;
import java.util.Random;
import java.util.function.BooleanSupplier;

/// Adds, promotes, moves, removes and replaces members, one change at a time and only while the cluster is healthy.
/// Confined to the simulation thread.
final class MembershipChanges {
    private final FaultSchedule.FaultTarget faultTarget;
    private final Operators operators;
    private final ReferenceLog referenceLog;
    private final int initialMembers;
    private final EventQueue eventQueue;
    private final Random random;
    private final BooleanSupplier faultsStopped;

    private boolean membershipChanging;

    MembershipChanges(
            FaultSchedule.FaultTarget faultTarget,
            Operators operators,
            ReferenceLog referenceLog,
            int initialMembers,
            EventQueue eventQueue,
            Random random,
            BooleanSupplier faultsStopped) {
        this.faultTarget = faultTarget;
        this.operators = operators;
        this.referenceLog = referenceLog;
        this.initialMembers = initialMembers;
        this.eventQueue = eventQueue;
        this.random = random;
        this.faultsStopped = faultsStopped;
    }

    /// Returns whether the cluster is healthy enough to reconfigure. etcd also rejects membership changes otherwise.
    private boolean isHealthy(List<Host> runningHosts) {
        return !membershipChanging
                && runningHosts.stream().filter(Host::isPublished).count()
                        == referenceLog.members().size()
                && faultTarget.hosts().stream().noneMatch(host -> !host.isUp() && !host.isPermanentlyStopped());
    }

    boolean addMember(Host endpoint, List<Host> runningHosts) {
        if (!isHealthy(runningHosts) || referenceLog.members().size() > initialMembers + 1) {
            return false;
        }
        beginMembershipChange();
        var added = faultTarget.newHost();
        boolean asLearner = Feature.LEARNERS.in(referenceLog.clusterVersion()) && random.nextInt(3) != 0;
        operators.addMember(endpoint, added, asLearner, () -> {
            membershipChanging = false;
            addDuplicate(added);
        });
        return true;
    }

    /// Adds a learner before the faults begin, so that it is exposed to many of them.
    void addLearner() {
        var runningHosts = faultTarget.hosts().stream().filter(Host::isUp).toList();
        if (isHealthy(runningHosts)) {
            beginMembershipChange();
            operators.addMember(
                    runningHosts.get(random.nextInt(runningHosts.size())),
                    faultTarget.newHost(),
                    true,
                    () -> membershipChanging = false);
        }
    }

    /// Adds the same peer URL under another member ID, bypassing the admission checks. This happens only before the
    /// host has started: if it were removed before this change applies, the cluster would wait for a member that
    /// never starts.
    private void addDuplicate(Host added) {
        var leader = faultTarget.hosts().stream()
                .filter(host -> host.isLeader() && !host.scheduler.isPaused())
                .findFirst()
                .orElse(null);
        if (!faultsStopped.getAsBoolean()
                && leader != null
                && faultTarget.isMember(added)
                && added.incarnation() == 0) {
            var duplicate = Member.of(1 + random.nextLong(1L << 40), List.of(Host.peerUrl(added.name)), "");
            operators.reconfigure(leader, id -> Members.add(id, duplicate));
        }
    }

    /// Removes a member, but no voter from three or fewer: the remaining member of a pair could wait forever for
    /// the other's vote.
    boolean removeMember(Host endpoint, List<Host> runningHosts) {
        var victim = runningHosts.get(random.nextInt(runningHosts.size()));
        boolean isLearner = referenceLog.learners().contains(victim.memberId());
        if (!isHealthy(runningHosts) || (!isLearner && referenceLog.voters().size() <= 3)) {
            return false;
        }
        beginMembershipChange();
        operators.removeMember(endpoint, victim, () -> membershipChanging = false);
        return true;
    }

    /// Changes a member's peer URLs to its primary address, its alternate one, or both.
    boolean updateMember(Host endpoint, List<Host> runningHosts) {
        var member = runningHosts.get(random.nextInt(runningHosts.size()));
        // At 3.4 an update that races with the promotion marks the new voter as a learner again, as in etcd.
        boolean mayRace = faultTarget.mayHave(Feature.UPDATE_REPLACES_LEARNER_MARK)
                && referenceLog.learners().contains(member.memberId());
        if (!isHealthy(runningHosts) || mayRace) {
            return false;
        }
        beginMembershipChange();
        var primaryUrl = Host.peerUrl(member.name);
        var alternateUrl = Host.alternatePeerUrl(member.name);
        var urls = List.of(
                List.of(primaryUrl),
                List.of(alternateUrl),
                List.of(primaryUrl, alternateUrl),
                List.of(alternateUrl, primaryUrl));
        operators.updateMember(
                endpoint, member, urls.get(random.nextInt(urls.size())), () -> membershipChanging = false);
        return true;
    }

    /// Requests the promotion of each learner through any member: occasionally during the faults, and persistently
    /// afterwards.
    void promoteLearners() {
        eventQueue.schedule(EventQueue.SECOND / 2 + (1 + random.nextInt(500)) * EventQueue.MILLISECOND, () -> {
            var serving = faultTarget.hosts().stream()
                    .filter(host -> host.services() != null)
                    .toList();
            if (!serving.isEmpty() && (faultsStopped.getAsBoolean() || random.nextInt(6) == 0)) {
                var endpoint = serving.get(random.nextInt(serving.size()));
                referenceLog.learners().forEach(learner -> operators.promote(endpoint, learner));
            }
            promoteLearners();
        });
    }

    private void beginMembershipChange() {
        membershipChanging = true;
        eventQueue.schedule(10 * EventQueue.SECOND, () -> membershipChanging = false);
    }

    /// Injects a bit flip, but only with three or more healthy voters, so that a quorum survives the loss of the
    /// member.
    boolean flipBit(Host host, List<Host> runningHosts) throws IOException {
        if (!isHealthy(runningHosts) || referenceLog.voters().size() < 3) {
            return false;
        }
        beginMembershipChange();
        host.faults.flipBit();
        return true;
    }

    /// Removes a lost member and adds a new one in its place.
    void replace(Host lost) {
        membershipChanging = true;
        replace(lost, faultTarget.newHost());
    }

    private void replace(Host lost, Host successor) {
        var runningHosts = faultTarget.hosts().stream().filter(Host::isUp).toList();
        boolean removed = !referenceLog.members().contains(lost.memberId());
        if (removed && faultTarget.isMember(successor)) {
            membershipChanging = false;
            return;
        }
        if (!runningHosts.isEmpty()) {
            var endpoint = runningHosts.get(random.nextInt(runningHosts.size()));
            if (removed) {
                operators.addMember(endpoint, successor, false, () -> {});
            } else {
                operators.removeMember(endpoint, lost, () -> {});
            }
        }
        eventQueue.schedule(3 * EventQueue.SECOND, () -> replace(lost, successor));
    }
}
