package dev.cetera.lab.sim;

import dev.cetera.config.MemberSetting;
import dev.cetera.lab.sim.event.EventQueue;
import dev.cetera.lab.sim.host.Host;
import dev.cetera.lab.sim.host.SimLimits;
import dev.cetera.lab.sim.invariant.FinalChecks;
import dev.cetera.lab.sim.reference.ReferenceLog;
import org.jspecify.annotations.Nullable;

/// Checks that, after the faults, a member of the highest priority becomes the leader and stays it. Only members with
/// failover count, and a leader without it stays as well. Confined to the simulation thread.
final class PriorityScenario {
    private static final long WAIT =
            EventQueue.MILLISECOND * SimLimits.PRIORITY_WAIT_ELECTIONS * Host.ELECTION_TICKS * Host.TICK_MILLIS;

    /// Allows for the waits that short terms during the faults have doubled.
    private static final int MAX_WAITS = 256;

    private final FinalChecks finalChecks;
    private final EventQueue eventQueue;

    PriorityScenario(FinalChecks finalChecks, EventQueue eventQueue) {
        this.finalChecks = finalChecks;
        this.eventQueue = eventQueue;
    }

    void run() throws Exception {
        for (int i = 0; i < MAX_WAITS; i++) {
            finalChecks.await(() -> isWaitDoubled() ? null : describeWrongLeader());
            if (!isWaitDoubled()) {
                break;
            }
            eventQueue.runUntil(eventQueue.now() + WAIT);
        }
        finalChecks.await(this::describeWrongLeader);
        var leader = leader();
        long term = leader.state().status().term();
        eventQueue.runUntil(eventQueue.now() + 5 * WAIT);
        ReferenceLog.check(
                leader.isLeader() && leader.state().status().term() == term,
                () -> leader + " does not stay the leader, although no priority is higher");
    }

    private boolean isWaitDoubled() {
        var reason = describeWrongLeader();
        return reason != null && reason.contains("after a short term");
    }

    private @Nullable String describeWrongLeader() {
        var instability = finalChecks.describeInstability();
        if (instability != null) {
            return instability;
        }
        var leader = leader();
        return finalChecks.members().stream()
                .filter(host -> leader.supportsFailover() && host.supportsFailover())
                .filter(host -> priority(host) > priority(leader))
                .map(host -> leader + " does not yield to the higher priority of " + host + ": "
                        + leader.state().health().current().priorityObstacles())
                .findFirst()
                .orElse(null);
    }

    private Host leader() {
        return finalChecks.members().stream().filter(Host::isLeader).findFirst().orElseThrow();
    }

    private static long priority(Host host) {
        return host.config().settings().get(MemberSetting.LEADER_PRIORITY);
    }
}
