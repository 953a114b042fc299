package dev.cetera.lab.sim;

import dev.cetera.api.etcdserverpb.AlarmRequest.AlarmAction;
import dev.cetera.cluster.Members;
import dev.cetera.disk.Fault;
import dev.cetera.lab.sim.client.Operators;
import dev.cetera.lab.sim.client.SimEndpoints;
import dev.cetera.lab.sim.event.EventQueue;
import dev.cetera.lab.sim.event.Trace;
import dev.cetera.lab.sim.host.Host;
import dev.cetera.lab.sim.network.Network;
import dev.cetera.lab.sim.reference.ReferenceLog;
import dev.cetera.version.Feature;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Random;

/// Schedules faults and concurrent operator actions. Each seed enables its own subset, so that a rare combination of
/// two faults is not always masked by the others. Confined to the simulation thread.
final class FaultSchedule {
    enum Kind {
        POWER_LOSS,
        /// All members lose power at once, while one applies entries ahead of its stalled disk.
        POWER_LOSS_ON_ALL,
        KILL,
        CRASH_IN_WRITE,
        DISK_ERROR,
        SHORT_WRITE,
        FAILED_SYNC,
        FULL_DISK,
        READ_ERROR,
        /// A bit flip in a checksummed file.
        BIT_FLIP,
        BACKEND_BIT_FLIP,
        /// The key index of a stopped member is damaged or stale.
        INDEX_DAMAGE,
        /// A bit flip in the key index of a running member.
        INDEX_BIT_FLIP,
        /// A crash, a disk error or a full disk during a flush or merge of the key index.
        FAULT_IN_INDEX,
        PAUSE,
        STALLED_DISK,
        STALLED_WAL,
        STALLED_BACKEND,
        SLOW_DISK,
        /// The memory budget for large responses is exhausted.
        RESPONSE_MEMORY_EXHAUSTED,
        ISOLATE,
        ISOLATE_LEADER,
        /// The leader's messages are dropped and replies to it are delayed. The stale replies keep it in office
        /// while another leader is elected.
        STALE_LEADER,
        PARTITION,
        ONE_WAY_PARTITION,
        /// The link between the leader and one member is cut, and may flap.
        CUT_LINK,
        /// Some members wrongly conclude that the leader's process is gone.
        FALSE_SUSPICION,
        LOSSY_NETWORK,
        SLOW_LINK,
        RECONNECT,
        CLOCK_JUMP,
        /// Clients cannot reach a member, but its peers can.
        CUT_CLIENTS,
        SLOW_CLIENTS,
        LEADER_TRANSFER,
        DEFRAGMENT,
        /// Power fails at a write during defragmentation.
        CRASH_IN_DEFRAGMENT,
        /// Power fails at a disk operation during snapshot installation.
        CRASH_IN_INSTALLATION,
        MEMBER_ADD,
        MEMBER_REMOVE,
        /// A member's peer URLs change.
        MEMBER_UPDATE,
        /// A CORRUPT alarm is raised for a healthy member and blocks writes until it is disarmed.
        FALSE_ALARM,
        /// A new leader's messages are disrupted right after its election.
        DISRUPT_NEW_LEADER,
        /// A leader is isolated just after it sends a configuration change.
        INTERRUPTED_CONF_CHANGE
    }

    /// The cluster operations that fault injection needs.
    interface FaultTarget {
        List<Host> hosts();

        /// Creates a host that is not yet a member.
        Host newHost();

        /// Returns whether the cluster has a feature now, or may get it by a change of release.
        boolean mayHave(Feature feature);

        /// Returns whether the host is a member according to the log.
        boolean isMember(Host host);
    }

    /// The increment of the reply delay in `STALE_LEADER`: half an election timeout.
    private static final long DELAY_STEP = Host.ELECTION_TICKS * Host.TICK_MILLIS * EventQueue.MILLISECOND / 2;

    /// The interval between increments, long enough for one or two replies.
    private static final long DELAY_STEP_INTERVAL = 2 * Host.TICK_MILLIS * EventQueue.MILLISECOND;

    private final FaultTarget faultTarget;
    private final Network network;
    private final SimEndpoints simEndpoints;
    private final Operators operators;
    private final MembershipChanges membershipChanges;
    private final ReferenceLog referenceLog;
    private final EventQueue eventQueue;
    private final Trace trace;
    private final Random random;
    private final List<Kind> kinds = new ArrayList<>();
    private final long meanPauseNanos;
    private final Map<Kind, Integer> faultCounts = new EnumMap<>(Kind.class);
    private boolean stopped;

    /// Whether the outcome of a configuration change is still undetermined.
    private boolean confChangeInDoubt;

    FaultSchedule(
            FaultTarget faultTarget,
            Network network,
            SimEndpoints simEndpoints,
            ReferenceLog referenceLog,
            int initialMembers,
            EventQueue eventQueue,
            Trace trace,
            Random random) {
        this.faultTarget = faultTarget;
        this.network = network;
        this.simEndpoints = simEndpoints;
        this.operators = new Operators(simEndpoints, eventQueue, trace);
        this.referenceLog = referenceLog;
        this.eventQueue = eventQueue;
        this.trace = trace;
        this.random = random;
        this.membershipChanges = new MembershipChanges(
                faultTarget, operators, referenceLog, initialMembers, eventQueue, random, () -> stopped);
        for (var kind : Kind.values()) {
            if (random.nextInt(3) != 0) {
                kinds.add(kind);
            }
        }
        kinds.add(Kind.RECONNECT);
        meanPauseNanos = (200 + random.nextInt(2_000)) * EventQueue.MILLISECOND;
    }

    MembershipChanges membershipChanges() {
        return membershipChanges;
    }

    /// Suppresses all faults until [#start], including those triggered by an election.
    void suspend() {
        stopped = true;
    }

    void start() {
        stopped = false;
        scheduleNext();
    }

    private void scheduleNext() {
        if (!stopped) {
            eventQueue.schedule(random.nextLong(2 * meanPauseNanos), () -> {
                if (!stopped) {
                    injectRandomFault();
                    scheduleNext();
                }
            });
        }
    }

    /// Stops injecting faults and heals the active ones.
    void stop() {
        stopped = true;
        network.heal();
        simEndpoints.heal();
        faultTarget.hosts().forEach(Host::heal);
    }

    /// May briefly disrupt a new leader from its first message on: no peer or only one receives its messages, or
    /// none receives new entries. It may then lose power too. This leaves log tails that few members have.
    void onElected(Host leader) {
        if (stopped
                || faultTarget.hosts().size() == 1
                || !kinds.contains(Kind.DISRUPT_NEW_LEADER)
                || random.nextInt(3) == 0) {
            return;
        }
        faultCounts.merge(Kind.DISRUPT_NEW_LEADER, 1, Integer::sum);
        var cutOffPeers = new ArrayList<>(faultTarget.hosts());
        cutOffPeers.remove(leader);
        switch (random.nextInt(4)) {
            case 0 -> cutOffPeers.remove(random.nextInt(cutOffPeers.size()));
            case 1 -> {}
            default -> {
                cutOffPeers.clear();
                trace.add(leader.name, "loses the appends of its own term");
                network.dropNewEntries(leader, randomDuration(500));
            }
        }
        trace.add(leader.name, "is elected and cut off from", cutOffPeers.toString());
        cutOffPeers.forEach(host -> network.cut(leader, host));
        int incarnation = leader.incarnation();
        if (random.nextBoolean()) {
            eventQueue.schedule(randomDuration(400), () -> {
                if (leader.isUp() && leader.incarnation() == incarnation && !stopped) {
                    leader.losePower();
                }
            });
        }
        eventQueue.schedule(randomDuration(2_000), () -> cutOffPeers.forEach(host -> network.reconnect(leader, host)));
    }

    /// May isolate a leader shortly after it first sends a configuration change. Either it receives no
    /// acknowledgements, and the next leader finds the change at the end of its log; or the followers know that the
    /// change is committed, but are too busy to apply it until long after their election timeout.
    void onConfChangeSent(Host leader) {
        if (stopped
                || faultTarget.hosts().size() == 1
                || !kinds.contains(Kind.INTERRUPTED_CONF_CHANGE)
                || random.nextBoolean()) {
            return;
        }
        faultCounts.merge(Kind.INTERRUPTED_CONF_CHANGE, 1, Integer::sum);
        var others = new ArrayList<>(faultTarget.hosts());
        others.remove(leader);
        confChangeInDoubt = random.nextBoolean();
        trace.add(leader.name, "sends a configuration change, and will be cut off from", others.toString());
        if (confChangeInDoubt) {
            others.forEach(other -> network.cut(other, leader));
        } else {
            others.forEach(other -> other.scheduler.stallApply(2 * EventQueue.SECOND + randomDuration(1_000)));
        }
        long isolationDelay = 5 * EventQueue.MILLISECOND + randomDuration(confChangeInDoubt ? 20 : 200);
        unlessStopped(isolationDelay, () -> isolate(leader));
        eventQueue.schedule(
                isolationDelay + 3 * EventQueue.SECOND,
                () -> others.forEach(other -> {
                    network.reconnect(leader, other);
                    network.reconnect(other, leader);
                }));
    }

    /// Submits another configuration change to a candidate while one is undetermined, so that it is pending when
    /// the candidate becomes leader.
    void onCampaign(Host candidate) {
        if (confChangeInDoubt && !stopped) {
            confChangeInDoubt = false;
            var urls = List.of(Host.peerUrl(candidate.name));
            operators.reconfigure(candidate, id -> Members.update(id, candidate.memberId(), urls));
        }
    }

    /// Called just before a member installs a snapshot; may schedule a crash.
    void beforeSnapshotInstall(Host host) {
        if (!stopped && kinds.contains(Kind.CRASH_IN_INSTALLATION) && random.nextBoolean()) {
            faultCounts.merge(Kind.CRASH_IN_INSTALLATION, 1, Integer::sum);
            host.faults.armDiskFault(Fault.CRASH, 1 + random.nextInt(30));
        }
    }

    /// Returns how often each kind of fault was injected.
    Map<Kind, Integer> faultCounts() {
        return Collections.unmodifiableMap(faultCounts);
    }

    private void injectRandomFault() throws Exception {
        var kind = kinds.get(random.nextInt(kinds.size()));
        var runningHosts = faultTarget.hosts().stream().filter(Host::isUp).toList();
        if (runningHosts.isEmpty()
                || !inject(kind, runningHosts.get(random.nextInt(runningHosts.size())), runningHosts)) {
            return;
        }
        faultCounts.merge(kind, 1, Integer::sum);
    }

    private boolean inject(Kind kind, Host host, List<Host> runningHosts) throws Exception {
        switch (kind) {
            case POWER_LOSS -> host.losePower();
            case KILL -> host.kill();
            case POWER_LOSS_ON_ALL -> {
                host.scheduler.stallDisk(EventQueue.SECOND);
                unlessStopped(
                        randomDuration(1_000),
                        () -> runningHosts.stream().filter(Host::isUp).forEach(Host::losePower));
            }
            case CUT_LINK -> runningHosts.stream().filter(Host::isLeader).forEach(leader -> cutLink(leader, host));
            case FALSE_SUSPICION ->
                runningHosts.stream().filter(Host::isLeader).forEach(leader -> suspect(leader, runningHosts));
            case CRASH_IN_WRITE -> host.faults.armDiskFault(Fault.CRASH, 1 + random.nextInt(60));
            case DISK_ERROR -> host.faults.armDiskFault(Fault.IO_ERROR, 1 + random.nextInt(60));
            case SHORT_WRITE -> host.faults.armDiskFault(Fault.SHORT_WRITE, 1 + random.nextInt(60));
            case FAILED_SYNC -> host.faults.failNextSync();
            case FULL_DISK -> host.faults.fillDisk(randomDuration(8_000));
            case READ_ERROR -> host.faults.becomeUnreadable();
            case BIT_FLIP -> {
                return membershipChanges.flipBit(host, runningHosts);
            }
            case BACKEND_BIT_FLIP -> host.tryCorruptBackend();
            case INDEX_DAMAGE -> host.faults.damageIndex();
            case INDEX_BIT_FLIP -> host.faults.flipIndexBit();
            case FAULT_IN_INDEX -> {
                var faults = List.of(Fault.values());
                host.faults.failInIndex(faults.get(random.nextInt(faults.size())));
            }
            case PAUSE -> host.scheduler.pause(randomDuration(4_000));
            case STALLED_DISK -> host.scheduler.stallDisk(randomDuration(5_000));
            case STALLED_WAL -> host.scheduler.stallWal(randomDuration(10_000));
            case STALLED_BACKEND -> host.scheduler.stallBackend(randomDuration(10_000));
            case SLOW_DISK -> host.scheduler.slowDownDisk(randomDuration(10_000));
            case RESPONSE_MEMORY_EXHAUSTED -> host.faults.exhaustResponseMemory(randomDuration(4_000));
            case ISOLATE -> isolate(host);
            case ISOLATE_LEADER ->
                isolate(runningHosts.stream().filter(Host::isLeader).findFirst().orElse(host));
            case STALE_LEADER -> {
                return makeLeaderStale(runningHosts);
            }
            case PARTITION -> partition();
            case ONE_WAY_PARTITION -> partitionOneWay(host);
            case LOSSY_NETWORK -> makeNetworkLossy();
            case SLOW_LINK -> slowLink(host);
            case RECONNECT -> {
                trace.add("the network heals");
                network.heal();
                simEndpoints.heal();
            }
            case CLOCK_JUMP -> host.clock.jump(randomDuration(40_000) - 20 * EventQueue.SECOND);
            case LEADER_TRANSFER -> {
                return transferLeadership(runningHosts);
            }
            case CUT_CLIENTS -> cutClients(host);
            case SLOW_CLIENTS -> {
                trace.add(host.name, "has slow client links");
                simEndpoints.channelTo(host).slowDown(randomDuration(1_000));
            }
            case DEFRAGMENT -> operators.defragment(host);
            case CRASH_IN_DEFRAGMENT -> {
                operators.defragment(host);
                host.scheduler.failInDefragmentation(1 + random.nextInt(40));
            }
            case MEMBER_ADD -> {
                return membershipChanges.addMember(host, runningHosts);
            }
            case MEMBER_REMOVE -> {
                return membershipChanges.removeMember(host, runningHosts);
            }
            case MEMBER_UPDATE -> {
                return membershipChanges.updateMember(host, runningHosts);
            }
            case FALSE_ALARM -> {
                if (random.nextInt(3) != 0) {
                    return false; // keep it rare: the alarm blocks nearly everything else
                }
                referenceLog.expectCorruptAlarm(host.memberId());
                operators.sendCorruptAlarm(host, host.memberId(), AlarmAction.ACTIVATE);
            }
            case DISRUPT_NEW_LEADER, CRASH_IN_INSTALLATION, INTERRUPTED_CONF_CHANGE -> {
                return false; // triggered at critical points instead
            }
        }
        return true;
    }

    private long randomDuration(int maxMillis) {
        return (1 + random.nextInt(maxMillis)) * EventQueue.MILLISECOND;
    }

    private void unlessStopped(long delayNanos, Runnable action) {
        eventQueue.schedule(delayNanos, () -> {
            if (!stopped) {
                action.run();
            }
        });
    }

    // Network

    private void isolate(Host host) {
        trace.add(host.name, "is isolated");
        for (var other : faultTarget.hosts()) {
            if (other != host) {
                network.cut(host, other);
                network.cut(other, host);
            }
        }
    }

    private void cutLink(Host first, Host second) {
        trace.add(first.name, "loses its link to", second.name);
        network.cut(first, second);
        network.cut(second, first);
        long nanos = randomDuration(3_000);
        unlessStopped(nanos, () -> {
            network.reconnect(first, second);
            network.reconnect(second, first);
        });
        if (random.nextBoolean()) {
            unlessStopped(nanos + randomDuration(1_000), () -> cutLink(first, second));
        }
    }

    private void suspect(Host leader, List<Host> runningHosts) {
        for (var host : runningHosts) {
            if (host != leader && random.nextInt(4) != 0) {
                trace.add(host.name, "cannot connect to", leader.name);
                network.refuseConnections(leader, host);
            }
        }
    }

    /// Delays replies to the leader more and more, then drops its messages. The replies in flight keep it in office
    /// for some seconds, during which another leader is elected.
    private boolean makeLeaderStale(List<Host> runningHosts) {
        var leader = runningHosts.stream().filter(Host::isLeader).findFirst().orElse(null);
        if (leader == null || faultTarget.hosts().size() == 1) {
            return false;
        }
        trace.add(leader.name, "gets increasingly delayed replies, and will be cut off");
        var others = new ArrayList<>(faultTarget.hosts());
        others.remove(leader);
        int steps = 6 + random.nextInt(4);
        for (int i = 0; i < steps; i++) {
            long delayNanos = (i + 1) * DELAY_STEP;
            unlessStopped(
                    i * DELAY_STEP_INTERVAL,
                    () -> others.forEach(other -> network.slowDown(other, leader, delayNanos)));
        }
        long cutDelay = steps * DELAY_STEP_INTERVAL;
        unlessStopped(cutDelay, () -> others.forEach(other -> network.cut(leader, other)));
        eventQueue.schedule(
                cutDelay + steps * DELAY_STEP + EventQueue.SECOND,
                () -> others.forEach(other -> {
                    network.reconnect(leader, other);
                    network.slowDown(other, leader, 0);
                }));
        return true;
    }

    private void partition() {
        var firstSide = new ArrayList<Host>();
        var secondSide = new ArrayList<Host>();
        for (var host : faultTarget.hosts()) {
            (random.nextBoolean() ? firstSide : secondSide).add(host);
        }
        trace.add("the network splits:", firstSide.toString(), secondSide.toString());
        for (var host : firstSide) {
            for (var other : secondSide) {
                network.cut(host, other);
                network.cut(other, host);
            }
        }
    }

    private void partitionOneWay(Host from) {
        for (var to : faultTarget.hosts()) {
            if (to != from && random.nextBoolean()) {
                trace.add(from.name, "does not reach", to.name);
                network.cut(from, to);
            }
        }
    }

    private void slowLink(Host from) {
        for (var to : faultTarget.hosts()) {
            if (to != from && random.nextBoolean()) {
                trace.add(from.name, "has a slow link to", to.name);
                network.slowDown(from, to, randomDuration(600));
            }
        }
    }

    private void makeNetworkLossy() {
        trace.add("the network becomes lossy");
        network.setFaultRates(random.nextInt(200), random.nextInt(100), random.nextInt(300), random.nextInt(1000));
    }

    // Operator actions

    private boolean transferLeadership(List<Host> runningHosts) {
        var leader = runningHosts.stream().filter(Host::isLeader).findFirst().orElse(null);
        if (leader == null) {
            return false;
        }
        operators.moveLeader(leader, runningHosts.get(random.nextInt(runningHosts.size())), _ -> {});
        return true;
    }

    /// Disarms CORRUPT alarms periodically, because an alarm proposed during the faults may be committed long after
    /// them.
    void disarmCorruptAlarms() {
        eventQueue.schedule(EventQueue.SECOND / 2 + randomDuration(500), () -> {
            var serving = faultTarget.hosts().stream()
                    .filter(host -> host.services() != null)
                    .toList();
            if (!serving.isEmpty()) {
                var endpoint = serving.get(random.nextInt(serving.size()));
                referenceLog
                        .corruptMembers()
                        .forEach(member -> operators.sendCorruptAlarm(endpoint, member, AlarmAction.DEACTIVATE));
            }
            disarmCorruptAlarms();
        });
    }

    // Clients

    private void cutClients(Host host) {
        trace.add(host.name, "is cut off from clients");
        simEndpoints.channelTo(host).cut();
        eventQueue.schedule(
                randomDuration(5_000), () -> simEndpoints.channelTo(host).heal());
    }
}
