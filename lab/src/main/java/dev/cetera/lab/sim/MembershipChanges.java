package dev.cetera.lab.sim;

import dev.cetera.cluster.Member;
import dev.cetera.cluster.Members;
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
    private boolean isHealthy(List<Host> up) {
        return !membershipChanging
                && up.stream().filter(Host::isPublished).count()
                        == referenceLog.members().size()
                && faultTarget.hosts().stream().noneMatch(host -> !host.isUp() && !host.isGone());
    }

    boolean add(Host through, List<Host> up) {
        if (!isHealthy(up) || referenceLog.members().size() > initialMembers + 1) {
            return false;
        }
        beginMembershipChange();
        var added = faultTarget.newHost();
        boolean asLearner = Feature.LEARNERS.in(referenceLog.clusterVersion()) && random.nextInt(3) != 0;
        operators.add(through, added, asLearner, () -> {
            membershipChanging = false;
            addAgain(added);
        });
        return true;
    }

    /// Adds a learner before the faults begin, so that it is exposed to many of them.
    void addLearner() {
        var up = faultTarget.hosts().stream().filter(Host::isUp).toList();
        if (isHealthy(up)) {
            beginMembershipChange();
            operators.add(
                    up.get(random.nextInt(up.size())), faultTarget.newHost(), true, () -> membershipChanging = false);
        }
    }

    /// Adds the same peer URL under another member ID, bypassing the admission checks. This happens only before the
    /// host has started: if it were removed before this change applies, the cluster would wait for a member that
    /// never starts.
    private void addAgain(Host added) {
        var leader = faultTarget.hosts().stream()
                .filter(host -> host.leads() && !host.scheduler.isPaused())
                .findFirst()
                .orElse(null);
        if (!faultsStopped.getAsBoolean() && leader != null && faultTarget.isToRun(added) && added.life() == 0) {
            var duplicate = Member.of(1 + random.nextLong(1L << 40), List.of(Host.peerUrl(added.name)), "");
            operators.reconfigure(leader, id -> Members.add(id, duplicate));
        }
    }

    /// Removes a member, but no voter from three or fewer: the remaining member of a pair could wait forever for
    /// the other's vote.
    boolean remove(Host through, List<Host> up) {
        var victim = up.get(random.nextInt(up.size()));
        boolean isLearner = referenceLog.learners().contains(victim.memberId());
        if (!isHealthy(up) || (!isLearner && referenceLog.voters().size() <= 3)) {
            return false;
        }
        beginMembershipChange();
        operators.remove(through, victim, () -> membershipChanging = false);
        return true;
    }

    /// Changes a member's peer URLs to its primary address, its alternate one, or both.
    boolean move(Host through, List<Host> up) {
        var member = up.get(random.nextInt(up.size()));
        // At 3.4 an update that races with the promotion marks the new voter as a learner again, as in etcd.
        boolean mayRace = faultTarget.mayHave(Feature.UPDATE_REPLACES_LEARNER_MARK)
                && referenceLog.learners().contains(member.memberId());
        if (!isHealthy(up) || mayRace) {
            return false;
        }
        beginMembershipChange();
        var one = Host.peerUrl(member.name);
        var other = Host.otherPeerUrl(member.name);
        var urls = List.of(List.of(one), List.of(other), List.of(one, other), List.of(other, one));
        operators.move(through, member, urls.get(random.nextInt(urls.size())), () -> membershipChanging = false);
        return true;
    }

    /// Requests the promotion of each learner through any member: occasionally during the faults, and persistently
    /// afterwards.
    void promoteLearners() {
        eventQueue.in(EventQueue.SECOND / 2 + (1 + random.nextInt(500)) * EventQueue.MILLISECOND, () -> {
            var serving = faultTarget.hosts().stream()
                    .filter(host -> host.services() != null)
                    .toList();
            if (!serving.isEmpty() && (faultsStopped.getAsBoolean() || random.nextInt(6) == 0)) {
                var through = serving.get(random.nextInt(serving.size()));
                referenceLog.learners().forEach(learner -> operators.promote(through, learner));
            }
            promoteLearners();
        });
    }

    private void beginMembershipChange() {
        membershipChanging = true;
        eventQueue.in(10 * EventQueue.SECOND, () -> membershipChanging = false);
    }

    /// Injects a bit flip, but only with three or more healthy voters, so that a quorum survives the loss of the
    /// member.
    boolean flipBit(Host host, List<Host> up) throws IOException {
        if (!isHealthy(up) || referenceLog.voters().size() < 3) {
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
        var up = faultTarget.hosts().stream().filter(Host::isUp).toList();
        boolean removed = !referenceLog.members().contains(lost.memberId());
        if (removed && faultTarget.isToRun(successor)) {
            membershipChanging = false;
            return;
        }
        if (!up.isEmpty()) {
            var through = up.get(random.nextInt(up.size()));
            if (removed) {
                operators.add(through, successor, false, () -> {});
            } else {
                operators.remove(through, lost, () -> {});
            }
        }
        eventQueue.in(3 * EventQueue.SECOND, () -> replace(lost, successor));
    }
}
